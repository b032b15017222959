//! Gathers records from the stream into one batch for one segment.

use ax_changes::{Batch, LogError, LogReader, ReadLimits};
use std::time::Duration;
use tokio::time::Instant;

/// How long and how much to gather.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BatchLimits {
    /// A batch is full at this many bytes of keys and values.
    pub max_bytes: usize,
    /// A batch is full at this many records.
    pub max_records: usize,
    /// A batch is closed when no record has come for this long. A single push waits for it, too.
    pub quiet: Duration,
    /// A batch is closed this long after its first record, however busy the stream is.
    pub max_age: Duration,
}

/// Longest wait within one call to the stream while nothing is pending. It delays no record.
const IDLE_WAIT: Duration = Duration::from_secs(1);

/// Gathers batches, and keeps them until they are taken. So the wait for more can be abandoned for something more
/// urgent, and no record is lost.
pub(crate) struct BatchCollector {
    reader: Box<dyn LogReader>,
    limits: BatchLimits,
    pending: Vec<Batch>,
    num_bytes: usize,
    num_records: usize,
    opened_at: Option<Instant>,
    /// The failure that followed the records gathered so far.
    failure: Option<LogError>,
}

impl BatchCollector {
    /// Gathers from `reader`.
    pub fn new(reader: Box<dyn LogReader>, limits: BatchLimits) -> Self {
        let pending = Vec::new();
        let (num_bytes, num_records, opened_at, failure) = (0, 0, None, None);
        Self { reader, limits, pending, num_bytes, num_records, opened_at, failure }
    }

    /// Returns once a batch is complete. When the stream fails, it first returns what was gathered before, and fails at
    /// the next call. Until it has `min_age`, only its size completes a batch. Cancel-safe.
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

    /// Takes what was gathered.
    pub fn take(&mut self) -> Vec<Batch> {
        (self.num_bytes, self.num_records, self.opened_at) = (0, 0, None);
        std::mem::take(&mut self.pending)
    }

    /// A leader epoch as of which the stream reached the end of what was gathered.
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
