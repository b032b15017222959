//! Finds and erases the change stream records that contain purged text.

use super::Run;
use crate::blobs::LIMITS;
use ax_changes::{LogError, Record, codec};
use ax_model::{
    Change, ChangeBody, Code, CodedError, Content, DocKey, FileVersion, Offset, ShardId, now_ms,
};
use std::collections::{BTreeMap, HashSet};

/// Number of tombstones per append.
const BATCH: usize = 1000;

/// The results of one pass over the stream.
#[derive(Default)]
struct Found {
    num_records: u64,
    /// The offset of the last record with the content, by partition.
    last: BTreeMap<ShardId, Offset>,
    /// Keys whose newest record contains the content. Compaction would retain these records.
    unreplaced: HashSet<(ShardId, DocKey)>,
}

impl Run<'_> {
    /// Finds the blobs at the purged paths in the stream, and adds them to the target.
    pub(super) async fn learn_from_stream(&mut self) -> Result<(), CodedError> {
        self.scan("finding the versions of the paths").await.map(drop)
    }

    pub(super) async fn survey_stream(&mut self) -> Result<(), CodedError> {
        let found = self.scan("reading the change stream").await?;
        self.report_stream(&found);
        Ok(())
    }

    /// Erases the records. Returns the end offset of each partition, after which no live document
    /// contains the content.
    pub(super) async fn erase_records(&mut self) -> Result<Vec<Offset>, CodedError> {
        let found = self.scan("reading the change stream").await?;
        self.report_stream(&found);
        if !found.unreplaced.is_empty() {
            self.append_tombstones(found.unreplaced).await?;
            // A file may have been pushed again just before its tombstone. Emitting all files again
            // restores it.
            self.withhold().await?;
        }
        let mut ends = Vec::new();
        for partition in (0..self.log.partitions()).map(ShardId) {
            ends.push(self.log.bounds(partition).await.map_err(log_error)?.end);
        }
        self.progress.begin("compacting the change stream", 0);
        let failure = self.log.erase_replaced(&found.last).await.err();
        let left = self.scan("checking the change stream").await?.num_records;
        if left > 0 || failure.is_some() {
            let why = failure.map_or("compaction has not reached them".into(), |e| e.to_string());
            let records = ax_common::plural(left, "record");
            self.report.remains(format!(
                "The change stream is not clean ({records} remaining): {why}. Fix the cause, \
                 and purge again."
            ));
        }
        Ok(ends)
    }

    fn report_stream(&mut self, found: &Found) {
        self.report.place("stream", found.num_records, "records in the change stream");
    }

    /// Deletes files that ingest no longer tracks, because their trees were gone when it diffed the
    /// repository.
    async fn append_tombstones(&self, keys: HashSet<(ShardId, DocKey)>) -> Result<(), CodedError> {
        let tombstone = |(partition, key)| {
            let body = ChangeBody::Delete;
            let change = Change { key, body, committed_at_ms: 0, emitted_at_ms: now_ms() };
            codec::encode(&change, partition, None)
        };
        let tombstones: Vec<_> = keys.into_iter().map(tombstone).collect();
        for batch in tombstones.chunks(BATCH) {
            self.log.append(batch.to_vec()).await.map_err(log_error)?;
        }
        Ok(())
    }

    /// Scans the entire stream.
    async fn scan(&mut self, step: &str) -> Result<Found, CodedError> {
        let (log, mut found) = (self.log.clone(), Found::default());
        let log_id = log.log_id().await.map_err(log_error)?;
        for partition in (0..log.partitions()).map(ShardId) {
            let step = format!("{step}: partition {} of {}", partition.0 + 1, log.partitions());
            self.progress.begin(step, 0);
            let bounds = log.bounds(partition).await.map_err(log_error)?;
            let mut reader = log.read(partition, bounds.start, &log_id).await.map_err(log_error)?;
            while reader.position() < bounds.end {
                let before = reader.position();
                let batch = reader.next(LIMITS).await.map_err(log_error)?;
                if batch.next == before {
                    let message = format!("partition {partition} returned no records at {before}");
                    return Err(CodedError::new(Code::LogUnavailable, message));
                }
                batch.records.iter().try_for_each(|it| self.note(partition, it, &mut found))?;
            }
        }
        Ok(found)
    }

    fn note(
        &mut self,
        partition: ShardId,
        record: &Record,
        found: &mut Found,
    ) -> Result<(), CodedError> {
        let is_own = self.target.is_of_repository(&record.key);
        if !is_own && self.target.blobs.is_empty() {
            return Ok(());
        }
        let Ok(Change { key, body, .. }) = codec::decode(record) else { return Ok(()) };
        let mut versions = if let ChangeBody::Put(all) = body { all } else { Vec::new() };
        versions.retain(has_text);
        if !is_own {
            if versions.iter().any(|version| self.target.has_blob(&version.blob)) {
                self.report.other_repository(key.repo.to_string());
            }
            return Ok(());
        }
        versions.retain(|version| self.target.matches(&key.path, &version.blob, version.as_of));
        if versions.is_empty() {
            found.unreplaced.remove(&(partition, key));
            return Ok(());
        }
        versions
            .iter()
            .try_for_each(|version| self.note_version(&key.path, &version.blob.to_string()))?;
        found.num_records += 1;
        found.last.insert(partition, record.offset);
        found.unreplaced.insert((partition, key));
        Ok(())
    }
}

fn has_text(version: &FileVersion) -> bool {
    match &version.content {
        Content::Inline(text) => !text.is_empty(),
        Content::Stored(_) => true,
        Content::Skipped(_) => false,
    }
}

fn log_error(error: LogError) -> CodedError {
    CodedError::new(error.code(), error.to_string())
}
