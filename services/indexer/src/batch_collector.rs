//! Collects records from the stream into batches, one for each segment.

use ax_changes::{Batch, LogError, LogReader, ReadLimits};
use std::time::Duration;
use tokio::time::Instant;

/// The size and time limits of a batch.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BatchLimits {
    /// Maximum total size of the keys and values.
    pub max_bytes: usize,
    /// Maximum number of records.
    pub max_records: usize,
    /// Idle time after which a batch is closed. This also adds to the latency of a single push.
    pub quiet: Duration,
    /// Maximum time that a batch stays open after its first record, however busy the stream is.
    pub max_age: Duration,
}

/// Timeout for one read from the stream while the batch is empty. It does not delay any records.
const IDLE_WAIT: Duration = Duration::from_secs(1);

/// A buffer that holds records until they are taken, so that the wait for more can be cancelled
/// without losing any.
pub(crate) struct BatchCollector {
    reader: Box<dyn LogReader>,
    limits: BatchLimits,
    pending: Vec<Batch>,
    num_bytes: usize,
    num_records: usize,
    opened_at: Option<Instant>,
    /// The error that occurred after the buffered records.
    failure: Option<LogError>,
}

impl BatchCollector {
    /// Creates a collector that reads from `reader`.
    pub fn new(reader: Box<dyn LogReader>, limits: BatchLimits) -> Self {
        let pending = Vec::new();
        let (num_bytes, num_records, opened_at, failure) = (0, 0, None, None);
        Self { reader, limits, pending, num_bytes, num_records, opened_at, failure }
    }

    /// Waits until a batch is complete. A batch younger than `min_age` is only complete if it
    /// reaches a size limit. If the stream fails, the buffered records are delivered first, and the
    /// next call returns the error. Cancel-safe.
    pub async fn ready(&mut self, min_age: Duration) -> Result<(), LogError> {
        loop {
            if self.is_full(min_age) || (self.failure.is_some() && !self.pending.is_empty()) {
                return Ok(());
            }
            if let Some(failure) = self.failure.take() {
                return Err(failure);
            }
            let before = self.reader.position();
            let batch = match self.reader.next(self.read_limits(min_age)).await {
                Ok(batch) => batch,
                Err(failure) => {
                    self.failure = Some(failure);
                    continue;
                }
            };
            let (empty, moved) = (batch.records.is_empty(), batch.next > before);
            if !empty || moved {
                self.add(batch);
            }
            if empty && !self.pending.is_empty() && self.until_age(min_age).is_zero() {
                return Ok(());
            }
        }
    }

    /// Takes the buffered records.
    pub fn take(&mut self) -> Vec<Batch> {
        (self.num_bytes, self.num_records, self.opened_at) = (0, 0, None);
        std::mem::take(&mut self.pending)
    }

    /// Returns a leader epoch in which the stream contained all of the records read so far.
    pub fn leader_epoch(&self) -> Option<u32> {
        self.reader.leader_epoch()
    }

    fn add(&mut self, batch: Batch) {
        let size = |r: &ax_changes::Record| r.key.len() + r.value.as_ref().map_or(0, |v| v.len());
        self.num_bytes += batch.records.iter().map(size).sum::<usize>();
        self.num_records += batch.records.len();
        self.opened_at.get_or_insert_with(Instant::now);
        self.pending.push(batch);
    }

    fn is_full(&self, min_age: Duration) -> bool {
        self.num_bytes >= self.limits.max_bytes
            || self.num_records >= self.limits.max_records
            || self.opened_at.is_some_and(|at| at.elapsed() >= self.limits.max_age.max(min_age))
    }

    fn until_age(&self, age: Duration) -> Duration {
        age.saturating_sub(self.opened_at.map_or(Duration::ZERO, |at| at.elapsed()))
    }

    fn read_limits(&self, min_age: Duration) -> ReadLimits {
        let quiet = self.limits.quiet.max(self.until_age(min_age));
        let max_wait = if self.pending.is_empty() { IDLE_WAIT } else { quiet };
        ReadLimits {
            max_records: self.limits.max_records.saturating_sub(self.num_records).max(1),
            max_bytes: self.limits.max_bytes.saturating_sub(self.num_bytes).max(1),
            max_wait,
        }
    }
}
