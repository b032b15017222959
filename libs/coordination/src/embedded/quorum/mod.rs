//! The embedded store on several machines. Each runs a [`Member`]; whoever uses the store has a [`QuorumClient`],
//! which finds the leader. They speak `proto/ax/quorum/v1`, protected as [`Access`] says.
//!
//! A member's identity is drawn when its log is created, and is kept nowhere else. So a process that lost its disk is
//! a stranger to the quorum, and cannot take back a vote or an acknowledgement.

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

/// A member describes itself at least this often.
const DESCRIBE_EVERY: Duration = Duration::from_secs(1);

/// Longest time for which the leader holds a call back: a poll without changes, or a change of members.
const HOLD: Duration = Duration::from_secs(2);

/// A process that says nothing for this long is taken for unreachable. More than [`DESCRIBE_EVERY`].
const SILENCE: Duration = Duration::from_secs(3);

/// Largest message, which is a snapshot or a listing of the whole state.
const MAX_MESSAGE_BYTES: usize = 1 << 30;

/// A new identity. Zero means none, and one is that of every log that began as an only voter.
fn new_id() -> u64 {
    rand::random_range(2..=u64::MAX)
}
