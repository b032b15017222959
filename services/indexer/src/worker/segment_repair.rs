//! Repairs damaged segments in the object store with copies from this machine or from query nodes.
//!
//! The shard's publish notification lists the damaged segments. Query nodes upload their copies
//! when they see it, `ax status` reports the damage, and no snapshot is taken in the meantime.

use super::Worker;
use crate::IndexerError;
use ax_model::{Code, Manifest, SegmentEntry, SegmentId};
use ax_store::{LocalSegmentSources, ShardStore, local_folder, matches_entry};
use ax_telemetry::blocking;
use parking_lot::Mutex;
use std::{path::Path, time::Duration};
use tokio::time::{Instant, sleep};

/// Time allowed for query nodes to upload their copies, plus one second for each
/// `UPLOAD_BYTES_PER_SECOND`.
const OFFER_TIMEOUT: Duration = Duration::from_secs(5);
const UPLOAD_BYTES_PER_SECOND: u64 = 10 << 20;
const POLL_EVERY: Duration = Duration::from_millis(500);

/// The segments that the last check found damaged, and that have not been repaired.
#[derive(Default)]
pub(crate) struct DamagedSegments(Mutex<Vec<SegmentId>>);

impl DamagedSegments {
    pub fn contains(&self, id: &SegmentId) -> bool {
        self.0.lock().contains(id)
    }

    /// Adopts the previous owner's findings, so that the next check downloads these segments first.
    pub fn inherit(&self, names: Vec<String>) {
        *self.0.lock() = names.into_iter().map(SegmentId).collect();
    }

    /// Returns the reason to record for a rebuild that starts after `manifest`. If a served segment
    /// is damaged, the reason starts with AX-S002 regardless of who requested the rebuild, because
    /// that prefix blocks snapshots until the rebuild ends.
    pub fn add_to_reason(&self, manifest: &Manifest, reason: String) -> String {
        let code = Code::SegmentCorrupt.as_str();
        let is_damaged = manifest.segments.iter().any(|entry| self.contains(&entry.id))
            || manifest.rebuild.as_ref().is_some_and(|rebuild| rebuild.reason.starts_with(code));
        match is_damaged && !reason.starts_with(code) {
            true => {
                format!("{code}: a segment is missing or damaged in the object store; {reason}")
            }
            false => reason,
        }
    }

    /// Returns the IDs of the damaged segments that `manifest` will continue to need.
    pub fn among(&self, manifest: &Manifest) -> Vec<String> {
        let damaged = lasting_segments(manifest).into_iter().filter(|it| self.contains(&it.id));
        damaged.map(|entry| entry.id.0.clone()).collect()
    }
}

impl Worker {
    /// Repairs as many of the segments as possible, and returns the rest.
    pub(crate) async fn repair_segments(
        &self,
        store: &ShardStore,
        mut damaged: Vec<SegmentEntry>,
    ) -> Result<Vec<SegmentEntry>, IndexerError> {
        self.announce_damage(&damaged).await;
        let num_bytes: u64 = damaged.iter().map(|entry| entry.num_bytes).sum();
        let deadline = Instant::now()
            + OFFER_TIMEOUT
            + Duration::from_secs(num_bytes / UPLOAD_BYTES_PER_SECOND);
        let (mut repaired, mut hopeless) = (Vec::new(), Vec::new());
        let mut is_first_round = true;
        while !damaged.is_empty() && hopeless.is_empty() && Instant::now() < deadline {
            for entry in std::mem::take(&mut damaged) {
                match self.repair_segment(store, &entry, is_first_round).await? {
                    Some(true) => repaired.push(entry.id),
                    Some(false) => hopeless.push(entry),
                    None => damaged.push(entry),
                }
            }
            is_first_round = false;
            if !damaged.is_empty() {
                sleep(POLL_EVERY).await;
            }
        }
        damaged.extend(hopeless);
        self.announce_damage(&damaged).await;
        for id in repaired {
            tracing::warn!(shard = %self.shard, segment = %id, "repaired a segment from a node's copy");
            metrics::counter!("ax_indexer_segments_repaired_total").increment(1);
            if let Err(error) = store.remove_offered_copy(&id).await {
                tracing::debug!(segment = %id, %error, "cannot delete the repair copy; the coordinator will delete it later");
            }
        }
        Ok(damaged)
    }

    async fn announce_damage(&self, damaged: &[SegmentEntry]) {
        let ids: Vec<_> = damaged.iter().map(|entry| entry.id.clone()).collect();
        if *self.damaged.0.lock() != ids {
            self.damaged.0.lock().clone_from(&ids);
            let names = ids.into_iter().map(|id| id.0).collect();
            self.amend_hint(|hint| hint.damaged_segments = names).await;
        }
    }

    /// Tries to repair a segment. Returns whether it was replaced, or `None` if there is no copy
    /// yet.
    async fn repair_segment(
        &self,
        store: &ShardStore,
        entry: &SegmentEntry,
        check_this_machine: bool,
    ) -> Result<Option<bool>, IndexerError> {
        let own = LocalSegmentSources::new([self.config.scratch.clone()]);
        for sources in [&own, &self.config.local_sources].into_iter().filter(|_| check_this_machine)
        {
            let Some(file) = sources.find(store.generation(), self.shard, entry) else { continue };
            let (path, wanted) = (file.clone(), entry.clone());
            if blocking(move || matches_entry(&path, &wanted)).await?.unwrap_or(false) {
                return replace(store, &file, entry).await.map(Some);
            }
        }
        // Avoid the worker's own directory, where unknown files are removed after each publish.
        let folder = tempfile::tempdir_in(local_folder(
            &self.config.scratch,
            store.generation(),
            self.shard,
        ))?;
        let file = folder.path().join("copy");
        // If only the frame table is damaged, the stored object is itself an intact copy.
        let is_fetched = check_this_machine
            && ax_store::may_have_frame_table(entry)
            && store.fetch_segment(entry, &file).await.is_ok();
        if !is_fetched && !store.fetch_offered_copy(entry, &file).await? {
            return Ok(None);
        }
        replace(store, &file, entry).await.map(Some)
    }
}

/// Replaces a segment with `file`. Returns false if the segment is still damaged and needed.
async fn replace(
    store: &ShardStore,
    file: &Path,
    entry: &SegmentEntry,
) -> Result<bool, IndexerError> {
    let is_replaced = store.replace_segment(file, entry).await?;
    let head = store.head().await?;
    if head.is_some_and(|head| head.manifest.all_segments().any(|it| it.id == entry.id)) {
        return Ok(is_replaced);
    }
    // The segment was merged during the upload. The collector or a purge may already have run, so
    // delete the new object here.
    store.erase_segment(&entry.id).await?;
    Ok(true)
}

/// Returns the segments that the shard will keep. During a rebuild, these are the rebuild's
/// segments, because they will replace the served ones.
pub(crate) fn lasting_segments(manifest: &Manifest) -> Vec<&SegmentEntry> {
    manifest
        .rebuild
        .as_ref()
        .map_or(&manifest.segments, |rebuild| &rebuild.segments)
        .iter()
        .collect()
}
