//! The embedded store, replicated across machines. Each machine runs a [`Member`]. Users of the
//! store connect with a [`QuorumClient`], which finds the leader. The protocol is
//! `proto/ax/quorum/v1`, secured according to [`Access`].
//!
//! A member's id is generated randomly when its log is created, and is stored nowhere else. A
//! process that has lost its disk is therefore unknown to the quorum, and cannot retract a vote or
//! an acknowledgement.

mod access;
mod client;
mod convert;
mod member;

pub use access::Access;
pub use client::{ChangeError, ClientConfig, MemberRole, MemberStatus, QuorumClient, QuorumStatus};
pub use member::{Member, MemberConfig};

use std::time::Duration;

mod proto {
    tonic::include_proto!("ax.quorum.v1");
}

/// Maximum interval between a member's status reports.
const DESCRIBE_EVERY: Duration = Duration::from_secs(1);

/// Maximum time that the leader holds a call open, for an idle poll or a membership change.
const HOLD: Duration = Duration::from_secs(2);

/// A process that is silent for this long is considered unreachable. Longer than
/// [`DESCRIBE_EVERY`].
const SILENCE: Duration = Duration::from_secs(3);

/// Maximum message size. The largest messages are snapshots and listings of the entire state.
const MAX_MESSAGE_BYTES: usize = 1 << 30;

/// Generates an id. Zero means none, and 1 is reserved for logs that started as a sole voter.
fn new_id() -> u64 {
    rand::random_range(2..=u64::MAX)
}
