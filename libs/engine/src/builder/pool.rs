//! The thread pools shared by segment builds.
//!
//! Merges have their own pool, so that they do not delay small builds of new files. Their priority
//! is only slightly lower: otherwise segments would pile up on a constantly busy machine, and every
//! extra segment slows down every search.
//!
//! Merges that parse use a third pool, because a thread always finishes its current task and
//! parsing a chunk takes seconds. These threads have the lowest priority. Before parsing each text,
//! they also wait for searches and foreground builds to finish. Priority alone is not enough,
//! because a busy core slows down its sibling. The wait is capped at [`MAX_WAIT`], so that a
//! constantly busy machine still gets through its deferred parsing.

use crate::scheduling::{
    activity::{ActivityCounter, SEARCHES},
    priority::{set_lowest, set_reduced},
};
use rayon::{ThreadPool, ThreadPoolBuilder};
use std::{
    sync::OnceLock,
    time::{Duration, Instant},
};

/// Maximum time to wait before parsing a text in the background.
const MAX_WAIT: Duration = Duration::from_millis(100);

static FOREGROUND_BUILDS: ActivityCounter = ActivityCounter::new();

/// The thread pool that a build runs on. Searches use a separate pool, so that a query never waits
/// for a chunk to be indexed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BuildPool {
    /// For new changes, which must become searchable quickly.
    Foreground,
    /// For merges, which keep searches fast.
    Merges,
    /// For deferred parsing, and for segments of a generation that is not being served yet.
    Background,
}

impl BuildPool {
    /// Runs `work` on this pool, or on rayon's global pool if this one cannot be started.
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

    /// In the background pool, waits for searches and foreground builds to finish. Called before
    /// parsing a text; copying is too fast to justify a wait.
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
    use crate::scheduling::priority::tests::niceness;

    #[test]
    #[cfg(target_os = "linux")] // elsewhere the system may have no such thing
    fn only_background_builds_have_the_lowest_priority() {
        let own = niceness();
        assert_eq!(BuildPool::Background.run(niceness), 19);
        assert_eq!(BuildPool::Merges.run(niceness), 5);
        assert_eq!((BuildPool::Foreground.run(niceness), niceness()), (own, own));
    }
}
