//! The interface implemented by both back ends. `tests/contract/` verifies its guarantees.

use ax_model::{Offset, ShardId};
use ax_telemetry::Panicked;
use bytes::Bytes;
use std::{collections::BTreeMap, time::Duration};

/// The name and value of a record header, such as `traceparent`.
pub type Header = (String, Bytes);

/// A record to append.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewRecord {
    /// Target partition, which is also the shard ID.
    pub partition: ShardId,
    /// Record key, `repo NUL path`. Records with the same key stay in order.
    pub key: Bytes,
    /// Encoded change, or `None` for a tombstone. Compaction eventually removes a tombstone's key.
    pub value: Option<Bytes>,
    /// Record headers.
    pub headers: Vec<Header>,
}

impl NewRecord {
    /// Returns the total size of the key, value and headers, as used for limits and memory budgets.
    pub fn num_bytes(&self) -> usize {
        let headers = self.headers.iter().map(|(name, value)| name.len() + value.len());
        self.key.len() + self.value.as_ref().map_or(0, Bytes::len) + headers.sum::<usize>()
    }

    /// Fails with [`LogError::TooLarge`] if the record exceeds `max_bytes`.
    pub(crate) fn check_size(&self, max_bytes: usize) -> Result<(), LogError> {
        match self.num_bytes() {
            num_bytes if num_bytes <= max_bytes => Ok(()),
            num_bytes => Err(LogError::TooLarge { num_bytes, max_bytes }),
        }
    }
}

/// A record read from the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// Position of the record in its partition.
    pub offset: Offset,
    /// Record key.
    pub key: Bytes,
    /// Encoded change, or `None` for a tombstone.
    pub value: Option<Bytes>,
    /// Record headers.
    pub headers: Vec<Header>,
    /// Append time, in milliseconds since the Unix epoch.
    pub timestamp_ms: i64,
}

/// The location of an appended record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Appended {
    /// Partition that holds the record.
    pub partition: ShardId,
    /// Position of the record. A reader with a greater position has already seen it.
    pub offset: Offset,
}

/// The range of offsets in a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bounds {
    /// The first position that can be read.
    pub start: Offset,
    /// The position after the last record.
    pub end: Offset,
}

/// Limits for a single read.
#[derive(Debug, Clone, Copy)]
pub struct ReadLimits {
    /// Maximum number of records.
    pub max_records: usize,
    /// Soft limit on key and value bytes. The record that reaches the limit is still returned.
    pub max_bytes: usize,
    /// How long to wait for the first record.
    pub max_wait: Duration,
}

/// Consecutive records in offset order, with gaps where compaction removed records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batch {
    /// The records that were read, if any.
    pub records: Vec<Record>,
    /// Start of the next read: after the last record and any known gap that follows it.
    pub next: Offset,
}

/// An error from the change stream.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LogError {
    /// The stream was deleted and recreated, so old positions are no longer valid.
    #[error(
        "the change stream was recreated: position {position} belongs to `{expected}`, but the \
         stream is now `{found}`"
    )]
    Recreated {
        /// ID of the stream that the caller's position belongs to.
        expected: String,
        /// ID of the current stream.
        found: String,
        /// The caller's position.
        position: Offset,
    },
    /// The position is before the first retained record, or past the end of the partition.
    #[error("position {position} is outside the range [{start}, {end}) of partition {partition}")]
    OutOfRange {
        /// The affected partition.
        partition: ShardId,
        /// The caller's position.
        position: Offset,
        /// First retained position.
        start: Offset,
        /// Position after the last record.
        end: Offset,
    },
    /// Compaction may have removed tombstones after the position. Resuming there could miss
    /// deletions, so the reader must start again from the beginning.
    #[error(
        "compaction may have removed deletions before position {upto} in partition {partition}: \
         cannot resume at position {position}, so the partition must be read from the start"
    )]
    Forgotten {
        /// The affected partition.
        partition: ShardId,
        /// The caller's position.
        position: Offset,
        /// Position from which all tombstones are still present.
        upto: Offset,
    },
    /// The partition was truncated, for example after a broker lost power, and may have grown again
    /// since. Any records from `end` onwards differ from the original ones.
    #[error(
        "partition {partition} was truncated at position {end}, before the requested position \
         {position}"
    )]
    Truncated {
        /// The affected partition.
        partition: ShardId,
        /// The caller's position.
        position: Offset,
        /// The truncation point. All earlier records are unchanged.
        end: Offset,
    },
    /// A corrupt record or a missing permission blocks reading until an operator intervenes.
    #[error("partition {partition} cannot be read at position {position}: {reason}")]
    Unreadable {
        /// The affected partition.
        partition: ShardId,
        /// The caller's position.
        position: Offset,
        /// The error message from the back end.
        reason: String,
    },
    /// This process lacks a permission on the stream that its role requires.
    #[error("a required permission on the change stream is missing (docs/guides/kafka.md): {0}")]
    Forbidden(String),
    /// The partition does not exist.
    #[error("the stream has {partitions} partitions, so partition {partition} does not exist")]
    NoPartition {
        /// The requested partition.
        partition: ShardId,
        /// Number of partitions in the stream.
        partitions: u32,
    },
    /// A record exceeds the stream's size limit.
    #[error("a record of {num_bytes} bytes exceeds the stream's limit of {max_bytes} bytes")]
    TooLarge {
        /// Total size of the key, value and headers.
        num_bytes: usize,
        /// Maximum record size.
        max_bytes: usize,
    },
    /// The configuration is invalid, or does not match the stream's partitions or compaction.
    #[error("the change stream is misconfigured: {0}")]
    Misconfigured(String),
    /// The back end is unreachable, or returned an error that may be transient.
    #[error("the change stream is unavailable: {0}")]
    Unavailable(String),
    /// Another process has locked the embedded log's file.
    #[error("the change log `{0}` is in use by another process")]
    Locked(String),
    /// The embedded log's storage failed.
    #[error("the change stream's storage failed: {0}")]
    Storage(String),
}

impl From<Panicked> for LogError {
    fn from(panic: Panicked) -> Self {
        Self::Storage(format!("a change log task ended unexpectedly: {panic}"))
    }
}

impl LogError {
    /// Checks whether a retry may succeed without restarting or reconfiguring this process.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::Unavailable(_) | Self::Forbidden(_))
    }

    /// Checks whether the error means that the stream lost records.
    pub fn is_loss(&self) -> bool {
        matches!(self, Self::Truncated { .. } | Self::OutOfRange { .. })
    }

    /// Returns the stable error code.
    pub fn code(&self) -> ax_model::Code {
        use ax_model::Code;
        match self {
            Self::Recreated { .. } => Code::LogRecreated,
            Self::OutOfRange { .. } | Self::Forgotten { .. } | Self::Truncated { .. } => {
                Code::LogTruncated
            }
            Self::Unreadable { .. } | Self::Forbidden(_) => Code::LogUnreadable,
            Self::NoPartition { .. } => Code::ChangeMisrouted,
            Self::TooLarge { .. } => Code::ChangeTooLarge,
            Self::Misconfigured(_) => Code::ConfigBadValue,
            Self::Unavailable(_) => Code::LogUnavailable,
            Self::Locked(_) => Code::DataLocked,
            Self::Storage(_) => Code::StoreFull,
        }
    }
}

/// A durable, partitioned log. Acknowledged appends survive any crash. A reader sees each record of
/// a partition once, in offset order.
#[async_trait::async_trait]
pub trait ChangeLog: Send + Sync + 'static {
    /// Returns the number of partitions.
    fn partitions(&self) -> u32;

    /// Returns the stream's ID, which changes if the stream is deleted and recreated.
    async fn log_id(&self) -> Result<String, LogError>;

    /// Appends records, and returns their positions in the same order once all are durable. If the
    /// call fails or is cancelled, some records may have been appended. Retrying is safe, because
    /// each record holds the full state of its key.
    ///
    /// Records go to the current stream, even if it was recreated. A producer that only emits
    /// differences must call [`ChangeLog::log_id`] *after* appending, and compare the result with
    /// the ID that it started with.
    async fn append(&self, records: Vec<NewRecord>) -> Result<Vec<Appended>, LogError>;

    /// Returns the partition's current offset range.
    async fn bounds(&self, partition: ShardId) -> Result<Bounds, LogError>;

    /// Returns the partition's current leader epoch, or `None` if the log cannot be truncated.
    /// Store the epoch with a position that has already been reached, so that
    /// [`ChangeLog::check_not_truncated`] can detect truncation later.
    async fn leader_epoch(&self, _partition: ShardId) -> Result<Option<u32>, LogError> {
        Ok(None)
    }

    /// Fails with [`LogError::Truncated`] unless the partition still has the records that preceded
    /// `position` in `leader_epoch`.
    async fn check_not_truncated(
        &self,
        _partition: ShardId,
        _position: Offset,
        _leader_epoch: u32,
    ) -> Result<(), LogError> {
        Ok(())
    }

    /// Returns a warning if the log works but may lose records, for example with too few replicas.
    async fn warning(&self) -> Result<Option<String>, LogError> {
        Ok(None)
    }

    /// Opens a reader at `from`. `log_id` is the ID of the stream that `from` belongs to, or empty
    /// for a first read. Fails with [`LogError::Recreated`] or [`LogError::OutOfRange`] rather than
    /// skipping records.
    async fn read(
        &self,
        partition: ShardId,
        from: Offset,
        log_id: &str,
    ) -> Result<Box<dyn LogReader>, LogError>;

    /// Fails with [`LogError::Forgotten`] unless every tombstone at or after `position` still
    /// exists. `complete_at_ms` is a Unix time in milliseconds at which they all existed: either
    /// the append time of the record before `position`, or the time at which a full read began.
    ///
    /// Called once when a reader resumes. A log that tracks which tombstones it removed does not
    /// need this method, because it fails in [`ChangeLog::read`] and during reads instead.
    async fn check_complete(
        &self,
        _partition: ShardId,
        _position: Offset,
        _complete_at_ms: i64,
    ) -> Result<(), LogError> {
        Ok(())
    }

    /// Erases superseded records from disk without waiting for the next regular compaction. `last`
    /// holds the offset of the last record to erase in each partition. That record must already be
    /// superseded by a later record with the same key.
    async fn erase_replaced(&self, _last: &BTreeMap<ShardId, Offset>) -> Result<(), LogError> {
        Err(LogError::Misconfigured("this back end cannot erase records".to_owned()))
    }
}

/// A forward-only cursor in one partition.
#[async_trait::async_trait]
pub trait LogReader: Send {
    /// Returns the next records, or an empty batch if none arrive within `limits.max_wait`.
    /// Cancel-safe: a cancelled call loses no records.
    async fn next(&mut self, limits: ReadLimits) -> Result<Batch, LogError>;

    /// Returns the position at which the next read starts.
    fn position(&self) -> Offset;

    /// Returns a leader epoch in which the stream contained the records before
    /// [`LogReader::position`]. Returns `None` before the first record, or if the stream cannot be
    /// truncated.
    fn leader_epoch(&self) -> Option<u32> {
        None
    }
}
