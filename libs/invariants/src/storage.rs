//! Checks which objects the store must retain and which may be deleted: I5, I10 and I11.

use crate::{Violation, check, violation};
use ax_model::{Manifest, SegmentEntry};
use std::ops::RangeInclusive;

/// A manifest and the time when an observer saw it appear in the store.
#[derive(Debug, Clone, Copy)]
pub struct Arrival<'a> {
    /// The manifest.
    pub manifest: &'a Manifest,
    /// Arrival time by the observer's clock, in Unix milliseconds.
    pub at_ms: i64,
}

/// Checks that a manifest's segments were stored before it was published.
pub fn check_published(
    manifest: &Manifest,
    is_stored: impl Fn(&SegmentEntry) -> bool,
) -> Result<(), Violation> {
    match manifest.all_segments().find(|entry| !is_stored(entry)) {
        Some(entry) => Err(violation!(
            I5,
            "version {} refers to {}, which is not in the store",
            manifest.version,
            entry.id
        )),
        None => Ok(()),
    }
}

/// Checks that garbage collection has not deleted any segment of a manifest that readers may use.
pub fn check_kept(
    manifest: &Manifest,
    is_stored: impl Fn(&SegmentEntry) -> bool,
) -> Result<(), Violation> {
    match manifest.all_segments().find(|entry| !is_stored(entry)) {
        Some(entry) => Err(violation!(
            I10,
            "{} was deleted, but version {} still uses it",
            entry.id,
            manifest.version
        )),
        None => Ok(()),
    }
}

/// Checks that the manifests before `boundary` are deleted only after readers have had `keep_ms` to
/// switch to a newer one.
pub fn check_boundary(boundary: Arrival<'_>, now_ms: i64, keep_ms: i64) -> Result<(), Violation> {
    let (version, age_ms) = (boundary.manifest.version, now_ms - boundary.at_ms);
    check!(
        version.0 <= 1 || age_ms >= keep_ms,
        I10,
        "the manifest before version {version} was garbage collected only {age_ms} ms after it \
         was replaced"
    );
    Ok(())
}

/// Checks that a manifest can still be restored if `next` replaced it after `oldest_ms`.
pub fn check_retained(
    (manifest, next): (&Manifest, &Manifest),
    oldest_ms: i64,
    is_stored: impl Fn(&SegmentEntry) -> bool,
) -> Result<(), Violation> {
    match manifest.segments.iter().find(|entry| next.created_at_ms > oldest_ms && !is_stored(entry))
    {
        Some(entry) => Err(violation!(I11, "{} was deleted within the retention period", entry.id)),
        None => Ok(()),
    }
}

/// Checks that a shard was restored to its state at some point in `times`. `sources` are the
/// manifests with the restored content, each paired with its successor. A manifest takes effect at
/// its creation or its arrival, whichever is earlier.
pub fn check_restored<'a>(
    restored: &Manifest,
    mut sources: impl Iterator<Item = (Arrival<'a>, Option<Arrival<'a>>)>,
    times: &RangeInclusive<i64>,
) -> Result<(), Violation> {
    let was_newest = sources.any(|(it, next)| {
        it.at_ms.min(it.manifest.created_at_ms) <= *times.end()
            && next.is_none_or(|it| it.at_ms.max(it.manifest.created_at_ms) >= *times.start())
    });
    check!(was_newest, I11, "shard {} was not restored to its state at {times:?}", restored.shard);
    Ok(())
}
