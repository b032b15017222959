//! Encodes a manifest. For how manifests are published and how stale writers are fenced, see the
//! `shard` module.

use super::format::{Frame, Kind};
use ax_model::{Manifest, Rebuild, SegmentEntry, Stored};
use ax_proto::manifest as wire;
use bytes::Bytes;
use prost::Message;

/// Encodes a manifest for storage. The encoding is deterministic, which lets a writer recognise its
/// own manifest when it reads it back.
pub fn encode(manifest: &Manifest) -> Bytes {
    Frame(Kind::Manifest).wrap(version(manifest), &to_wire(manifest).encode_to_vec())
}

/// Returns the lowest format version that can represent the manifest, so that older nodes can read
/// it as long as no segment is compressed.
fn version(manifest: &Manifest) -> u32 {
    if manifest.all_segments().any(|entry| entry.is_history) {
        return 3; // an older reader would show the commits as files
    }
    let is_raw = |entry: &SegmentEntry| entry.stored == Stored::Raw;
    if manifest.all_segments().all(is_raw) { 1 } else { 2 }
}

fn to_wire(manifest: &Manifest) -> wire::Manifest {
    wire::Manifest {
        shard: manifest.shard.0,
        generation: manifest.generation.0,
        version: manifest.version.0,
        epoch: manifest.epoch.0,
        writer: manifest.writer.clone(),
        previous: Bytes::copy_from_slice(&manifest.previous.0),
        log_id: manifest.log_id.clone(),
        applied_from: manifest.applied.from.0,
        applied_to: manifest.applied.to.0,
        segments: manifest.segments.iter().map(segment_to_wire).collect(),
        committed_at_ms: manifest.committed_at_ms,
        created_at_ms: manifest.created_at_ms,
        rebuilt: manifest.rebuilt.0,
        complete_at_ms: manifest.complete_at_ms,
        leader_epoch: manifest.leader_epoch,
        resumptions: manifest.resumptions,
        rebuild: manifest.rebuild.as_ref().map(rebuild_to_wire),
    }
}

fn rebuild_to_wire(rebuild: &Rebuild) -> wire::Rebuild {
    wire::Rebuild {
        number: rebuild.number.0,
        log_id: rebuild.log_id.clone(),
        applied_from: rebuild.applied.from.0,
        applied_to: rebuild.applied.to.0,
        target: rebuild.target.0,
        segments: rebuild.segments.iter().map(segment_to_wire).collect(),
        committed_at_ms: rebuild.committed_at_ms,
        complete_at_ms: rebuild.complete_at_ms,
        leader_epoch: rebuild.leader_epoch,
        began_at_ms: rebuild.began_at_ms,
        reason: rebuild.reason.clone(),
    }
}

fn segment_to_wire(entry: &SegmentEntry) -> wire::SegmentEntry {
    let (codec, stored_bytes) = match entry.stored {
        Stored::Raw => (wire::Codec::Raw, 0),
        Stored::Zstd { num_bytes } => (wire::Codec::Zstd, num_bytes),
    };
    wire::SegmentEntry {
        id: entry.id.0.clone(),
        num_bytes: entry.num_bytes,
        checksum: Bytes::copy_from_slice(&entry.checksum.0),
        num_docs: entry.num_docs,
        text_bytes: entry.text_bytes,
        num_tombstones: entry.num_tombstones,
        num_unparsed: entry.num_unparsed,
        unparsed_bytes: entry.unparsed_bytes,
        removed_to: entry.removed_to.0,
        analysed: entry.analysed,
        is_provisional: entry.is_provisional,
        rules: entry.rules,
        is_history: entry.is_history,
        range_from: entry.range.from.0,
        range_to: entry.range.to.0,
        codec: codec.into(),
        stored_bytes,
        weeded_to: if entry.expunged_to > entry.range.to { entry.expunged_to.0 } else { 0 },
    }
}
