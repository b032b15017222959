//! Replaces a missing or corrupt segment with a copy from a node's disk.
//!
//! Query nodes may not write segments, and indexers cannot call query nodes. A query node therefore uploads its copy to
//! `repairs/`. The indexer verifies that copy against the manifest, and puts it in place.

use super::upload::Framing;
use crate::{Compression, ShardStore, StoreError, objects::Objects};
use ax_model::{SegmentEntry, SegmentId, Stored};
use std::path::Path;

impl ShardStore {
    /// Uploads a local copy of a segment for the indexer, unless another node has done so.
    pub async fn offer_copy(&self, source: &Path, entry: &SegmentEntry) -> Result<(), StoreError> {
        self.check_id(&entry.id)?;
        let (path, raw) = (self.layout.repair(&entry.id), self.packing(Compression::None));
        if self.objects.stat(&path).await?.is_none() {
            self.objects.with_retries(|| raw.upload(&path, source, entry, Framing::Plain)).await?;
        }
        Ok(())
    }

    /// Downloads and verifies the offered copy of a segment. Returns false if there is no intact one.
    pub async fn fetch_offered_copy(
        &self,
        entry: &SegmentEntry,
        dest: &Path,
    ) -> Result<bool, StoreError> {
        self.check_id(&entry.id)?;
        let raw = SegmentEntry { stored: Stored::Raw, ..entry.clone() };
        let partial = super::Partial::beside(dest);
        match self.download(&self.layout.repair(&entry.id), &raw, Some(&partial.0)).await {
            Ok(()) => partial.rename(dest).await.map(|()| true),
            Err(StoreError::NotFound { .. } | StoreError::SegmentCorrupt { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Deletes the offered copy of a segment.
    pub async fn remove_offered_copy(&self, id: &SegmentId) -> Result<(), StoreError> {
        self.check_id(id)?;
        self.objects.delete(&self.layout.repair(id)).await
    }

    /// Deletes the offered copies that were stored before `before_ms`, in milliseconds since 1970.
    pub async fn remove_offered_copies(&self, before_ms: i64) -> Result<(), StoreError> {
        for found in self.objects.list(&self.layout.repairs(), None).await? {
            if found.last_modified.timestamp_millis() < before_ms {
                self.objects.delete(&found.location).await?;
            }
        }
        Ok(())
    }

    /// Replaces a damaged segment with the intact file at `source`. Returns false if the new object does not have the
    /// size that manifests record, which happens when the compression level has changed.
    pub async fn replace_segment(
        &self,
        source: &Path,
        entry: &SegmentEntry,
    ) -> Result<bool, StoreError> {
        self.check_id(&entry.id)?;
        let compression = match (entry.stored, self.objects.compression) {
            (Stored::Raw, _) => Compression::None,
            (Stored::Zstd { .. }, Compression::None) => Compression::default(),
            (Stored::Zstd { .. }, configured) => configured,
        };
        let store = self.packing(compression);
        // Older releases stored large segments without a frame table.
        let mut framings = vec![Framing::for_segment(entry), Framing::Plain];
        framings.dedup();
        for framing in framings {
            // Indexers have permission to delete and create segments, but not to overwrite them.
            self.objects.delete(&self.layout.segment(&entry.id)).await?;
            if store.put_framed(source, entry, framing).await?.stored == entry.stored {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn packing(&self, compression: Compression) -> Self {
        Self::new(Objects { compression, ..self.objects.clone() }, self.layout)
    }
}
