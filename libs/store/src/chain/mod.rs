//! The rules for a shard's manifest chain: which manifest may follow another, and how to interpret
//! the outcome of a conditional create. This module does no I/O.
//!
//! A *link* is a manifest together with its hash. A manifest may follow the previous one if:
//!
//! - a. it belongs to the same shard and generation, and has the next version;
//! - b. it contains the hash of the previous manifest's stored bytes;
//! - c. its epoch is not lower, and each epoch has only one writer (invariant I4);
//! - d. its applied range starts where the previous one ended (invariant I3), in the same change
//!   stream;
//! - e. it lists no segment twice and none that extends past its position, and every segment that
//!   it adds was uploaded in its own epoch (the collector may have removed earlier uploads);
//! - f. any rebuild is started, advanced or activated as described in [`rebuild`] (an activation is
//!   exempt from rule d);
//! - g. any jump in position after the stream lost records follows [`resumption`] (this is also
//!   exempt from rule d).

pub use crate::broken_chain::BrokenChain;

use crate::{layout::epoch_of_segment, manifest};
use ax_model::{
    ContentHash, Epoch, Generation, Manifest, ManifestVersion, Offset, OffsetRange, Rebuild,
    RebuildNumber, SegmentEntry, SegmentId, ShardId,
};
use bytes::Bytes;
use std::collections::BTreeSet;

pub mod rebuild;
pub mod resumption;

/// A manifest and the hash of its stored bytes, which its successor must reference.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// The manifest.
    pub manifest: Manifest,
    /// The BLAKE3 hash of the stored bytes.
    pub hash: ContentHash,
}

impl Link {
    /// Encodes `manifest`, and returns its link and the bytes to store.
    pub(crate) fn seal(manifest: Manifest) -> (Self, Bytes) {
        let bytes = manifest::encode(&manifest);
        (Self { hash: ContentHash::of(&bytes), manifest }, bytes)
    }

    /// Returns the manifest's version.
    pub fn version(&self) -> ManifestVersion {
        self.manifest.version
    }

    /// Returns the next manifest, with the same content and an empty applied range. The caller
    /// modifies it before publishing it.
    pub fn next(&self, now_ms: i64) -> Manifest {
        fence(self, self.manifest.epoch, &self.manifest.writer, now_ms)
    }
}

/// Checks that `next` may follow `previous`.
pub fn check(previous: &Link, next: &Manifest) -> Result<(), BrokenChain> {
    let Link { manifest: before, hash } = previous;
    if (before.shard, before.generation) != (next.shard, next.generation) {
        return Err(BrokenChain::Place);
    }
    check_version(ManifestVersion(before.version.0.saturating_add(1)), next)?;
    check_owner(before, next)?;
    if next.previous != *hash {
        return Err(BrokenChain::Previous);
    }
    rebuild::check(before, next)?;
    check_segments(&before.all_segments().map(|s| &s.id).collect(), next)
}

/// Checks that `manifest` is valid as a shard's first manifest.
pub fn check_first(manifest: &Manifest) -> Result<(), BrokenChain> {
    check_version(ManifestVersion(1), manifest)?;
    if manifest.epoch == Epoch(0) {
        return Err(BrokenChain::Epoch { previous: Epoch(0), found: Epoch(0) });
    }
    if manifest.previous != ContentHash::default() {
        return Err(BrokenChain::Previous);
    }
    check_segments(&BTreeSet::new(), manifest)
}

/// Checks each link against its predecessor. `links` must be ordered oldest first.
pub fn check_all(links: &[Link]) -> Result<(), BrokenChain> {
    links.windows(2).try_for_each(|pair| check(&pair[0], &pair[1].manifest))
}

fn check_version(expected: ManifestVersion, next: &Manifest) -> Result<(), BrokenChain> {
    match next.version == expected {
        true => Ok(()),
        false => Err(BrokenChain::Version { expected, found: next.version }),
    }
}

fn check_owner(before: &Manifest, next: &Manifest) -> Result<(), BrokenChain> {
    if next.epoch < before.epoch {
        return Err(BrokenChain::Epoch { previous: before.epoch, found: next.epoch });
    }
    if next.epoch == before.epoch && next.writer != before.writer {
        return Err(BrokenChain::Writer { epoch: next.epoch, owner: before.writer.clone() });
    }
    Ok(())
}

fn check_segments(before: &BTreeSet<&SegmentId>, next: &Manifest) -> Result<(), BrokenChain> {
    let mut seen = BTreeSet::new();
    for (entry, position) in placed(next) {
        let fits = entry.range.to <= position && crate::layout::is_segment_id(&entry.id.0);
        let added_late = !before.contains(&entry.id)
            && epoch_of_segment(&entry.id).is_some_and(|epoch| epoch != next.epoch);
        if !fits || added_late || !seen.insert(&entry.id) {
            return Err(BrokenChain::Segment(entry.id.clone()));
        }
    }
    Ok(())
}

/// Returns each segment with the position of its list (served or rebuilding).
fn placed(manifest: &Manifest) -> impl Iterator<Item = (&SegmentEntry, Offset)> {
    let served = manifest.segments.iter().map(|entry| (entry, manifest.position()));
    let building = manifest
        .rebuild
        .iter()
        .flat_map(|rebuild| rebuild.segments.iter().map(|entry| (entry, rebuild.position())));
    served.chain(building)
}

/// Returns a shard's first manifest, which is empty and at position zero.
pub fn first(
    shard: ShardId,
    generation: Generation,
    epoch: Epoch,
    writer: &str,
    now_ms: i64,
) -> Manifest {
    Manifest {
        shard,
        generation,
        version: ManifestVersion(1),
        epoch,
        writer: writer.to_owned(),
        previous: ContentHash::default(),
        log_id: String::new(),
        applied: OffsetRange::default(),
        segments: Vec::new(),
        committed_at_ms: 0,
        created_at_ms: now_ms,
        rebuilt: RebuildNumber(0),
        complete_at_ms: 0,
        leader_epoch: None,
        resumptions: 0,
        rebuild: None,
    }
}

/// Returns the manifest with which `writer` takes over in `epoch`. It has the same content and an
/// empty applied range.
pub fn fence(previous: &Link, epoch: Epoch, writer: &str, now_ms: i64) -> Manifest {
    let still = |rebuild: Rebuild| Rebuild {
        applied: OffsetRange::empty_at(rebuild.position()),
        ..rebuild
    };
    Manifest {
        version: ManifestVersion(previous.version().0.saturating_add(1)),
        epoch,
        writer: writer.to_owned(),
        previous: previous.hash,
        applied: OffsetRange::empty_at(previous.manifest.position()),
        created_at_ms: now_ms,
        complete_at_ms: complete_at_ms(&previous.manifest),
        rebuild: previous.manifest.rebuild.clone().map(still),
        ..previous.manifest.clone()
    }
}

/// Returns [`Manifest::complete_at_ms`]. Older manifests lack this field and use their creation
/// time, when the stream still held the changes that they applied.
fn complete_at_ms(manifest: &Manifest) -> i64 {
    match manifest.complete_at_ms {
        0 if !manifest.log_id.is_empty() => manifest.created_at_ms,
        known => known,
    }
}

/// The next step for a writer whose attempt to create a manifest was not confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The manifest exists, and this writer created it.
    Ours,
    /// Another writer owns the shard.
    Fenced,
    /// The version is taken, but this writer is not fenced. Re-read the head and continue from
    /// there.
    Moved,
    /// The manifest does not exist, so retry. All attempts write the same bytes, so it does not
    /// matter which one arrives first, or whether one arrives late or twice.
    Again,
}

/// Decides what to do after a create that failed because the name exists, or whose outcome is
/// unknown. `found` is the result of reading the name back.
///
/// | read back                          | verdict |
/// |------------------------------------|---------|
/// | nothing                            | `Again` |
/// | the same bytes                     | `Ours`  |
/// | a higher epoch                     | `Fenced` |
/// | our epoch, another writer          | `Fenced` (I4 was violated, so stop writing) |
/// | our epoch and writer, other bytes  | `Moved` (one of our earlier attempts arrived late) |
/// | a lower epoch                      | `Moved` (the previous owner published first) |
///
/// No read-back is needed after a confirmed success or a permanent failure, such as a full disk.
pub fn judge(ours: &Link, found: Option<&Link>) -> Verdict {
    let Some(found) = found else { return Verdict::Again };
    if found.hash == ours.hash {
        return Verdict::Ours;
    }
    rank(&ours.manifest, &found.manifest)
}

/// Determines who owns the shard when `found` occupies the version that `ours` wanted.
fn rank(ours: &Manifest, found: &Manifest) -> Verdict {
    match found.epoch.cmp(&ours.epoch) {
        std::cmp::Ordering::Greater => Verdict::Fenced,
        std::cmp::Ordering::Less => Verdict::Moved,
        std::cmp::Ordering::Equal if found.writer == ours.writer => Verdict::Moved,
        std::cmp::Ordering::Equal => Verdict::Fenced,
    }
}

#[cfg(test)]
mod tests;
