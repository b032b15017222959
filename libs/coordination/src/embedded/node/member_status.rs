//! A member's status, for callers that must not block on its disk.

use super::{Node, members::MAX_LAG};
use crate::embedded::wire::MemberImage;

/// A member's status in its quorum.
#[derive(Debug, Clone, Default)]
pub(crate) struct MemberState {
    pub(crate) id: u64,
    /// The quorum id, or zero if the member has no quorum yet.
    pub(crate) quorum: u64,
    pub(crate) term: u64,
    /// The leader's id, or zero if no leader is known.
    pub(crate) leader: u64,
    pub(crate) serves: bool,
    pub(crate) members: Vec<MemberImage>,
    /// The last applied index, or zero if the log is empty.
    pub(crate) applied: u64,
    pub(crate) is_behind: bool,
    pub(crate) num_requests: u64,
    /// Number of voters that the leader has not heard from recently. Zero on other members.
    pub(crate) num_silent: usize,
    /// Multiplier currently applied to the configured timeouts.
    pub(crate) slowdown: u64,
}

impl MemberState {
    /// Replaces the status with `new`. Returns true if the leader or the membership changed.
    pub(crate) fn update(&mut self, new: Self) -> bool {
        let old = std::mem::replace(self, new);
        (old.term, old.leader, old.serves) != (self.term, self.leader, self.serves)
            || old.members != self.members
    }

    /// Marks the node as temporarily unavailable.
    pub(crate) fn withdraw(&mut self) {
        (self.leader, self.serves) = (0, false);
    }

    /// Checks whether a message for the id `to`, from a member of `quorum`, is meant for this
    /// member.
    pub(crate) fn accepts(&self, to: u64, quorum: u64) -> bool {
        to == self.id && accepts(self.applied, self.quorum, quorum)
    }
}

/// Checks whether a message from `quorum` is acceptable. An empty log accepts any sender that has
/// its id, and replies without a quorum id. A sole voter that has not formed a quorum accepts
/// nothing, because all such logs have the same id.
pub(super) fn accepts(applied: u64, own_quorum: u64, quorum: u64) -> bool {
    applied == 0 || (own_quorum != 0 && (quorum == own_quorum || quorum == 0))
}

impl Node {
    pub(crate) fn member_state(&self) -> MemberState {
        let is_silent = |id: &u64| self.leads() && !self.has_heard(*id, self.lately());
        MemberState {
            id: self.raw.raft.id,
            quorum: self.state.quorum(),
            term: self.raw.raft.term,
            leader: self.raw.raft.leader_id,
            serves: self.serves() && self.state.quorum() != 0,
            members: self.state.members().to_vec(),
            applied: self.applied,
            is_behind: self.applied + MAX_LAG < self.peers.commit,
            num_requests: self.state.num_requests(),
            num_silent: self.voters().filter(is_silent).count(),
            slowdown: self.pace.slowdown(),
        }
    }
}
