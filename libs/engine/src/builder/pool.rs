//! The threads that builds share.
//!
//! Merges have threads of their own, so that a build of a few new files does not wait for them. Their priority is only
//! somewhat lower: on a machine that is always busy, segments would pile up, and each costs every search.
//!
//! Merges that parse have yet others, since a thread finishes the work that it has begun, and a chunk of
//! parsing takes seconds. These threads have the lowest priority. Before each text that they parse they also wait for
//! searches and for builds of new changes: priority alone was not enough, since a busy core slows down the one beside
//! it. The wait ends after [`MAX_WAIT`], or a machine that is always busy would never parse what is left.

use crate::{
    activity::{ActivityCounter, SEARCHES},
    priority::{set_lowest, set_reduced},
};
use rayon::{ThreadPool, ThreadPoolBuilder};
use std::{
    sync::OnceLock,
    time::{Duration, Instant},
};

/// The longest wait before a text is parsed in the background.
const MAX_WAIT: Duration = Duration::from_millis(100);

static FOREGROUND_BUILDS: ActivityCounter = ActivityCounter::new();

/// Which threads a build runs on. Searches have others, or a query would wait until a chunk is indexed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BuildPool {
    /// For new changes, which are to be searchable soon.
    Foreground,
    /// For merges, which keep searches quick.
    Merges,
    /// For parsing that can wait, and for segments of a generation that nobody searches yet.
    Background,
}

impl BuildPool {
    /// Runs `work` on the pool's threads, or on rayon's own if the pool cannot be started.
    pub(super) fn run<T: Send>(self, work: impl FnOnce() -> T + Send) -> T {
        static FOREGROUND: OnceLock<Option<ThreadPool>> = OnceLock::new();
        static MERGES: OnceLock<Option<ThreadPool>> = OnceLock::new();
        static BACKGROUND: OnceLock<Option<ThreadPool>> = OnceLock::new();
        let _active = (self == Self::Foreground).then(|| FOREGROUND_BUILDS.enter());
        let pool = match self {
            Self::Foreground => FOREGROUND.get_or_init(|| start(named("ax-build"))),
            Self::Merges => {
                MERGES.get_or_init(|| start(named("ax-merge").start_handler(|_| set_reduced())))
            }
            Self::Background => {
                BACKGROUND.get_or_init(|| start(named("ax-later").start_handler(|_| set_lowest())))
            }
        };
        match pool {
            Some(pool) => pool.install(work),
            None => work(),
        }
    }

    /// In the background, waits for searches and foreground builds. Called before a text is parsed; copying one is
    /// too quick to wait for.
    pub(super) fn give_way(self) {
        if self == Self::Background {
            let deadline = Instant::now() + MAX_WAIT;
            let _ = FOREGROUND_BUILDS.wait_until(deadline) && SEARCHES.wait_until(deadline);
        }
    }
}

fn named(name: &'static str) -> ThreadPoolBuilder {
    ThreadPoolBuilder::new().thread_name(move |i| format!("{name}-{i}"))
}

fn start(builder: ThreadPoolBuilder) -> Option<ThreadPool> {
    builder.build().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::priority::tests::niceness;

    #[test]
    #[cfg(target_os = "linux")] // elsewhere the system may have no such thing
    fn only_background_builds_have_the_lowest_priority() {
        let own = niceness();
        assert_eq!(BuildPool::Background.run(niceness), 19);
        assert_eq!(BuildPool::Merges.run(niceness), 5);
        assert_eq!((BuildPool::Foreground.run(niceness), niceness()), (own, own));
    }
}
