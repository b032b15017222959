//! Garbage collection: deletes the manifests and segments that a shard no longer needs. [`plan`]
//! decides what to delete, without I/O, and [`Collector`] executes the plan.
//!
//! Every publish adds a manifest, and every merge makes segments obsolete. They cannot be deleted
//! immediately, because queries, snapshots and point-in-time restores may still use them. The
//! collector therefore maintains a **GC watermark** (`boundary` in the code): the oldest manifest
//! version that is still valid. It advances the watermark first and deletes afterwards, so readers
//! and writers can check the watermark to detect that a version was collected.
//!
//! # Example
//!
//! Take `keep_last = 2`, `keep_for` of 15 minutes, no archives, and this chain:
//!
//! | version | published  | segments                      |
//! |---------|------------|-------------------------------|
//! | 7       | 60 min ago | A, B                          |
//! | 8       | 40 min ago | C (the merge of A and B)      |
//! | 9       | 5 min ago  | C, D                          |
//! | 10      | 1 min ago  | C, D, E                       |
//!
//! Versions 9 and 10 are the newest two. Version 8 was superseded only 5 minutes ago, so a query
//! may still be using it. Version 7 was superseded 40 minutes ago and can be collected:
//!
//! 1. Advance the watermark to 8. Readers of version 7 now get a `Collected` error.
//! 2. Delete A and B, which no retained manifest references.
//! 3. Delete manifest 7. It goes last so that, after a crash in step 2, the next run can still see
//!    that A and B are obsolete and are not uploads waiting to be published.
//!
//! If a snapshot pinned A, only B would be deleted. Manifest 7 would remain, below the watermark,
//! until that snapshot was deleted (rule g).
//!
//! # Rules
//!
//! The plan retains:
//!
//! - a. the newest `keep_last` manifests, and at least one;
//! - b. each manifest for `keep_for` after it was superseded, for readers that still use it;
//! - c. each pinned manifest, and everything newer than the oldest retained manifest, because the
//!   watermark is a single number;
//! - d. each segment that is referenced by a retained manifest (served or rebuilding) or by an
//!   archive within the `retention` period, or is pinned by a snapshot;
//! - e. each orphan (a segment that no manifest references) younger than `orphan_grace`;
//! - f. each orphan that its writer could still publish: the epoch in its name is missing, or is at
//!   least the epoch of the newest manifest;
//! - g. one old manifest or archive for each segment that only a snapshot needs, so that a later
//!   run can identify the segment as obsolete.
//!
//! Rules a and b have an exception, which frees an import's provisional segments soon after they are
//! rewritten. An [import step](ax_model::Manifest::is_import_step), and every manifest before it,
//! is only retained for [`KEEP_IMPORT_STEPS`] after that step was superseded. A slower reader gets a
//! `Collected` error or misses a segment, and continues with the newest manifest.
//!
//! Nothing is deleted while a retained manifest is corrupt, because it could reference any segment.
//! For a dropped generation, only the objects that archives and snapshots need are retained.
//!
//! A segment that a merge replaced is deleted with the last manifest that references it, because
//! writers never add a segment back. Rule f covers a case that no grace period can: a writer may
//! pause indefinitely after an upload, and publish when it resumes. That only becomes impossible
//! once the chain contains a higher epoch.

mod run;

pub use run::{CollectReport, Collector};

use crate::{ArchiveId, layout::epoch_of_segment, shard::CLOSED};
use ax_model::{Epoch, ManifestVersion, SegmentId};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// How long to retain a superseded step of an import, unless `keep_for` is shorter.
pub const KEEP_IMPORT_STEPS: Duration = Duration::from_secs(20);

/// The retention settings for garbage collection.
#[derive(Debug, Clone, Copy)]
pub struct CollectPolicy {
    /// Number of newest manifests to retain. At least one is always retained.
    pub keep_last: usize,
    /// How long to retain a superseded manifest. Must be longer than any query.
    pub keep_for: Duration,
    /// How long to retain an uploaded segment that no manifest references.
    pub orphan_grace: Duration,
    /// How long a superseded manifest remains restorable. Zero disables archiving.
    pub retention: Duration,
}

impl Default for CollectPolicy {
    fn default() -> Self {
        Self {
            keep_last: 10,
            keep_for: Duration::from_secs(15 * 60),
            orphan_grace: Duration::from_secs(24 * 3600),
            retention: Duration::ZERO,
        }
    }
}

/// Objects that are retained regardless of age.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pins {
    /// Manifest versions pinned by readers.
    pub versions: BTreeSet<ManifestVersion>,
    /// Segments pinned by snapshots.
    pub segments: BTreeSet<SegmentId>,
}

/// The collector's summary of one manifest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeenLink {
    /// The writer's epoch.
    pub epoch: Epoch,
    /// The referenced segments, both served and rebuilding.
    pub segments: Vec<SegmentId>,
    /// The time when the manifest was stored, in Unix milliseconds.
    pub stored_at_ms: i64,
    /// Whether the manifest is unreadable, in which case its epoch and segments are unknown.
    pub is_corrupt: bool,
    /// Whether the manifest is an intermediate step of an import.
    pub is_import_step: bool,
}

/// The collector's view of a shard.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct View {
    /// The current GC watermark: the oldest retained version.
    pub boundary: ManifestVersion,
    /// Every manifest in the store, including those below the watermark.
    pub links: BTreeMap<ManifestVersion, SeenLink>,
    /// Every segment in the store, with its upload time in Unix milliseconds. Must be listed before
    /// the manifests.
    pub segments: BTreeMap<SegmentId, i64>,
    /// Every archive, with the segments that it references. Must be listed after the manifests.
    pub archives: BTreeMap<ArchiveId, BTreeSet<SegmentId>>,
    /// Whether the shard's generation was dropped.
    pub is_dropped: bool,
}

/// The steps of a collection, in order. Each step is durable before the next one starts. A plan can
/// be interrupted at any point, and the next run finishes the work.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CollectPlan {
    /// The new GC watermark, which is written first.
    pub boundary: Option<ManifestVersion>,
    /// The segments to delete next.
    pub segments: Vec<SegmentId>,
    /// The manifests to delete. They go last, because they identify the obsolete segments.
    pub links: Vec<ManifestVersion>,
    /// The archives to delete, which go last for the same reason.
    pub archives: Vec<ArchiveId>,
}

/// Decides what to delete. `now_ms` is in Unix milliseconds. The clock skew relative to the store
/// must be much smaller than the policy's periods.
pub fn plan(view: &View, pins: &Pins, policy: &CollectPolicy, now_ms: i64) -> CollectPlan {
    let head = view.links.last_key_value();
    let boundary = match head {
        _ if view.is_dropped => CLOSED,
        None => return CollectPlan::default(), // no manifest yet, but uploads may be published soon
        // The chain is damaged. Delete nothing until an operator has investigated.
        Some((newest, _)) if *newest < view.boundary => return CollectPlan::default(),
        Some(_) => oldest_kept(view, pins, policy, now_ms).max(view.boundary),
    };
    let (expired, retained): (Vec<_>, Vec<_>) =
        view.archives.iter().partition(|(id, _)| age(id.until_ms, now_ms) >= policy.retention);
    let (old, kept) = (view.links.range(..boundary), view.links.range(boundary..));
    let moved = (boundary > view.boundary).then_some(boundary);
    if kept.clone().any(|(_, link)| link.is_corrupt) {
        return CollectPlan { boundary: moved, ..CollectPlan::default() };
    }
    let needed: BTreeSet<_> = kept
        .flat_map(|(_, link)| &link.segments)
        .chain(retained.iter().flat_map(|it| it.1))
        .collect();
    let dead: BTreeSet<_> = old
        .clone()
        .flat_map(|(_, link)| &link.segments)
        .chain(expired.iter().flat_map(|it| it.1))
        .collect();
    let may_go = |id: &SegmentId, stored_at_ms: i64| {
        let is_orphan = || {
            age(stored_at_ms, now_ms) >= policy.orphan_grace
                && epoch_of_segment(id)
                    .zip(head)
                    .is_some_and(|(epoch, (_, head))| epoch < head.epoch)
        };
        !needed.contains(id)
            && !pins.segments.contains(id)
            && (view.is_dropped || dead.contains(id) || is_orphan())
    };
    // Rule g: retain the first old manifest or archive that references each of these segments.
    let mut only_pinned = pins.segments.iter().filter(|id| !needed.contains(id)).collect();
    CollectPlan {
        boundary: moved,
        segments: view
            .segments
            .iter()
            .filter(|(id, at)| may_go(id, **at))
            .map(|s| s.0.clone())
            .collect(),
        links: old
            .filter(|(_, link)| !take_any(&mut only_pinned, &link.segments))
            .map(|it| *it.0)
            .collect(),
        archives: expired
            .iter()
            .filter(|it| !take_any(&mut only_pinned, it.1))
            .map(|it| *it.0)
            .collect(),
    }
}

/// Removes `named` from `left`, and returns whether anything was removed.
fn take_any<'a>(
    left: &mut BTreeSet<&SegmentId>,
    named: impl IntoIterator<Item = &'a SegmentId>,
) -> bool {
    named.into_iter().filter(|id| left.remove(*id)).count() > 0
}

/// Returns the oldest version that rule a, b or c retains.
fn oldest_kept(view: &View, pins: &Pins, policy: &CollectPolicy, now_ms: i64) -> ManifestVersion {
    let live: Vec<_> = view.links.range(view.boundary..).collect();
    let by_count = live.len().saturating_sub(policy.keep_last.max(1));
    let is_recent = |pair: &[(&ManifestVersion, &SeenLink)]| {
        age(pair[1].1.stored_at_ms, now_ms) < policy.keep_for
    };
    let by_age = live.windows(2).position(is_recent).unwrap_or(live.len() - 1);
    let is_old_step = |pair: &[(&ManifestVersion, &SeenLink)]| {
        pair[0].1.is_import_step
            && age(pair[1].1.stored_at_ms, now_ms) >= policy.keep_for.min(KEEP_IMPORT_STEPS)
    };
    let by_import = live.windows(2).rposition(is_old_step).map_or(0, |step| step + 1);
    let by_pin = live.iter().position(|(version, _)| pins.versions.contains(version));
    let oldest = by_count.min(by_age).max(by_import).min(by_pin.unwrap_or(usize::MAX));
    *live[oldest].0
}

fn age(at_ms: i64, now_ms: i64) -> Duration {
    Duration::from_millis(u64::try_from(now_ms.saturating_sub(at_ms)).unwrap_or(0))
}

#[cfg(test)]
mod tests;
