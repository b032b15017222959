//! Tracks the running job and the recent failures of one kind of compaction work.

use super::{merge::Merged, retry_backoff::RetryBackoff};
use crate::IndexerError;
use ax_model::{SegmentId, ShardId};
use ax_telemetry::Panicked;
use std::future::pending;
use tokio::{task::JoinHandle, time::Instant};

/// The running job and the backoff state for one kind of work.
pub(super) struct Work {
    name: &'static str,
    shard: ShardId,
    pub running: Option<Running>,
    pub backoff: RetryBackoff,
    /// The code and message of the last failure, or empty if there was none.
    pub last_failure: String,
}

/// A running job.
pub(super) struct Running {
    /// The segments that are being rewritten.
    pub parts: Vec<SegmentId>,
    /// All segments that the job opens.
    pub inputs: Vec<SegmentId>,
    pub task: JoinHandle<Result<Merged, IndexerError>>,
}

impl Work {
    pub fn new(name: &'static str, shard: ShardId) -> Self {
        let backoff = RetryBackoff::default();
        Self { name, shard, running: None, backoff, last_failure: String::new() }
    }

    /// Checks whether the running job includes the segment.
    pub fn has(&self, id: &SegmentId) -> bool {
        self.running.as_ref().is_some_and(|running| running.parts.contains(id))
    }

    /// Checks whether the segment is backing off after a recent failure.
    pub fn is_waiting(&self, id: &SegmentId, now: Instant) -> bool {
        self.backoff.is_waiting(id, now)
    }

    /// Waits for the running job, and returns `None` if it failed. Never returns if no job is
    /// running.
    pub async fn ended(&mut self) -> Result<Option<Merged>, IndexerError> {
        let Some(running) = &mut self.running else { return pending().await };
        let done = (&mut running.task).await;
        let parts = std::mem::take(&mut running.parts);
        self.running = None;
        let done = done.map_err(|error| Panicked::from(error).into()).flatten();
        match done {
            Err(error) if !error.is_fenced() => {
                self.back_off(&parts, &error);
                Ok(None)
            }
            done => done.map(Some),
        }
    }

    fn back_off(&mut self, parts: &[SegmentId], error: &IndexerError) {
        let wait = self.backoff.add_failure(parts, Instant::now());
        let (shard, work, code) = (self.shard, self.name, error.code());
        self.last_failure = format!("{code}: {error}");
        tracing::warn!(%shard, work, ?parts, %code, %error, ?wait, "compaction failed; retrying later");
        metrics::counter!("ax_indexer_setbacks_total", "code" => code.as_str()).increment(1);
    }
}
