//! Who leads, and whether shards are worked on: I12 and I14.

use crate::{Violation, check};
use ax_model::Offset;
use std::fmt::Display;

/// Checks a write that only the leader may make. `leading` is the term of that moment; `None` while nobody leads.
pub fn check_term(key: &str, term: u64, leading: Option<u64>) -> Result<(), Violation> {
    check!(leading == Some(term), I12, "term {term} writes {key} in term {leading:?}");
    Ok(())
}

/// Checks, after the faults, that the last `writer` of a shard is the indexer that it is assigned to, and runs.
pub fn check_owned(
    shard: impl Display,
    writer: &str,
    running_owner: Option<&str>,
) -> Result<(), Violation> {
    check!(running_owner == Some(writer), I14, "nobody has taken {shard} over from {writer}");
    Ok(())
}

/// Checks, after the faults, that a shard has no lag. Its position is `None` while it serves none of today's stream.
pub fn check_caught_up(
    shard: impl Display,
    position: Option<Offset>,
    end: Offset,
) -> Result<(), Violation> {
    check!(position == Some(end), I14, "{shard} stays at {position:?}; the stream ends at {end}");
    Ok(())
}
