//! The embedded durable log for single-machine deployments. The main type is [`EmbeddedLog`].
//!
//! One file holds all partitions, and a single thread writes to it. Concurrent appends share one
//! transaction and one flush (group commit). The writer then wakes the readers, which never poll.
//! Each record is split into a small head and a body, stored in separate tables so that compaction
//! only reads heads. See `format` for the layout.
//!
//! If the disk fills up, the file is reopened and the log remains usable. Acknowledged records are
//! safe, and other appends fail with [`LogError::Storage`]. After any other write failure, the log
//! rejects writes until the process restarts, because the kernel may have discarded the dirty
//! pages.

mod compaction;
mod disk;
mod format;
mod log_epochs;
mod reader;
mod writer;

#[cfg(test)]
mod tests;

use crate::{Appended, Bounds, ChangeLog, LogError, LogReader, NewRecord};
use ax_model::{Offset, ShardId, now_ms};
use ax_telemetry::try_blocking;
use disk::Disk;
use log_epochs::LogEpochs;
use reader::EmbeddedReader;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{
    Arc, Mutex,
    atomic::{AtomicU64, Ordering},
};
use std::time::Duration;
use tokio::sync::watch;
use writer::Writer;

pub use compaction::Compacted;

/// Disk space that is reserved in a file beside the log, so that the log can open on a full disk.
const RESERVE_BYTES: usize = 1 << 20;

/// Configuration of the embedded log.
#[derive(Debug, Clone)]
pub struct EmbeddedConfig {
    /// Path of the log file. The file and its directory are created if they do not exist.
    pub path: PathBuf,
    /// Number of partitions, fixed when the file is created.
    pub partitions: u32,
    /// Maximum record size, including key, value and headers.
    pub max_record_bytes: usize,
    /// How long compaction retains a tombstone after it was appended.
    pub tombstone_retention: Duration,
    /// Size of the page cache, in bytes.
    pub cache_bytes: usize,
}

impl EmbeddedConfig {
    /// Creates the default configuration: records up to 4 MiB, a week of tombstone retention and a
    /// 16 MiB page cache.
    pub fn new(path: impl Into<PathBuf>, partitions: u32) -> Self {
        Self {
            path: path.into(),
            partitions,
            max_record_bytes: 4 << 20,
            tombstone_retention: Duration::from_secs(7 * 24 * 3600),
            cache_bytes: 16 << 20,
        }
    }
}

/// A durable log stored in a single file. The file is closed when the log and all its readers are
/// dropped. Use [`EmbeddedLog::close`] to wait for pending appends.
#[derive(Debug)]
pub struct EmbeddedLog {
    shared: Arc<Shared>,
    writer: Writer,
}

/// State shared by the log, its readers and its writer.
#[derive(Debug)]
struct Shared {
    config: EmbeddedConfig,
    log_id: String,
    disk: Disk,
    epochs: LogEpochs,
    /// Held during compaction. Concurrent runs would overwrite each other's progress.
    compacting: Mutex<()>,
    /// Bytes of values that compaction has dropped since the last attempt to rewrite the file.
    freed_bytes: AtomicU64,
    /// Position after the last durable record of each partition. Readers watch it for changes.
    ends: Vec<watch::Sender<u64>>,
}

impl EmbeddedLog {
    /// Opens the file, or creates it with a new log ID.
    ///
    /// # Errors
    /// [`LogError::Locked`] if another process has the file open, [`LogError::Misconfigured`] if
    /// its partition count differs, and [`LogError::Storage`] if it cannot be read or written.
    pub async fn open(config: EmbeddedConfig) -> Result<Self, LogError> {
        try_blocking(move || Self::open_at(config, now_ms())).await
    }

    fn open_at(config: EmbeddedConfig, now_ms: i64) -> Result<Self, LogError> {
        if config.partitions == 0 {
            return Err(LogError::Misconfigured("the log must have at least one partition".into()));
        }
        // Opening the log writes to it. Give it the reserved space, in case the disk is full.
        let reserve = config.path.with_extension("reserve");
        let _ = std::fs::remove_file(&reserve);
        let disk = Disk::open(&config.path, config.cache_bytes)?;
        let log_id = disk.write(|txn| format::identify(txn, config.partitions))??;
        let epochs = disk.write(|txn| LogEpochs::begin(txn, config.partitions, now_ms))?;
        let _ = std::fs::write(&reserve, vec![0; RESERVE_BYTES]); // a full disk takes what fits
        let ends = epochs.ends().iter().map(|&end| watch::channel(end).0).collect();
        let compacting = Mutex::default();
        let freed_bytes = AtomicU64::new(disk.read(format::freed_bytes)?);
        let shared =
            Arc::new(Shared { config, log_id, disk, epochs, compacting, freed_bytes, ends });
        let writer = Writer::start(&shared)?;
        Ok(Self { shared, writer })
    }

    /// Waits for pending appends, and closes the file unless readers still hold it.
    pub async fn close(self) {
        let Self { shared, writer } = self;
        drop(shared);
        writer.stop().await;
    }

    /// Removes superseded records and expired tombstones before `upto` from `partition`.
    ///
    /// `upto` must be the lowest published position, so that no reader will resume before it.
    /// Offsets do not change. Memory use is bounded, and appends and reads can run concurrently.
    pub async fn compact(&self, partition: ShardId, upto: Offset) -> Result<Compacted, LogError> {
        self.shared.check_partition(partition)?;
        let shared = self.shared.clone();
        try_blocking(move || compaction::compact(&shared, partition.0, upto.0, now_ms())).await
    }

    /// Returns the position up to which `partition` has been compacted, also by earlier processes.
    pub async fn compacted_to(&self, partition: ShardId) -> Result<Offset, LogError> {
        self.shared.check_partition(partition)?;
        let shared = self.shared.clone();
        let read = move || shared.disk.read(|txn| format::cleaning(txn, partition.0));
        Ok(Offset(try_blocking(read).await?.cleaned))
    }

    /// Checks whether a repository was deleted between the last compaction and `upto`. A deletion
    /// is one record, but may supersede most of the partition.
    pub async fn has_uncompacted_deletion(
        &self,
        partition: ShardId,
        upto: Offset,
    ) -> Result<bool, LogError> {
        let from = self.compacted_to(partition).await?.min(upto);
        let shared = self.shared.clone();
        try_blocking(move || {
            shared
                .disk
                .read(|txn| compaction::has_repository_deletion(txn, partition.0, from.0..upto.0))
        })
        .await
    }

    /// Returns free space to the file system by copying the log to a new file, if compaction has
    /// freed a large part of the file and the disk has room. Returns whether it did. Appends wait
    /// for the copy.
    pub async fn shrink(&self) -> Result<bool, LogError> {
        let shared = self.shared.clone();
        try_blocking(move || {
            // A value takes about twice its size in the file, so this is when half of the file is free.
            let num_bytes = shared.disk.num_bytes()?;
            let is_worth = shared.freed_bytes.load(Ordering::Relaxed) * 4 > num_bytes
                && shared.disk.has_room_for_copy(num_bytes / 2);
            is_worth.then(|| shared.rewrite()).transpose().map(|done| done.is_some())
        })
        .await
    }
}

#[async_trait::async_trait]
impl ChangeLog for EmbeddedLog {
    fn partitions(&self) -> u32 {
        self.shared.config.partitions
    }

    async fn log_id(&self) -> Result<String, LogError> {
        Ok(self.shared.log_id.clone())
    }

    async fn append(&self, records: Vec<NewRecord>) -> Result<Vec<Appended>, LogError> {
        for record in &records {
            self.shared.check_partition(record.partition)?;
            record.check_size(self.shared.config.max_record_bytes)?;
        }
        self.writer.append(records).await
    }

    async fn bounds(&self, partition: ShardId) -> Result<Bounds, LogError> {
        Ok(Bounds { start: Offset(0), end: Offset(self.shared.end(partition)?) })
    }

    async fn leader_epoch(&self, partition: ShardId) -> Result<Option<u32>, LogError> {
        self.shared.check_partition(partition)?;
        Ok(Some(self.shared.epochs.current()))
    }

    async fn check_not_truncated(
        &self,
        partition: ShardId,
        position: Offset,
        leader_epoch: u32,
    ) -> Result<(), LogError> {
        self.shared.check_partition(partition)?;
        match self.shared.epochs.epoch_end_offset(leader_epoch, partition.0) {
            Some(end) if position > end => Err(LogError::Truncated { partition, position, end }),
            _ => Ok(()),
        }
    }

    async fn read(
        &self,
        partition: ShardId,
        from: Offset,
        log_id: &str,
    ) -> Result<Box<dyn LogReader>, LogError> {
        let end = Offset(self.shared.end(partition)?);
        if !log_id.is_empty() && log_id != self.shared.log_id {
            let (expected, found) = (log_id.to_owned(), self.shared.log_id.clone());
            return Err(LogError::Recreated { expected, found, position: from });
        }
        if from > end {
            let start = Offset(0);
            return Err(LogError::OutOfRange { partition, position: from, start, end });
        }
        let forgotten = self.check_remembered(partition, from).await?;
        Ok(Box::new(EmbeddedReader::new(self.shared.clone(), partition, from, forgotten.0)))
    }

    /// Compacts every partition, then copies the log to a new file, because freed pages still
    /// contain their old data.
    async fn erase_replaced(&self, _last: &BTreeMap<ShardId, Offset>) -> Result<(), LogError> {
        let shared = self.shared.clone();
        try_blocking(move || {
            for partition in 0..shared.config.partitions {
                // With `i64::MIN` as the current time, no tombstone expires, so lagging readers can
                // still resume.
                compaction::compact(&shared, partition, u64::MAX, i64::MIN)?;
            }
            shared.rewrite()
        })
        .await
    }
}

impl EmbeddedLog {
    /// Returns the position after the last dropped tombstone. Fails if `from` is before that
    /// position, unless `from` is the start of the partition.
    async fn check_remembered(&self, partition: ShardId, from: Offset) -> Result<Offset, LogError> {
        let shared = self.shared.clone();
        let read = move || shared.disk.read(|txn| format::cleaning(txn, partition.0));
        let forgotten = Offset(try_blocking(read).await?.forgotten);
        if from > Offset(0) && from < forgotten {
            return Err(LogError::Forgotten { partition, position: from, upto: forgotten });
        }
        Ok(forgotten)
    }
}

impl Shared {
    fn rewrite(&self) -> Result<(), LogError> {
        self.freed_bytes.store(0, Ordering::Relaxed); // also after a failure, such as a full disk
        self.disk.rewrite(|from, to| {
            format::copy_tables(from, to)?;
            LogEpochs::copy_table(from, to)
        })
    }

    fn check_partition(&self, partition: ShardId) -> Result<(), LogError> {
        self.end(partition).map(drop)
    }

    fn end(&self, partition: ShardId) -> Result<u64, LogError> {
        let partitions = self.config.partitions;
        let end = self.ends.get(partition.0 as usize).map(|end| *end.borrow());
        end.ok_or(LogError::NoPartition { partition, partitions })
    }
}
