//! The records of a standby region: its own state, and those that it copies from its primary. The
//! coordinator does the copying.

mod copied;
mod watch;

pub use ax_proto::cluster::{FeedHeartbeat, FeedPart, FeedRecord, StandbyFeed, StandbyState};
pub use copied::{CopiedValue, CopyRule};
pub use watch::StandbyWatch;

/// The `number` of a [`StandbyState`] once the standby has found its primary.
pub const FOLLOWING: u64 = 1;
/// The `number` once the copying has stopped for good.
pub const PROMOTING: u64 = 2;
/// The `number` once the cluster is a primary.
pub const PROMOTED: u64 = 3;

/// The ID of the only [`StandbyState`].
pub const STATE_ID: &str = "state";

/// Returns the primary's time up to which a standby has everything, in Unix milliseconds. Returns
/// `None` before the first complete copy.
pub fn copied_until_ms(state: &StandbyState) -> Option<i64> {
    Some(state.index_as_of_ms.min(state.permissions_as_of_ms)).filter(|at_ms| *at_ms > 0)
}
