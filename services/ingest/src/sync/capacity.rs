//! Permits and memory shared by the steps of all repositories.

use crate::{
    IngestConfig,
    emit::{Backpressure, Budget},
    ports::PublishedOffsets,
};
use std::{
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::sync::{Semaphore, SemaphorePermit, watch};

/// Number of paths above which an emission needs a permit. Smaller emissions are exempt, so that a
/// push never waits for another repository's initial import.
pub(super) const LARGE: u64 = 5_000;
/// Maximum number of paths in a push that is exempt from backpressure.
const SMALL: u64 = 200;
/// Pushes get `1 / FOR_PUSHES` of the memory budget.
const FOR_PUSHES: usize = 4;
/// How often a step checks for cancellation while it waits for a permit.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// Maximum wait for a permit to open a repository. A hung file system must not block the others.
const OPEN_WITHIN: Duration = Duration::from_secs(2);

/// Permits for large emissions, and memory for texts.
pub struct Capacity {
    imports: Semaphore,
    first_scans: Semaphore,
    /// Permits for running the monitors on deferred pushes.
    pub(super) monitor_checks: Arc<Semaphore>,
    /// Limits the large commits that are compared for the history index.
    pub(crate) slow_commits: Arc<Semaphore>,
    /// Memory for imports, which hold it while they wait for the indexers.
    import_memory: Budget,
    backpressure: Option<Arc<Backpressure>>,
    push_memory: Budget,
}

/// The resources for one emission.
pub(crate) struct Share<'a> {
    /// Memory for texts.
    pub memory: &'a Budget,
    /// Delays appends until the indexers have caught up.
    pub backpressure: Option<Arc<Backpressure>>,
}

impl Capacity {
    /// Creates the capacity from the configuration. If `published` is set, imports append no faster
    /// than the indexers publish. Must be called within a Tokio runtime.
    pub fn new(
        config: &IngestConfig,
        published: Option<watch::Receiver<PublishedOffsets>>,
    ) -> Self {
        let for_pushes = config.buffer_bytes / FOR_PUSHES;
        let num_cores = std::thread::available_parallelism().map_or(1, usize::from);
        Self {
            first_scans: Semaphore::new(num_cores),
            slow_commits: Arc::new(Semaphore::new(1)),
            monitor_checks: Arc::new(Semaphore::new(num_cores)),
            imports: Semaphore::new(config.max_concurrent.max(1)),
            import_memory: Budget::new(config.buffer_bytes - for_pushes),
            backpressure: published.map(|published| Arc::new(Backpressure::new(published))),
            push_memory: Budget::new(for_pushes),
        }
    }

    /// Waits for a permit to emit `num_paths` paths. Returns `None` if no permit is needed, or once
    /// `stop` is set, in which case the step exits on its own.
    pub(crate) async fn emission_permit(
        &self,
        num_paths: u64,
        stop: &AtomicBool,
    ) -> Option<SemaphorePermit<'_>> {
        if num_paths <= LARGE { None } else { self.import_permit(stop).await }
    }

    /// Waits for a permit to import a whole repository. Returns `None` once `stop` is set, because
    /// a removal must not wait for another repository's import.
    pub(crate) async fn import_permit(&self, stop: &AtomicBool) -> Option<SemaphorePermit<'_>> {
        let mut permit = pin!(self.imports.acquire());
        while !stop.load(Ordering::Relaxed) {
            // Reuse the same future to keep its place in the queue.
            if let Ok(permit) = tokio::time::timeout(CHECK_EVERY, &mut permit).await {
                return permit.ok(); // the semaphore is never closed
            }
        }
        None
    }

    /// Waits for a permit to read a local git repository for the first time in this process, or
    /// returns `None` after [`OPEN_WITHIN`]. After a restart, every repository is due. More threads
    /// than cores would starve the query node while it opens its shards, and each further thread
    /// makes it slower to close any repository.
    pub(crate) async fn first_scan_permit(&self) -> Option<SemaphorePermit<'_>> {
        tokio::time::timeout(OPEN_WITHIN, self.first_scans.acquire()).await.ok()?.ok()
    }

    /// Returns the resources for emitting `num_paths` paths. `is_first` marks an initial import.
    pub(crate) fn share(&self, num_paths: u64, is_first: bool) -> Share<'_> {
        match is_first || num_paths > SMALL {
            true => self.import_share(),
            false => Share { memory: &self.push_memory, backpressure: None },
        }
    }

    /// Returns the resources for an import or a removal.
    pub(crate) fn import_share(&self) -> Share<'_> {
        Share { memory: &self.import_memory, backpressure: self.backpressure.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_step_that_is_asked_to_stop_leaves_the_queue() {
        let config = IngestConfig { max_concurrent: 1, ..IngestConfig::default() };
        let capacity = Capacity::new(&config, None);
        let go_on = AtomicBool::new(false);
        let first = capacity.import_permit(&go_on).await;
        assert!(first.is_some());
        assert!(capacity.emission_permit(LARGE, &go_on).await.is_none(), "small ones do not wait");
        let stop = AtomicBool::new(false);
        let set = async { stop.store(true, Ordering::Relaxed) };
        let (permit, ()) = tokio::join!(capacity.emission_permit(LARGE + 1, &stop), set);
        assert!(permit.is_none());
        drop(first);
        assert!(capacity.import_permit(&go_on).await.is_some());
    }

    #[tokio::test]
    async fn first_scan_continues_without_a_permit_if_the_others_hang() {
        let capacity = Capacity::new(&IngestConfig::default(), None);
        let mut hung = Vec::new();
        for _ in 0..capacity.first_scans.available_permits() {
            hung.push(capacity.first_scan_permit().await.unwrap());
        }
        assert!(capacity.first_scan_permit().await.is_none());
        drop(hung);
        assert!(capacity.first_scan_permit().await.is_some());
    }
}
