//! Decides whether a shard is rebuilt from the start of the stream, resumes at another position, or
//! continues reading. This module does no I/O.
//!
//! | condition, checked in this order                     | action   |
//! |------------------------------------------------------|----------|
//! | an operator requested a rebuild that has not started | rebuild once all lost records are re-emitted |
//! | deletions after the read position have expired       | rebuild, on the same condition |
//! | the stream lost records during a rebuild             | rebuild once the stream is complete again |
//! | the stream was truncated before the read position    | resume at the truncation point |
//! | the stream was trimmed past the read position        | resume at its first record |
//! | the position is past the end, for an unknown reason  | rebuild once the stream is complete again |
//! | the stream was recreated                             | rebuild once the stream is complete again |
//! | the current rebuild has reached its target           | activate it |
//! | otherwise                                            | continue reading |
//!
//! - Expired deletions: the rebuild starts automatically, because the stream still has all live
//!   data unless it lost records earlier. A rebuild in progress is discarded, because it has also
//!   missed deletions.
//! - Lost records: ingest re-emits them, and those that the shard has already applied remain valid,
//!   so no rebuild is needed.
//! - A position past the end: this only affects manifests written before leader epochs were
//!   recorded.
//! - A stream that lost records or was recreated may be missing documents, and a rebuild would drop
//!   them from the index. The shard therefore stalls until ingest has re-emitted everything
//!   (`stream_completeness.rs`), or an operator requests a rebuild from the available data. An
//!   empty shard has nothing to lose, and rebuilds immediately.
//! - An operator's request: a stalled shard has already reported what is missing, so a later
//!   request starts immediately. Any other shard continues reading until all lost records are
//!   re-emitted, and reports what it is waiting for.
//!
//! During a rebuild, changes are only applied to the rebuild, and the served index is not updated.
//! Applying them to both would make documents whose deletions were missed look up to date.

use crate::{fold::Folded, stream_completeness::Needed};
use ax_changes::LogError;
use ax_model::{Manifest, Offset, RebuildNumber, SegmentEntry};

/// The action to take before reading from the stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Start a rebuild, discarding any rebuild in progress.
    Begin {
        /// The rebuild number.
        number: RebuildNumber,
        /// A human-readable reason.
        reason: String,
    },
    /// Start serving the rebuilt segments.
    Activate,
    /// Resume reading at another position.
    Resume {
        /// The first position to read.
        at: Offset,
    },
    /// Stall until the stream contains everything that the shard serves, and then start a rebuild.
    BeginRefilled {
        /// The rebuild number.
        number: RebuildNumber,
        /// The ID of the stream.
        log_id: String,
        /// The data that may be missing from the stream.
        needed: Needed,
    },
    /// Continue reading until all lost records are re-emitted, and then start the requested
    /// rebuild.
    BeginRequested {
        /// The rebuild number.
        number: RebuildNumber,
    },
    /// Continue reading at the manifest's position.
    Read,
}

/// Decides the next action for a shard at `manifest`.
///
/// - `wanted` is the number of the last requested rebuild, or zero if there is none.
/// - `before_loss` is the value of `wanted` when the shard first reported that the stream is
///   incomplete, or `None` if it has not.
/// - `resumed` is the result of opening a reader.
pub fn decide(
    manifest: &Manifest,
    wanted: RebuildNumber,
    before_loss: Option<RebuildNumber>,
    resumed: Result<(), &LogError>,
) -> Decision {
    let by_itself = without_request(manifest, resumed);
    if wanted <= manifest.last_rebuild() {
        return by_itself;
    }
    match by_itself {
        Decision::Activate | Decision::Resume { .. } | Decision::Read
            if !manifest.segments.is_empty() =>
        {
            Decision::BeginRequested { number: wanted }
        }
        // The request predates the report of the loss, so the operator has not accepted that loss.
        Decision::BeginRefilled { .. } if before_loss.is_none_or(|before| wanted <= before) => {
            by_itself
        }
        _ => Decision::Begin { number: wanted, reason: REQUESTED.into() },
    }
}

/// The reason recorded for a rebuild that an operator requested.
pub const REQUESTED: &str = "an operator asked for it";

fn without_request(manifest: &Manifest, resumed: Result<(), &LogError>) -> Decision {
    let rebuild = manifest.rebuild.as_ref();
    // A rebuild also reads newer records past its target, so a loss there still invalidates it.
    let is_complete = rebuild.is_some_and(|rebuild| rebuild.is_complete());
    let go_on = if is_complete { Decision::Activate } else { Decision::Read };
    let Err(error) = resumed else { return go_on };
    let needed = match error {
        LogError::Truncated { end, .. } if rebuild.is_none() => {
            return Decision::Resume { at: *end };
        }
        LogError::OutOfRange { position, start, .. } if position < start && rebuild.is_none() => {
            return Decision::Resume { at: *start };
        }
        LogError::Forgotten { .. } => Needed::LostRecords,
        LogError::Recreated { .. } => Needed::Everything,
        error if error.is_loss() => Needed::Everything,
        _ => return go_on,
    };
    let number = RebuildNumber(manifest.last_rebuild().0.saturating_add(1));
    if manifest.segments.is_empty() {
        return Decision::Begin { number, reason: format!("{}: {error}", error.code()) };
    }
    let log_id = match error {
        LogError::Recreated { found, .. } => found,
        _ => rebuild.map_or(&manifest.log_id, |rebuild| &rebuild.log_id),
    };
    Decision::BeginRefilled { number, log_id: log_id.clone(), needed }
}

/// The state of the stream when a reader was opened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Opened {
    /// The ID of the stream.
    pub log_id: String,
    /// The time when the reader was opened, in Unix milliseconds.
    pub at_ms: i64,
    /// A leader epoch in which the stream contained the last record read.
    pub leader_epoch: Option<u32>,
}

/// Adds a batch and its segments to the current rebuild, or to the served index if there is none.
pub fn add(
    next: &mut Manifest,
    opened: &Opened,
    folded: &Folded,
    built: impl Iterator<Item = SegmentEntry>,
) {
    // The stream still had every later deletion when the last record was appended. The same holds
    // for the time when a shard first started reading.
    let appended_at_ms = folded.appended_at_ms.min(next.created_at_ms);
    if let Some(rebuild) = &mut next.rebuild {
        rebuild.applied = folded.range;
        rebuild.committed_at_ms = rebuild.committed_at_ms.max(folded.committed_at_ms);
        rebuild.complete_at_ms = rebuild.complete_at_ms.max(appended_at_ms);
        rebuild.leader_epoch = opened.leader_epoch;
        append(&mut rebuild.segments, built);
        return;
    }
    let known_ms = if next.log_id.is_empty() { opened.at_ms } else { next.complete_at_ms };
    next.applied = folded.range;
    next.log_id.clone_from(&opened.log_id);
    next.committed_at_ms = next.committed_at_ms.max(folded.committed_at_ms);
    next.complete_at_ms = known_ms.max(appended_at_ms);
    next.leader_epoch = opened.leader_epoch;
    append(&mut next.segments, built);
}

/// Adds each segment after the others of its kind.
fn append(segments: &mut Vec<SegmentEntry>, built: impl Iterator<Item = SegmentEntry>) {
    segments.extend(built);
    segments.sort_by_key(|entry| !entry.is_history); // a stable sort
}

#[cfg(test)]
mod tests;
