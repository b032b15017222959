//! Works through the segments of a snapshot, and counts how far that is.

use ax_model::{Fault, SegmentEntry, ShardId};
use ax_store::Snapshot;
use futures::{StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use std::{
    cmp::Reverse,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
};

/// How many stored bytes are done and how many there are, and the step of a job that has several.
#[derive(Debug, Default)]
pub struct Progress {
    done: AtomicU64,
    total: AtomicU64,
    step: Mutex<String>,
}

impl Progress {
    /// Bytes done, and bytes in all.
    pub fn bytes(&self) -> (u64, u64) {
        (self.done.load(Relaxed), self.total.load(Relaxed))
    }

    /// The current step. Empty for a job without steps.
    pub fn step(&self) -> String {
        self.step.lock().clone()
    }

    /// Begins a step of `total` bytes, or of an unknown size if that is zero.
    pub fn begin(&self, step: impl Into<String>, total: u64) {
        *self.step.lock() = step.into();
        self.done.store(0, Relaxed);
        self.total.store(total, Relaxed);
    }

    /// Counts bytes of the current step as done.
    pub fn advance(&self, num_bytes: u64) {
        self.done.fetch_add(num_bytes, Relaxed);
    }

    /// Calls `work` for each segment, `at_once` of them at a time. The largest come first, so that none is left to run alone.
    pub(crate) async fn each_segment<T, F>(
        &self,
        snapshot: &Snapshot,
        at_once: usize,
        work: impl Fn(ShardId, SegmentEntry) -> F,
    ) -> Result<Vec<T>, Fault>
    where
        F: Future<Output = Result<T, Fault>>,
    {
        self.total.fetch_add(snapshot.stored_bytes(), Relaxed);
        let mut all: Vec<_> =
            snapshot.segments().map(|(of, entry)| (of.shard, entry.clone())).collect();
        all.sort_by_key(|(_, entry)| Reverse(entry.stored_bytes()));
        let counted = |(shard, entry): (ShardId, SegmentEntry)| {
            let (num_bytes, work) = (entry.stored_bytes(), work(shard, entry));
            async move {
                let done = work.await?;
                self.done.fetch_add(num_bytes, Relaxed);
                Ok::<T, Fault>(done)
            }
        };
        stream::iter(all).map(counted).buffer_unordered(at_once).try_collect().await
    }
}
