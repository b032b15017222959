//! How a member stands, for those who must not wait for its disk to learn it.

use super::{Node, members::MAX_LAG};
use crate::embedded::wire::MemberImage;

/// A member's place in its quorum.
#[derive(Debug, Clone, Default)]
pub(crate) struct Standing {
    pub(crate) id: u64,
    /// Zero while it has none.
    pub(crate) quorum: u64,
    pub(crate) term: u64,
    /// Zero while it knows none.
    pub(crate) leader: u64,
    pub(crate) serves: bool,
    pub(crate) members: Vec<MemberImage>,
    /// Zero for an empty log.
    pub(crate) applied: u64,
    pub(crate) is_behind: bool,
    pub(crate) num_requests: u64,
    /// Voters that the leader has not heard lately; zero in the others.
    pub(crate) num_silent: usize,
    /// Factor by which timeouts are longer than configured.
    pub(crate) slowdown: u64,
}

impl Standing {
    /// Takes over `new`. True when the leader or the members have changed.
    pub(crate) fn update(&mut self, new: Self) -> bool {
        let old = std::mem::replace(self, new);
        (old.term, old.leader, old.serves) != (self.term, self.leader, self.serves)
            || old.members != self.members
    }

    /// Notes that the node is gone for now.
    pub(crate) fn withdraw(&mut self) {
        (self.leader, self.serves) = (0, false);
    }

    /// Whether a message for the identity `to`, from a member of `quorum`, is for this one.
    pub(crate) fn accepts(&self, to: u64, quorum: u64) -> bool {
        to == self.id && accepts(self.applied, self.quorum, quorum)
    }
}

/// An empty log belongs to whoever knows its identity, and answers without naming a quorum. The log of an only voter
/// that is no quorum yet takes nothing: all such logs have the same identity.
pub(super) fn accepts(applied: u64, own_quorum: u64, quorum: u64) -> bool {
    applied == 0 || (own_quorum != 0 && (quorum == own_quorum || quorum == 0))
}

impl Node {
    pub(crate) fn standing(&self) -> Standing {
        let is_silent = |id: &u64| self.leads() && !self.has_heard(*id, self.lately());
        Standing {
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
