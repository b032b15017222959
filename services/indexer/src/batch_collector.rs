//! Collects records from the stream into batches, one for each segment.
//!
//! A push closes its batch as soon as the stream is quiet. A batch that contains nothing but a large
//! import waits a little longer for more records, because each segment has a fixed cost.

use ax_changes::{Batch, LogError, LogReader, ReadLimits, Record, codec};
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
    /// Number of bytes after which an import is large.
    pub large_import_bytes: usize,
}

/// Timeout for one read from the stream while the batch is empty. It does not delay any records.
const IDLE_WAIT: Duration = Duration::from_secs(1);
/// A batch of a large import stays open until it has this age or [`IMPORT_BATCH_BYTES`]. The age is
/// well below the delay at which ingest slows an import down.
const IMPORT_BATCH_AGE: Duration = Duration::from_millis(300);
const IMPORT_BATCH_BYTES: usize = 8 << 20;
/// An import has ended when none of its records has arrived for this long.
pub(crate) const IMPORT_GAP: Duration = Duration::from_secs(3);

/// A buffer that holds records until they are taken, so that the wait for more can be cancelled
/// without losing any.
pub(crate) struct BatchCollector {
    reader: Box<dyn LogReader>,
    limits: BatchLimits,
    pending: Vec<Batch>,
    num_bytes: usize,
    num_records: usize,
    opened_at: Option<Instant>,
    /// Whether the buffer contains a record that is not part of an import.
    has_push: bool,
    /// The size of the current import so far, and the time when its last record was read.
    import: Option<(usize, Instant)>,
    /// The error that occurred after the buffered records.
    failure: Option<LogError>,
}

impl BatchCollector {
    /// Creates a collector that reads from `reader`.
    pub fn new(reader: Box<dyn LogReader>, limits: BatchLimits) -> Self {
        let pending = Vec::new();
        let (num_bytes, num_records, opened_at, failure) = (0, 0, None, None);
        Self {
            reader,
            limits,
            pending,
            num_bytes,
            num_records,
            opened_at,
            has_push: false,
            import: None,
            failure,
        }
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
            if empty
                && !self.pending.is_empty()
                && self.until_age(self.wanted_age(min_age)).is_zero()
            {
                return Ok(());
            }
        }
    }

    /// Takes the buffered records.
    pub fn take(&mut self) -> Vec<Batch> {
        (self.num_bytes, self.num_records, self.opened_at) = (0, 0, None);
        self.has_push = false;
        std::mem::take(&mut self.pending)
    }

    /// Checks whether a large import is in progress.
    pub fn is_importing(&self) -> bool {
        self.imported_bytes() >= self.limits.large_import_bytes
    }

    fn imported_bytes(&self) -> usize {
        self.import.filter(|(_, at)| at.elapsed() < IMPORT_GAP).map_or(0, |(bytes, _)| bytes)
    }

    /// Returns the age until which the batch waits for more records.
    fn wanted_age(&self, min_age: Duration) -> Duration {
        let may_wait = self.is_importing() && !self.has_push && self.num_bytes < IMPORT_BATCH_BYTES;
        if may_wait { min_age.max(IMPORT_BATCH_AGE) } else { min_age }
    }

    /// Returns a leader epoch in which the stream contained all of the records read so far.
    pub fn leader_epoch(&self) -> Option<u32> {
        self.reader.leader_epoch()
    }

    fn add(&mut self, batch: Batch) {
        let size = |r: &Record| r.key.len() + r.value.as_ref().map_or(0, |v| v.len());
        self.num_bytes += batch.records.iter().map(size).sum::<usize>();
        self.num_records += batch.records.len();
        self.has_push |= !batch.records.iter().all(codec::is_import);
        let imported: usize = batch.records.iter().filter(|r| codec::is_import(r)).map(size).sum();
        if imported > 0 {
            self.import = Some((self.imported_bytes().saturating_add(imported), Instant::now()));
        }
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
        let quiet = self.limits.quiet.max(self.until_age(self.wanted_age(min_age)));
        let max_wait = if self.pending.is_empty() { IDLE_WAIT } else { quiet };
        ReadLimits {
            max_records: self.limits.max_records.saturating_sub(self.num_records).max(1),
            max_bytes: self.limits.max_bytes.saturating_sub(self.num_bytes).max(1),
            max_wait,
        }
    }
}
