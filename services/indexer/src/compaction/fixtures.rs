//! Segment entries and manifests for this crate's tests.

use ax_model::{
    ContentHash, Epoch, Generation, Manifest, ManifestVersion, OffsetRange, RebuildNumber,
    SegmentEntry, SegmentId, ShardId,
};

/// Returns an entry for a segment of `num_bytes` with one document.
pub(crate) fn entry(id: &str, num_bytes: u64) -> SegmentEntry {
    let segment = SegmentEntry::new(SegmentId(id.to_owned()), OffsetRange::default());
    SegmentEntry {
        num_bytes,
        num_docs: 1,
        text_bytes: 1,
        rules: ax_engine::RULES_VERSION,
        ..segment
    }
}

/// Returns a manifest that serves `segments`.
pub(crate) fn manifest(segments: Vec<SegmentEntry>) -> Manifest {
    Manifest {
        shard: ShardId(3),
        generation: Generation(1),
        version: ManifestVersion(1),
        epoch: Epoch(2),
        writer: String::new(),
        previous: ContentHash::default(),
        log_id: String::new(),
        applied: OffsetRange::default(),
        segments,
        committed_at_ms: 0,
        created_at_ms: 0,
        rebuilt: RebuildNumber::default(),
        complete_at_ms: 0,
        leader_epoch: None,
        resumptions: 0,
        rebuild: None,
    }
}
