//! Checks the sequence of a shard's manifests: I2, I3 and I4.

use crate::{Violation, check};
use ax_model::Manifest;

/// Checks a manifest against an earlier one of the same shard. Positions are compared only for
/// consecutive versions.
pub fn check_order(before: &Manifest, later: &Manifest) -> Result<(), Violation> {
    let Manifest { version, shard, generation, epoch, writer, applied, .. } = later;
    let name = format_args!("version {version} of shard {shard} in generation {generation}");
    check!(
        *epoch > before.epoch || (epoch, writer) == (&before.epoch, &before.writer),
        I4,
        "{writer} wrote {name} in epoch {epoch}, after {} in epoch {}",
        before.writer,
        before.epoch
    );
    if version.0.checked_sub(1) != Some(before.version.0) {
        return Ok(());
    }
    if later.rebuilt != before.rebuilt {
        let is_done = before.rebuild.as_ref().is_some_and(|it| it.applied.to >= it.target);
        check!(is_done, I2, "{name} serves a rebuild that has not caught up");
        return Ok(());
    }
    let follows = before.applied.to == applied.from || later.resumptions > before.resumptions;
    check!(follows, I3, "{name} applies {applied} after {}", before.applied);
    if let (Some(was), Some(is)) = (&before.rebuild, &later.rebuild) {
        let follows = was.number != is.number || was.applied.to == is.applied.from;
        check!(follows, I3, "the rebuild in {name} has a gap");
    }
    Ok(())
}
