//! Counts the paths of an emission, and passes them to the readers.
//!
//! Counting a large diff takes seconds, so an emission may start with a partial count. A second
//! thread then counts the rest for the progress report. That thread also detects an unreadable or
//! oversized tree long before the emission reaches it.

use crate::{IngestError, emit::job::Job};
use ax_git::{
    SourceError,
    progress::Progress,
    tree_diff::{PathChange, WalkError},
};
use std::{
    panic::resume_unwind,
    sync::{
        atomic::{AtomicBool, Ordering},
        mpsc::SyncSender,
    },
    thread,
};

/// Number of paths that a reader takes at once. Locking per path would cost more than reading a
/// small file.
const CHUNK: usize = 32;
/// Minimum number of paths for which new content is emitted first, in a separate walk.
const WORTH_TWO_WALKS: u64 = 200;
/// Maximum number of paths to emit before the count is complete. This limits the cost of a tree
/// that exceeds the limits. Counting is so much faster than indexing that other trees do not wait.
const MAX_BEFORE_COUNT: u64 = 50_000;

/// Path counts for an emission.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct NumPaths {
    /// Total number of paths.
    pub all: u64,
    /// Paths where content was added or removed. The other paths differ only in their branches.
    pub news: u64,
    /// Whether counting stopped early, so that the counts are lower bounds.
    pub is_partial: bool,
}

impl Job {
    /// Counts the paths to emit, and stops as soon as there are more than `max_paths`. Reports each
    /// path to `progress` as it is found. Blocking.
    pub fn count(
        &self,
        max_paths: u64,
        progress: Option<&Progress>,
    ) -> Result<NumPaths, WalkError> {
        let mut num_paths = NumPaths::default();
        let walked = self.walk(&mut |change| {
            if let Some(progress) = progress {
                progress.begin();
                progress.found(1);
            }
            num_paths.all += 1;
            num_paths.news += u64::from(change.is_news);
            num_paths.is_partial = num_paths.all > max_paths;
            !num_paths.is_partial && !self.stop.load(Ordering::Relaxed)
        });
        if num_paths.is_partial { Ok(num_paths) } else { walked.map(|()| num_paths) }
    }
}

/// Passes all paths to the readers. If the count is partial, completes it in `progress`. Blocking.
pub(super) fn feed(
    job: &Job,
    num_paths: NumPaths,
    progress: &Progress,
    paths: &SyncSender<Vec<PathChange>>,
) -> Result<(), IngestError> {
    let has_failed = AtomicBool::new(false);
    let count_rest = || {
        let mut num_found = 0;
        job.walk(&mut |_| {
            num_found += 1;
            progress.found(u64::from(num_found > num_paths.all));
            !has_failed.load(Ordering::Relaxed) && !job.stop.load(Ordering::Relaxed)
        })
    };
    let fed = thread::scope(|scope| {
        let counter =
            num_paths.is_partial.then(|| scope.spawn(|| progress.while_counting(count_rest)));
        let mut feeder = Feeder { job, paths, counter, num_fed: 0 };
        let fed = feeder.feed_all(num_paths);
        has_failed.store(fed.is_err(), Ordering::Relaxed);
        fed
    });
    match fed {
        Ok(()) | Err(WalkError::Stopped) => Ok(()), // a stop is reported by the readers or the caller
        Err(error) => Err(IngestError::Source(SourceError::Corrupt(error.to_string()))),
    }
}

struct Feeder<'a, 'scope> {
    job: &'a Job,
    paths: &'a SyncSender<Vec<PathChange>>,
    /// The thread that completes a partial count.
    counter: Option<thread::ScopedJoinHandle<'scope, Result<(), WalkError>>>,
    num_fed: u64,
}

impl Feeder<'_, '_> {
    /// Walks the trees once, or twice if new content should go first.
    fn feed_all(&mut self, num_paths: NumPaths) -> Result<(), WalkError> {
        let NumPaths { all, news, is_partial } = num_paths;
        if !is_partial && (news == 0 || all < WORTH_TWO_WALKS) {
            return self.feed_those(|_| true).map(drop);
        }
        if self.feed_those(|change| change.is_news)? {
            self.feed_those(|change| !change.is_news)?;
        }
        Ok(())
    }

    /// Passes on the paths that are wanted, and returns whether there are any others.
    fn feed_those(&mut self, is_wanted: fn(&PathChange) -> bool) -> Result<bool, WalkError> {
        let (job, mut chunk) = (self.job, Vec::with_capacity(CHUNK));
        let (mut has_others, mut sent) = (false, Ok(()));
        let walked = job.walk(&mut |change| {
            if is_wanted(&change) {
                chunk.push(change);
            } else {
                has_others = true;
            }
            if chunk.len() >= CHUNK {
                sent = self.send(std::mem::take(&mut chunk));
            }
            sent.is_ok() && !job.stop.load(Ordering::Relaxed)
        });
        sent.and(walked)?;
        self.send(chunk)?;
        Ok(has_others)
    }

    fn send(&mut self, chunk: Vec<PathChange>) -> Result<(), WalkError> {
        self.num_fed += chunk.len() as u64;
        if let Some(counter) = self.counter.take_if(|_| self.num_fed > MAX_BEFORE_COUNT) {
            counter.join().unwrap_or_else(|panic| resume_unwind(panic))?;
        }
        self.paths.send(chunk).map_err(|_| WalkError::Stopped)
    }
}
