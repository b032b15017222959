//! Processes the segments of a snapshot and tracks progress.

use ax_model::{CodedError, SegmentEntry, ShardId};
use ax_store::Snapshot;
use futures::{StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use std::{
    cmp::Reverse,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
};

/// The progress of a job in stored bytes, and its current step if it has several.
#[derive(Debug, Default)]
pub struct Progress {
    done: AtomicU64,
    total: AtomicU64,
    step: Mutex<String>,
}

impl Progress {
    /// Returns the completed and total byte counts.
    pub fn bytes(&self) -> (u64, u64) {
        (self.done.load(Relaxed), self.total.load(Relaxed))
    }

    /// Returns the current step, or an empty string if the job has no steps.
    pub fn step(&self) -> String {
        self.step.lock().clone()
    }

    /// Starts a step of `total` bytes. Pass zero if the size is unknown.
    pub fn begin(&self, step: impl Into<String>, total: u64) {
        *self.step.lock() = step.into();
        self.done.store(0, Relaxed);
        self.total.store(total, Relaxed);
    }

    /// Adds bytes to the total of the current step.
    pub(crate) fn add_to_total(&self, num_bytes: u64) {
        self.total.fetch_add(num_bytes, Relaxed);
    }

    /// Adds completed bytes to the current step.
    pub fn advance(&self, num_bytes: u64) {
        self.done.fetch_add(num_bytes, Relaxed);
    }

    /// Calls `work` for each segment, with up to `at_once` calls in flight. The largest segments
    /// start first, so that a large one does not end up running alone at the end.
    pub(crate) async fn each_segment<T, F>(
        &self,
        snapshot: &Snapshot,
        at_once: usize,
        work: impl Fn(ShardId, SegmentEntry) -> F,
    ) -> Result<Vec<T>, CodedError>
    where
        F: Future<Output = Result<T, CodedError>>,
    {
        self.add_to_total(snapshot.stored_bytes());
        let mut all: Vec<_> =
            snapshot.segments().map(|(of, entry)| (of.shard, entry.clone())).collect();
        all.sort_by_key(|(_, entry)| Reverse(entry.stored_bytes()));
        let counted = |(shard, entry): (ShardId, SegmentEntry)| {
            let (num_bytes, work) = (entry.stored_bytes(), work(shard, entry));
            async move {
                let done = work.await?;
                self.done.fetch_add(num_bytes, Relaxed);
                Ok::<T, CodedError>(done)
            }
        };
        stream::iter(all).map(counted).buffer_unordered(at_once).try_collect().await
    }
}
