//! Seeds a shard of a new generation from the segments of the old one. This avoids reading the
//! stream from the start and parsing everything again.
//!
//! The segments of one source manifest are converted one by one, and then published together at
//! that manifest's position. After a crash before the publish, the uploads are orphaned, and the
//! next owner starts over from a later manifest. The same owner reuses its uploads when it retries,
//! because the collector does not delete uploads from the current epoch.

use super::Worker;
use crate::{
    IndexerError,
    compaction::{Rewriter, Scratch},
};
use ax_engine::{BuildOptions, Snapshot};
use ax_model::{Manifest, Offset, OffsetRange, RebuildNumber, SegmentEntry, SegmentId, now_ms};
use ax_store::{Link, ShardStore, StoreError};
use ax_telemetry::blocking;
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
};

/// A worker's seeding progress.
#[derive(Debug, Default)]
pub(crate) struct Seeding {
    is_running: AtomicBool,
    /// The uploaded segments, keyed by source segment. They can be reused, because a document that
    /// was dead at conversion is also dead in every later manifest.
    uploaded: Mutex<BTreeMap<SegmentId, SegmentEntry>>,
}

impl Seeding {
    /// Checks whether the worker is converting segments or waiting for a permit. The position does
    /// not advance during that time, but the shard is not stalled.
    pub fn is_running(&self) -> bool {
        self.is_running.load(Relaxed)
    }
}

impl Worker {
    /// Returns the shard to seed from, if the generation has a source and this shard has not read
    /// anything yet.
    pub(crate) fn source(&self, own: &Manifest) -> Option<ShardStore> {
        if !own.log_id.is_empty() || own.last_rebuild() != RebuildNumber(0) {
            return None;
        }
        let (generation, shard) = self.generations.now().seed_shard(self.sharding, self.shard)?;
        Some(self.deps.store.shard(generation, shard))
    }

    /// Seeds the shard, and returns the link from which to read the stream. Returns `link`
    /// unchanged if the source has read nothing, or is being rebuilt and so may have missed
    /// deletions.
    pub(crate) async fn seed(
        &self,
        (source, store): (ShardStore, &ShardStore),
        link: Arc<Link>,
        scratch: &Scratch,
    ) -> Result<Arc<Link>, IndexerError> {
        self.seeding.is_running.store(true, Relaxed);
        let seeded = self.try_seed((source, store), link, scratch).await;
        self.seeding.is_running.store(false, Relaxed);
        seeded
    }

    async fn try_seed(
        &self,
        (source, store): (ShardStore, &ShardStore),
        link: Arc<Link>,
        scratch: &Scratch,
    ) -> Result<Arc<Link>, IndexerError> {
        self.announce_healthy(&link).await;
        let _turn = self.config.seeding.acquire().await;
        let head = source.head().await?.map(|head| head.next(now_ms()));
        let Some(old) = head.filter(|it| !it.log_id.is_empty() && it.rebuild.is_none()) else {
            tracing::info!(shard = %self.shard, "the source shard is empty or being rebuilt; reading the stream instead");
            return Ok(link);
        };
        self.copy_quarantine(&source, store).await?;
        let segments = self.convert_all((&source, store), &old, &link, scratch).await?;
        let next = Manifest {
            applied: OffsetRange { from: Offset(0), to: old.position() },
            log_id: old.log_id,
            leader_epoch: old.leader_epoch,
            complete_at_ms: old.complete_at_ms,
            committed_at_ms: old.committed_at_ms,
            segments,
            ..link.next(now_ms())
        };
        let link = self.wait_for_store(&link, store.publish(&link, next)).await?;
        let (shard, position) = (self.shard, link.manifest.position());
        tracing::info!(%shard, %position, source = %old.generation, "seeded the shard from another generation");
        Ok(link)
    }

    /// Converts and uploads the segments of `old`. All are fetched first, because newer segments
    /// determine which documents in older ones are dead.
    async fn convert_all(
        &self,
        (source, store): (&ShardStore, &ShardStore),
        old: &Manifest,
        link: &Link,
        scratch: &Scratch,
    ) -> Result<Vec<SegmentEntry>, IndexerError> {
        let reader = Rewriter::new(source.clone(), scratch, self.config.local_sources.clone());
        let mut opened = Vec::with_capacity(old.segments.len());
        // Newest first, because the source may soon merge and delete those.
        for entry in old.segments.iter().rev() {
            opened.push(reader.open(entry).await?);
        }
        opened.reverse();
        let num_history = opened.partition_point(|segment| segment.is_history());
        let files = opened.split_off(num_history);
        let history = blocking(move || Snapshot::new(opened)).await??;
        let files = blocking(move || Snapshot::new(files)).await??;
        let to = (self.sharding, self.tokenizer()?);
        let mut entries = Vec::with_capacity(old.segments.len());
        for (place, was) in old.segments.iter().enumerate() {
            // Use the manifest's range, because the range in the file may predate a resumption.
            let placed = |entry| SegmentEntry {
                range: was.range,
                expunged_to: was.expunged_to,
                analysed: was.analysed,
                ..entry
            };
            let uploaded = self.seeding.uploaded.lock().get(&was.id).cloned();
            if let Some(entry) = uploaded {
                entries.push(placed(entry));
                continue;
            }
            let id = ax_store::segment_id(self.epoch, uuid::Uuid::now_v7());
            let dest = scratch.folder().join(format!("{id}.seg"));
            let options = BuildOptions {
                shard: self.shard,
                generation: self.sharding.generation,
                id,
                symbols: self.config.symbols,
                scratch_dir: scratch.folder().to_owned(),
            };
            let (snapshot, place) = if was.is_history {
                (history.clone(), place)
            } else {
                (files.clone(), place - num_history)
            };
            let convert = move || ax_engine::convert(&snapshot, place, to, options, &dest);
            let built = blocking(convert).await??;
            let entry = placed(built.entry);
            let entry = self.wait_for_store(link, store.put_segment(&built.path, &entry)).await?;
            self.seeding.uploaded.lock().insert(was.id.clone(), entry.clone());
            entries.push(entry);
            self.announce(link, String::new()).await; // progress clears an earlier failure
        }
        Ok(entries)
    }

    /// Copies the source's quarantined changes, which are missing from this shard too. If the
    /// source was split, only the shard with the same number gets them.
    async fn copy_quarantine(
        &self,
        source: &ShardStore,
        store: &ShardStore,
    ) -> Result<(), IndexerError> {
        if source.shard() != self.shard {
            return Ok(());
        }
        for offset in source.quarantined_offsets(usize::MAX).await?.0 {
            match source.quarantined(offset).await {
                Ok(Some(change)) => store.quarantine(&change).await?,
                Ok(None) => {}
                Err(error @ StoreError::ManifestCorrupt { .. }) => {
                    tracing::warn!(%error, "skipping a corrupt quarantined change");
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }
}
