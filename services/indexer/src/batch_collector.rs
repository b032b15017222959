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
    /// Maximum time that a batch stays open after its first record, however busy the stream is. Only
    /// a batch of a large import without any push can stay open for longer.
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
/// While records keep arriving, a batch of a large import that is smaller than this stays open for up
/// to [`SLOW_IMPORT_BATCH_AGE`]. Otherwise, a slow disk or many small repositories would produce
/// hundreds of tiny segments, each of which makes every later manifest more expensive.
const SLOW_IMPORT_BATCH_BYTES: usize = 1 << 20;
const SLOW_IMPORT_BATCH_AGE: Duration = Duration::from_secs(2);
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
    /// The time when the last commit in the buffer was read.
    commit_at: Option<Instant>,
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
            commit_at: None,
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
        (self.has_push, self.commit_at) = (false, None);
        std::mem::take(&mut self.pending)
    }

    /// Checks whether a large import is in progress.
    pub fn is_importing(&self) -> bool {
        self.imported_bytes() >= self.limits.large_import_bytes
    }

    /// Returns the time when the last record of a large import was read, while that import lasts.
    pub fn last_import_at(&self) -> Option<Instant> {
        self.import.filter(|_| self.is_importing()).map(|(_, at)| at)
    }

    fn imported_bytes(&self) -> usize {
        self.import.filter(|(_, at)| at.elapsed() < IMPORT_GAP).map_or(0, |(bytes, _)| bytes)
    }

    /// Returns the age until which the batch waits for more records.
    fn wanted_age(&self, min_age: Duration) -> Duration {
        let last_at = self.last_import_at().max(self.commit_at);
        let may_wait = last_at.is_some() && !self.has_push && self.num_bytes < IMPORT_BATCH_BYTES;
        if !may_wait {
            return min_age;
        }
        let mut age = IMPORT_BATCH_AGE;
        if let (Some(opened_at), Some(last_at)) = (self.opened_at, last_at)
            && self.num_bytes < SLOW_IMPORT_BATCH_BYTES
        {
            // A pause can mean that ingest is waiting for this batch to be published.
            age = SLOW_IMPORT_BATCH_AGE.min(age + last_at.saturating_duration_since(opened_at));
        }
        min_age.max(age)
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
        // An import of commits must not delay the completion of imported files.
        let files =
            batch.records.iter().filter(|it| codec::is_import(it) && !codec::is_history(it));
        let imported: usize = files.map(size).sum();
        if imported > 0 {
            self.import = Some((self.imported_bytes().saturating_add(imported), Instant::now()));
        }
        if batch.records.iter().any(codec::is_history) {
            self.commit_at = Some(Instant::now());
        }
        self.opened_at.get_or_insert_with(Instant::now);
        self.pending.push(batch);
    }

    fn is_full(&self, min_age: Duration) -> bool {
        let max_age = self.limits.max_age.max(self.wanted_age(min_age));
        self.num_bytes >= self.limits.max_bytes
            || self.num_records >= self.limits.max_records
            || self.opened_at.is_some_and(|at| at.elapsed() >= max_age)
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

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::Offset;
    use std::collections::VecDeque;
    use tokio::time::sleep_until;

    /// Delivers each record at its time on Tokio's paused clock.
    struct Arrivals(VecDeque<(Instant, Record)>, Offset);

    #[async_trait::async_trait]
    impl LogReader for Arrivals {
        async fn next(&mut self, limits: ReadLimits) -> Result<Batch, LogError> {
            let deadline = Instant::now() + limits.max_wait;
            let due = self.0.pop_front_if(|(at, _)| *at <= deadline);
            sleep_until(due.as_ref().map_or(deadline, |(at, _)| *at)).await;
            let records = Vec::from_iter(due.map(|(_, record)| record));
            self.1.0 += records.len() as u64;
            Ok(Batch { records, next: self.1 })
        }

        fn position(&self) -> Offset {
            self.1
        }
    }

    /// Returns the number of records in the first batch, if one arrives every `every_ms`. All are
    /// part of an import, except the one at the offset `push`.
    async fn first_batch(every_ms: u64, num_bytes: usize, push: Option<u64>) -> usize {
        let arrival = |offset| {
            let mark = (Some(offset) != push).then(|| (codec::IMPORT.to_owned(), "".into()));
            let record = Record {
                offset: Offset(offset),
                key: "key".into(),
                value: Some(vec![0; num_bytes].into()),
                headers: mark.into_iter().collect(),
                timestamp_ms: 0,
            };
            (Instant::now() + Duration::from_millis(every_ms * offset), record)
        };
        let reader = Arrivals((0..50).map(arrival).collect(), Offset(0));
        let limits = crate::IndexerConfig::new("unused".into()).intake();
        let limits = BatchLimits { large_import_bytes: 1, ..limits };
        let mut collector = BatchCollector::new(Box::new(reader), limits);
        collector.ready(Duration::ZERO).await.unwrap();
        collector.take().iter().map(|batch| batch.records.len()).sum()
    }

    #[tokio::test(start_paused = true)]
    async fn slow_import_is_collected_until_the_batch_is_large_or_old() {
        assert_eq!(first_batch(130, 200_000, None).await, 6);
        assert_eq!(first_batch(130, 100, None).await, 16);
        assert_eq!(first_batch(130, 1 << 20, None).await, 3, "a fast import does not wait longer");
    }

    #[tokio::test(start_paused = true)]
    async fn push_or_pause_closes_the_batch_of_a_slow_import() {
        assert_eq!(first_batch(130, 100, Some(4)).await, 5);
        assert_eq!(first_batch(400, 100, None).await, 1);
    }
}
