//! The trait of both back ends. `tests/contract/` checks what it promises.

use ax_model::{Offset, ShardId};
use ax_telemetry::Panicked;
use bytes::Bytes;
use std::{collections::BTreeMap, time::Duration};

/// Name and value of a record header, as in `traceparent`.
pub type Header = (String, Bytes);

/// A record to append.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewRecord {
    /// Partition, which is the shard.
    pub partition: ShardId,
    /// Key, `repo NUL path`; order is kept among the records of one key.
    pub key: Bytes,
    /// Encoded change. `None` is a tombstone: compaction removes the key some time later.
    pub value: Option<Bytes>,
    /// Headers.
    pub headers: Vec<Header>,
}

impl NewRecord {
    /// Bytes of key, value and headers, as limits and memory budgets count them.
    pub fn num_bytes(&self) -> usize {
        let headers = self.headers.iter().map(|(name, value)| name.len() + value.len());
        self.key.len() + self.value.as_ref().map_or(0, Bytes::len) + headers.sum::<usize>()
    }

    /// Fails with [`LogError::TooLarge`] when the record is over `max_bytes`.
    pub(crate) fn check_size(&self, max_bytes: usize) -> Result<(), LogError> {
        match self.num_bytes() {
            num_bytes if num_bytes <= max_bytes => Ok(()),
            num_bytes => Err(LogError::TooLarge { num_bytes, max_bytes }),
        }
    }
}

/// A record as it is read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// Its position.
    pub offset: Offset,
    /// Key.
    pub key: Bytes,
    /// Encoded change, or a tombstone.
    pub value: Option<Bytes>,
    /// Headers.
    pub headers: Vec<Header>,
    /// When it was appended, in milliseconds since 1970.
    pub timestamp_ms: i64,
}

/// The place of an appended record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Appended {
    /// Partition.
    pub partition: ShardId,
    /// Its position. A reader whose position is greater has seen it.
    pub offset: Offset,
}

/// What a partition holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bounds {
    /// The first position that can be read.
    pub start: Offset,
    /// The position after the last record.
    pub end: Offset,
}

/// Bounds on one read.
#[derive(Debug, Clone, Copy)]
pub struct ReadLimits {
    /// Most records.
    pub max_records: usize,
    /// Stop after the record that reaches this many bytes of keys and values.
    pub max_bytes: usize,
    /// Longest wait for a first record.
    pub max_wait: Duration,
}

/// Consecutive records. Their offsets grow, with gaps where compaction removed records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batch {
    /// The records, possibly none.
    pub records: Vec<Record>,
    /// Where the next read starts: after the last record and any gap known to follow it.
    pub next: Offset,
}

/// Why the stream could not do what was asked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LogError {
    /// The stream was deleted and created again, so that positions of the old one are meaningless.
    #[error(
        "the change stream was created again: position {position} belongs to `{expected}`, the stream is now `{found}`"
    )]
    Recreated {
        /// Identity that the caller's position belongs to.
        expected: String,
        /// Identity found.
        found: String,
        /// The caller's position.
        position: Offset,
    },
    /// The position is before the first record kept, or after the end.
    #[error(
        "partition {partition} holds [{start}, {end}), which does not include position {position}"
    )]
    OutOfRange {
        /// Partition.
        partition: ShardId,
        /// The caller's position.
        position: Offset,
        /// First position kept.
        start: Offset,
        /// Position after the last record.
        end: Offset,
    },
    /// Compaction has removed deletions after the position, or may have. A reader that goes on from there
    /// would keep what they deleted, so it has to read again from the start.
    #[error(
        "partition {partition} may have forgotten deletions before {upto}: position {position} cannot be resumed, read from the start"
    )]
    Forgotten {
        /// Partition.
        partition: ShardId,
        /// The caller's position.
        position: Offset,
        /// No deletion at or after this position is forgotten.
        upto: Offset,
    },
    /// The stream lost its end, as after a broker's power failure, and may have grown again since. From `end` on it
    /// holds other records than before.
    #[error(
        "partition {partition} lost its records from {end} on, and position {position} is beyond that"
    )]
    Truncated {
        /// Partition.
        partition: ShardId,
        /// The caller's position.
        position: Offset,
        /// Everything before it is unchanged.
        end: Offset,
    },
    /// The partition cannot be read at the position until somebody helps: a record is damaged, or a permission is
    /// missing.
    #[error("partition {partition} cannot be read at position {position}: {reason}")]
    Unreadable {
        /// Partition.
        partition: ShardId,
        /// The caller's position.
        position: Offset,
        /// What the stream says.
        reason: String,
    },
    /// The stream refuses this process something that its role needs.
    #[error("the change stream refuses a right that is needed (docs/kafka.md): {0}")]
    Forbidden(String),
    /// There is no such partition.
    #[error("the stream has {partitions} partitions; {partition} is not one of them")]
    NoPartition {
        /// What was asked for.
        partition: ShardId,
        /// How many there are.
        partitions: u32,
    },
    /// A record is over the limit of the stream.
    #[error("a record of {num_bytes} bytes is over the stream's limit of {max_bytes}")]
    TooLarge {
        /// Size of key, value and headers.
        num_bytes: usize,
        /// The limit.
        max_bytes: usize,
    },
    /// The stream exists with other settings than ours: partitions, compaction.
    #[error("the change stream is not set up as expected: {0}")]
    Misconfigured(String),
    /// The back end cannot be reached, or answered with an error that may pass.
    #[error("the change stream is unavailable: {0}")]
    Unavailable(String),
    /// Another process holds the embedded log's file.
    #[error("another process uses the change log `{0}`")]
    Locked(String),
    /// The disk under the embedded log failed.
    #[error("the change stream's storage failed: {0}")]
    Storage(String),
}

impl From<Panicked> for LogError {
    fn from(panic: Panicked) -> Self {
        Self::Storage(format!("a task of the log ended early: {panic}"))
    }
}

impl LogError {
    /// True when the same call may succeed later, though this process stays as it is.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::Unavailable(_) | Self::Forbidden(_))
    }

    /// True when it says that the stream lost records.
    pub fn is_loss(&self) -> bool {
        matches!(self, Self::Truncated { .. } | Self::OutOfRange { .. })
    }

    /// The stable code of the failure.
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

/// A durable log of partitions. An acknowledged append survives any crash; a reader sees the records
/// of a partition in offset order, each once.
#[async_trait::async_trait]
pub trait ChangeLog: Send + Sync + 'static {
    /// Number of partitions.
    fn partitions(&self) -> u32;

    /// Identity of the stream: another value after it was deleted and created again.
    async fn log_id(&self) -> Result<String, LogError>;

    /// Appends records, and returns their positions, in the same order, once all of them are durable. After
    /// an error or a dropped call some of them may have been appended. It is harmless to append them again,
    /// since each holds the whole state of its key.
    ///
    /// The records go to the stream that exists now, even if it was created again. A producer that emits only
    /// differences asks for [`ChangeLog::log_id`] *after* the append, and compares it with that of its start.
    async fn append(&self, records: Vec<NewRecord>) -> Result<Vec<Appended>, LogError>;

    /// What a partition holds now.
    async fn bounds(&self, partition: ShardId) -> Result<Bounds, LogError>;

    /// The leader epoch of a partition now. It is kept together with a position that was reached by now, so that
    /// [`ChangeLog::check_kept`] can tell later whether the stream lost its end. `None` where that cannot happen.
    async fn leader_epoch(&self, _partition: ShardId) -> Result<Option<u32>, LogError> {
        Ok(None)
    }

    /// Fails with [`LogError::Truncated`] unless the partition still holds what was before `position` in
    /// `leader_epoch`.
    async fn check_kept(
        &self,
        _partition: ShardId,
        _position: Offset,
        _leader_epoch: u32,
    ) -> Result<(), LogError> {
        Ok(())
    }

    /// A warning about a log that works, but may lose records, as with too few copies; `None` when all is well.
    async fn warning(&self) -> Result<Option<String>, LogError> {
        Ok(None)
    }

    /// Opens a reader at `from`. `log_id` is the identity that `from` belongs to; empty for a first
    /// read. Fails with [`LogError::Recreated`] or [`LogError::OutOfRange`], and never skips records.
    async fn read(
        &self,
        partition: ShardId,
        from: Offset,
        log_id: &str,
    ) -> Result<Box<dyn LogReader>, LogError>;

    /// Fails with [`LogError::Forgotten`] unless every deletion at or after `position` is still there.
    /// `complete_at_ms` (milliseconds since 1970) is a moment when they were all there: when the record
    /// before `position` was appended, or when a reader from the start began.
    ///
    /// Called once when a reader resumes. A log that knows which deletions it removed fails in
    /// [`ChangeLog::read`] and while it reads, and does not need this.
    async fn check_complete(
        &self,
        _partition: ShardId,
        _position: Offset,
        _complete_at_ms: i64,
    ) -> Result<(), LogError> {
        Ok(())
    }

    /// Erases replaced records from the disks now, and does not wait for the next regular compaction. `last` has the last
    /// record of each partition that must go. A later record of the same key must have replaced it.
    async fn erase_replaced(&self, _last: &BTreeMap<ShardId, Offset>) -> Result<(), LogError> {
        Err(LogError::Misconfigured("this back end cannot erase records".to_owned()))
    }
}

/// A position in one partition, moving forward.
#[async_trait::async_trait]
pub trait LogReader: Send {
    /// The next records; an empty batch when none came within `limits.max_wait`. Cancel-safe: a
    /// dropped call loses no record.
    async fn next(&mut self, limits: ReadLimits) -> Result<Batch, LogError>;

    /// Where the next read starts.
    fn position(&self) -> Offset;

    /// A leader epoch as of which the stream had what is before [`LogReader::position`]. `None` before the first record,
    /// and where the stream never loses its end.
    fn leader_epoch(&self) -> Option<u32> {
        None
    }
}
