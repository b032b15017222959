//! Decides whether a shard is built anew from the start of the stream, resumes at another position, or reads on. Pure.
//!
//! | asked, in this order                                    | then     |
//! |---------------------------------------------------------|----------|
//! | an operator wants a rebuild that was not begun yet      | begin it once the stream has all that it ever lost |
//! | deletions after the position to read from are forgotten | begin, with the same condition |
//! | a rebuild is under way, and the stream lost records     | begin once it holds everything again |
//! | the stream lost its end before that position            | resume there |
//! | the stream lost its beginning up to beyond it           | resume at its first record |
//! | the position is beyond the end, and nobody knows why    | begin once it holds everything again |
//! | the stream was created again                            | begin once it holds everything again |
//! | the rebuild under way has reached its target            | activate it |
//! | anything else                                           | read on  |
//!
//! - Forgotten deletions: the rebuild begins by itself, since the stream still holds everything that counts, unless it
//!   lost records before. A rebuild under way is dropped, because it has missed deletions, too.
//! - Lost records: ingest emits them again, and what the shard applied of them stays right meanwhile. So there is
//!   nothing to build anew.
//! - A position beyond the end: this concerns only manifests written before leader epochs were kept.
//! - A stream that lost records, or was created again, may lack documents, and a rebuild from it would hide them. So
//!   the shard stands still until ingest has emitted everything again (`stream_completeness.rs`), or an operator
//!   requests a rebuild from what there is. A shard that serves nothing has nothing to lose, and begins at once.
//! - An operator's request: a shard that stands still has said what is missing, so a request after that begins at once.
//!   Any other shard reads on until the stream lacks nothing that it lost, and says for what it waits.
//!
//! While a rebuild runs, only the rebuild gets changes, and what is served stands still. Rejected: to apply changes to
//! both. That would show documents whose deletions were missed as if they were fresh.

use crate::{fold::Folded, stream_completeness::Needed};
use ax_changes::LogError;
use ax_model::{Manifest, Offset, RebuildNumber, SegmentEntry};

/// What to do before reading on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Begin a rebuild; one under way is dropped.
    Begin {
        /// Its number.
        number: RebuildNumber,
        /// Why, for people.
        reason: String,
    },
    /// Serve what was rebuilt.
    Activate,
    /// Read on at another position.
    Resume {
        /// The first position to read.
        at: Offset,
    },
    /// Begin a rebuild once the stream holds everything that the shard serves, and stand still until then.
    BeginRefilled {
        /// Its number.
        number: RebuildNumber,
        /// Identity of the stream.
        log_id: String,
        /// What may be missing in it.
        needed: Needed,
    },
    /// Begin the rebuild that an operator requested once the stream holds what it lost, and read on until then.
    BeginRequested {
        /// Its number.
        number: RebuildNumber,
    },
    /// Read on at the position that the manifest names.
    Read,
}

/// Decides for a shard at `manifest`. `wanted` is the number of the rebuild that an operator requested last, zero for
/// none. `before_loss` is what that was when the shard first said that the stream lacks something; `None` until then.
/// `resumed` is the outcome of opening a reader.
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
        // Whoever asked did not know yet what would be lost.
        Decision::BeginRefilled { .. } if before_loss.is_none_or(|before| wanted <= before) => {
            by_itself
        }
        _ => Decision::Begin { number: wanted, reason: REQUESTED.into() },
    }
}

/// The reason of a rebuild that an operator requested.
pub const REQUESTED: &str = "an operator asked for it";

fn without_request(manifest: &Manifest, resumed: Result<(), &LogError>) -> Decision {
    let rebuild = manifest.rebuild.as_ref();
    // Beyond its target a rebuild reads what came meanwhile, so that a loss ends it there, too.
    let is_complete = rebuild.is_some_and(|rebuild| rebuild.is_complete());
    let go_on = if is_complete { Decision::Activate } else { Decision::Read };
    let Err(error) = resumed else { return go_on };
    if is_complete && ax_planted::bug("loss-past-target") {
        return go_on;
    }
    let needed = match error {
        LogError::Truncated { end, .. } if rebuild.is_none() => {
            return Decision::Resume { at: *end };
        }
        LogError::OutOfRange { position, start, .. } if position < start && rebuild.is_none() => {
            return Decision::Resume { at: *start };
        }
        LogError::Forgotten { .. } => Needed::WhatWasLost,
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

/// The stream as a reader of it was opened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Opened {
    /// Its identity.
    pub log_id: String,
    /// When, in milliseconds since 1970.
    pub at_ms: i64,
    /// A leader epoch as of which it had reached what was read of it last.
    pub leader_epoch: Option<u32>,
}

/// Adds a batch and its segments to the rebuild under way; without one, to what is served.
pub fn add(
    next: &mut Manifest,
    opened: &Opened,
    folded: &Folded,
    built: impl Iterator<Item = SegmentEntry>,
) {
    // When the last record was appended, the stream held every later deletion. So it did when a first reading began.
    let appended_at_ms = folded.appended_at_ms.min(next.created_at_ms);
    if let Some(rebuild) = &mut next.rebuild {
        rebuild.applied = folded.range;
        rebuild.committed_at_ms = rebuild.committed_at_ms.max(folded.committed_at_ms);
        rebuild.complete_at_ms = rebuild.complete_at_ms.max(appended_at_ms);
        rebuild.leader_epoch = opened.leader_epoch;
        rebuild.segments.extend(built);
        return;
    }
    let known_ms = if next.log_id.is_empty() { opened.at_ms } else { next.complete_at_ms };
    next.applied = folded.range;
    next.log_id.clone_from(&opened.log_id);
    next.committed_at_ms = next.committed_at_ms.max(folded.committed_at_ms);
    next.complete_at_ms = known_ms.max(appended_at_ms);
    next.leader_epoch = opened.leader_epoch;
    next.segments.extend(built);
}

#[cfg(test)]
mod tests;
