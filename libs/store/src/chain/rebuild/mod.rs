//! The rules for rebuilding a shard while it still serves its old segments (rule f of [`super`]).
//!
//! ```text
//!   serving ──begin──▶ serving, rebuilding ──advance──▶ … ──activate──▶ serving the rebuild
//!                              │      ▲
//!                              └─begin┘  with a higher number: discards the partial rebuild
//! ```
//!
//! | step     | `rebuilt`      | `rebuild`                                     | `applied`, `segments` |
//! |----------|----------------|-----------------------------------------------|-----------------------|
//! | begin    | unchanged      | a higher number, nothing applied, no segments | nothing applied       |
//! | advance  | unchanged      | same number, stream and target; contiguous    | nothing applied       |
//! | activate | rebuild number | removed; must have reached its target         | from the rebuild      |
//!
//! Positions are therefore contiguous per (stream, rebuild number), and a single manifest switches
//! the served data atomically. A rebuild only ends when it is activated or a later one begins, so a
//! writer that is unaware of it cannot drop it.

use super::{BrokenChain, Link, resumption};
use ax_model::{Manifest, Offset, OffsetRange, Rebuild, RebuildNumber};

/// The parameters of a new rebuild.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RebuildStart {
    /// The rebuild number, which must be higher than all of the shard's earlier ones.
    pub number: RebuildNumber,
    /// The ID of the stream to read.
    pub log_id: String,
    /// The first position in the stream.
    pub from: Offset,
    /// The current end of the stream.
    pub target: Offset,
    /// A human-readable reason: a stable error code and a message.
    pub reason: String,
}

impl Link {
    /// Returns the manifest that begins a rebuild, discarding any rebuild in progress.
    pub fn begin_rebuild(&self, start: RebuildStart, now_ms: i64) -> Manifest {
        let rebuild = Rebuild {
            number: start.number,
            log_id: start.log_id,
            applied: OffsetRange::empty_at(start.from),
            target: start.target,
            segments: Vec::new(),
            committed_at_ms: 0,
            complete_at_ms: now_ms,
            leader_epoch: None,
            began_at_ms: now_ms,
            reason: start.reason,
        };
        Manifest { rebuild: Some(rebuild), ..self.next(now_ms) }
    }

    /// Returns the manifest that activates the rebuild, or `None` if no rebuild has reached its
    /// target.
    pub fn activate_rebuild(&self, now_ms: i64) -> Option<Manifest> {
        let rebuild = self.manifest.rebuild.clone().filter(Rebuild::is_complete)?;
        Some(Manifest {
            rebuilt: rebuild.number,
            log_id: rebuild.log_id,
            applied: OffsetRange::empty_at(rebuild.applied.to),
            segments: rebuild.segments,
            committed_at_ms: rebuild.committed_at_ms,
            complete_at_ms: rebuild.complete_at_ms,
            leader_epoch: rebuild.leader_epoch,
            rebuild: None,
            ..self.next(now_ms)
        })
    }
}

/// Checks the positions, stream and rebuild state of `next` against `before`.
pub(super) fn check(before: &Manifest, next: &Manifest) -> Result<(), BrokenChain> {
    if next.resumptions != before.resumptions {
        return resumption::check(before, next);
    }
    if next.rebuilt != before.rebuilt {
        return check_activation(before, next);
    }
    check_served(before, next)?;
    match (&before.rebuild, &next.rebuild) {
        (None, None) => Ok(()),
        (Some(_), None) => broken("the rebuild in progress was dropped"),
        (Some(was), Some(is)) if is.number == was.number => check_advance(was, is, next),
        (_, Some(begun)) => check_begin(before, begun, next),
    }
}

/// Checks rule d.
fn check_served(before: &Manifest, next: &Manifest) -> Result<(), BrokenChain> {
    if !before.applied.is_followed_by(&next.applied) {
        return Err(BrokenChain::Applied { previous: before.applied, found: next.applied });
    }
    if !before.log_id.is_empty() && before.log_id != next.log_id {
        return Err(BrokenChain::Log);
    }
    Ok(())
}

fn check_begin(before: &Manifest, begun: &Rebuild, next: &Manifest) -> Result<(), BrokenChain> {
    if begun.number <= before.last_rebuild() {
        return broken("the rebuild number did not increase");
    }
    if !begun.applied.is_empty() || !begun.segments.is_empty() {
        return broken("the new rebuild is not empty");
    }
    check_still(next)
}

fn check_advance(was: &Rebuild, is: &Rebuild, next: &Manifest) -> Result<(), BrokenChain> {
    if !was.applied.is_followed_by(&is.applied) {
        return Err(BrokenChain::Applied { previous: was.applied, found: is.applied });
    }
    if was.log_id != is.log_id {
        return Err(BrokenChain::Log);
    }
    if was.target != is.target {
        return broken("the target position changed");
    }
    check_still(next)
}

/// Checks that the served data, which has missed deletions, does not advance during a rebuild.
fn check_still(next: &Manifest) -> Result<(), BrokenChain> {
    match next.applied.is_empty() {
        true => Ok(()),
        false => broken("the served position advanced during the rebuild"),
    }
}

fn check_activation(before: &Manifest, next: &Manifest) -> Result<(), BrokenChain> {
    let Some(built) = before.rebuild.as_ref().filter(|built| built.number == next.rebuilt) else {
        return broken("the activated rebuild is not in progress");
    };
    if !built.is_complete() || next.rebuild.is_some() || next.segments != built.segments {
        return broken("the activation does not match a completed rebuild");
    }
    if next.applied != OffsetRange::empty_at(built.position()) {
        return Err(BrokenChain::Applied { previous: built.applied, found: next.applied });
    }
    if next.log_id != built.log_id {
        return Err(BrokenChain::Log);
    }
    Ok(())
}

fn broken(why: &'static str) -> Result<(), BrokenChain> {
    Err(BrokenChain::Rebuild(why))
}

#[cfg(test)]
mod tests;
