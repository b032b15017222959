//! What the object store has to hold, and what may go from it: I5, I10 and I11.

use crate::{Violation, check, violation};
use ax_model::{Manifest, SegmentEntry};
use std::ops::RangeInclusive;

/// A manifest as somebody saw it arrive in the store.
#[derive(Debug, Clone, Copy)]
pub struct Arrival<'a> {
    /// The manifest.
    pub manifest: &'a Manifest,
    /// When, in milliseconds since 1970, by the observer's clock.
    pub at_ms: i64,
}

/// Checks a manifest as it is published: its segments were stored first.
pub fn check_published(
    manifest: &Manifest,
    is_stored: impl Fn(&SegmentEntry) -> bool,
) -> Result<(), Violation> {
    match manifest.all_segments().find(|entry| !is_stored(entry)) {
        Some(entry) => Err(violation!(
            I5,
            "version {} names {}, which is not stored",
            manifest.version,
            entry.id
        )),
        None => Ok(()),
    }
}

/// Checks a manifest that readers may use: the collector has left its segments.
pub fn check_kept(
    manifest: &Manifest,
    is_stored: impl Fn(&SegmentEntry) -> bool,
) -> Result<(), Violation> {
    match manifest.all_segments().find(|entry| !is_stored(entry)) {
        Some(entry) => Err(violation!(
            I10,
            "{} is deleted, and in use by version {}",
            entry.id,
            manifest.version
        )),
        None => Ok(()),
    }
}

/// Checks that the manifests before `boundary` go no sooner than readers have had `keep_ms` to move on.
pub fn check_boundary(boundary: Arrival<'_>, now_ms: i64, keep_ms: i64) -> Result<(), Violation> {
    let (version, age_ms) = (boundary.manifest.version, now_ms - boundary.at_ms);
    check!(
        version.0 <= 1 || age_ms >= keep_ms,
        I10,
        "the manifest before version {version} is collected {age_ms} ms after it was replaced"
    );
    Ok(())
}

/// Checks that a manifest which `next` replaced can be restored, if that was after `oldest_ms`.
pub fn check_retained(
    (manifest, next): (&Manifest, &Manifest),
    oldest_ms: i64,
    is_stored: impl Fn(&SegmentEntry) -> bool,
) -> Result<(), Violation> {
    match manifest.segments.iter().find(|entry| next.created_at_ms > oldest_ms && !is_stored(entry))
    {
        Some(entry) => Err(violation!(I11, "{} is deleted within the retention", entry.id)),
        None => Ok(()),
    }
}

/// Checks that a shard is restored as it was at one of `times`. `sources` are the manifests with its content, each with the
/// one that replaced it. A manifest counts from when its writer made it, or at the latest from its arrival.
pub fn check_restored<'a>(
    restored: &Manifest,
    mut sources: impl Iterator<Item = (Arrival<'a>, Option<Arrival<'a>>)>,
    times: &RangeInclusive<i64>,
) -> Result<(), Violation> {
    let was_newest = sources.any(|(it, next)| {
        it.at_ms.min(it.manifest.created_at_ms) <= *times.end()
            && next.is_none_or(|it| it.at_ms.max(it.manifest.created_at_ms) >= *times.start())
    });
    check!(was_newest, I11, "shard {} is not restored as of {times:?}", restored.shard);
    Ok(())
}
