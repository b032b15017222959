//! Deletes the links and segments of a shard that nobody needs any more. [`plan`] decides, without IO; [`Collector`]
//! carries it out.
//!
//! The plan keeps, by the first rule that applies:
//!
//! - a. the newest `keep_last` links, at least one;
//! - b. each link until `keep_for` after the next one replaced it, for readers that still use it;
//! - c. each pinned link, and everything newer than the oldest link kept: the boundary is one number;
//! - d. each segment that a kept link names, served or being rebuilt, that an archive within the `retention` names, or
//!   that a snapshot pins;
//! - e. each segment that no link there ever named, while it is younger than `orphan_grace`;
//! - f. each such segment while its writer may still name it: the epoch in its name is that of the newest link, a
//!   greater one, or missing;
//! - g. one old link or archive for each segment that only a snapshot needs: it tells later that the segment is dead.
//!
//! While a corrupt link is among those that it keeps, it deletes nothing, because that link may name any segment.
//!
//! Of a dropped generation it keeps only what archives and snapshots need.
//!
//! So a segment that a merge replaced goes with the last link that named it: no writer names a
//! segment again. Rule f covers what no grace period can: a writer may stop after its upload for longer than any
//! period, and publish when it wakes. It cannot once a greater epoch is in the chain.

mod run;

pub use run::{CollectReport, Collector};

use crate::{ArchiveId, layout::epoch_of_segment, shard::CLOSED};
use ax_model::{Epoch, ManifestVersion, SegmentId};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// How much of the past is kept.
#[derive(Debug, Clone, Copy)]
pub struct CollectPolicy {
    /// The newest links kept, at least one.
    pub keep_last: usize,
    /// How long a link is kept after the next one replaced it: longer than any query runs.
    pub keep_for: Duration,
    /// How long an upload that nothing names is kept.
    pub orphan_grace: Duration,
    /// How long a link can be restored after the next one replaced it. With zero, none is archived.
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

/// What is kept whatever its age.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pins {
    /// Links that readers hold.
    pub versions: BTreeSet<ManifestVersion>,
    /// Segments that snapshots hold.
    pub segments: BTreeSet<SegmentId>,
}

/// One link as the collector sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeenLink {
    /// Its epoch.
    pub epoch: Epoch,
    /// The segments that it names: those that it serves, and those of its rebuild.
    pub segments: Vec<SegmentId>,
    /// When the store got it, in milliseconds since 1970.
    pub stored_at_ms: i64,
    /// It cannot be read, so its epoch and its segments are unknown.
    pub is_corrupt: bool,
}

/// A shard as the collector sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct View {
    /// The oldest version kept so far.
    pub boundary: ManifestVersion,
    /// Every link whose object is there, before the boundary too.
    pub links: BTreeMap<ManifestVersion, SeenLink>,
    /// Every segment whose object is there, with the time when the store got it, in milliseconds
    /// since 1970. Listed before the links were.
    pub segments: BTreeMap<SegmentId, i64>,
    /// Every archive, with the segments that it names. Listed after the links were.
    pub archives: BTreeMap<ArchiveId, BTreeSet<SegmentId>>,
    /// Its generation was dropped.
    pub is_dropped: bool,
}

/// What to do, in this order. Each step is durable before the next begins. A plan may be interrupted anywhere: the next
/// one goes on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CollectPlan {
    /// First, make this the oldest version kept.
    pub boundary: Option<ManifestVersion>,
    /// Then delete these segments.
    pub segments: Vec<SegmentId>,
    /// Last, delete the links that named them: as long as these exist, they tell which segments are dead.
    pub links: Vec<ManifestVersion>,
    /// And the archives that did.
    pub archives: Vec<ArchiveId>,
}

/// Decides what is deleted. `now_ms` is in milliseconds since 1970, by a clock that differs from the store's by much
/// less than the policy's periods.
pub fn plan(view: &View, pins: &Pins, policy: &CollectPolicy, now_ms: i64) -> CollectPlan {
    let head = view.links.last_key_value();
    let boundary = match head {
        _ if view.is_dropped => CLOSED,
        None => return CollectPlan::default(), // nothing was published yet: the uploads may be soon
        // The chain is damaged: a person must look first.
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
                && epoch_of_segment(id).zip(head).is_some_and(|(epoch, (_, head))| {
                    epoch < head.epoch || ax_planted::bug("upload-collected")
                })
        };
        (!needed.contains(id) || dead.contains(id) && ax_planted::bug("live-collected"))
            && (!pins.segments.contains(id) || ax_planted::bug("pins-ignored"))
            && (view.is_dropped || dead.contains(id) || is_orphan())
    };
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

/// Takes `named` out of `left`; true when there was one of them.
fn take_any<'a>(
    left: &mut BTreeSet<&SegmentId>,
    named: impl IntoIterator<Item = &'a SegmentId>,
) -> bool {
    named.into_iter().filter(|id| left.remove(*id)).count() > 0
}

/// The oldest link that one of the rules a, b and c keeps.
fn oldest_kept(view: &View, pins: &Pins, policy: &CollectPolicy, now_ms: i64) -> ManifestVersion {
    let live: Vec<_> = view.links.range(view.boundary..).collect();
    let by_count = live.len().saturating_sub(policy.keep_last.max(1));
    let is_recent = |pair: &[(&ManifestVersion, &SeenLink)]| {
        age(pair[1].1.stored_at_ms, now_ms) < policy.keep_for && !ax_planted::bug("readers-ignored")
    };
    let by_age = live.windows(2).position(is_recent).unwrap_or(live.len() - 1);
    let by_pin = live.iter().position(|(version, _)| pins.versions.contains(version));
    let oldest = by_count.min(by_age).min(by_pin.unwrap_or(usize::MAX));
    *live[oldest].0
}

fn age(at_ms: i64, now_ms: i64) -> Duration {
    Duration::from_millis(u64::try_from(now_ms.saturating_sub(at_ms)).unwrap_or(0))
}

#[cfg(test)]
mod tests;
