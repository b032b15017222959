//! Checks leadership, shard ownership and indexing progress: I12 and I14.

use crate::{Violation, check};
use ax_model::Offset;
use std::fmt::Display;

/// Checks a write that only the leader may make. `leading` is the current term, or `None` if there
/// is no leader.
pub fn check_term(key: &str, term: u64, leading: Option<u64>) -> Result<(), Violation> {
    check!(
        leading == Some(term),
        I12,
        "the leader of term {term} wrote {key} during term {leading:?}"
    );
    Ok(())
}

/// Checks that, once faults are resolved, a shard's last `writer` is its assigned indexer and is
/// running.
pub fn check_owned(
    shard: impl Display,
    writer: &str,
    running_owner: Option<&str>,
) -> Result<(), Violation> {
    check!(running_owner == Some(writer), I14, "no indexer has taken over {shard} from {writer}");
    Ok(())
}

/// Checks that, once faults are resolved, a shard has no lag. `position` is `None` if the shard
/// serves nothing from the current stream.
pub fn check_caught_up(
    shard: impl Display,
    position: Option<Offset>,
    end: Offset,
) -> Result<(), Violation> {
    check!(
        position == Some(end),
        I14,
        "{shard} is stuck at {position:?}, but the stream ends at {end}"
    );
    Ok(())
}
