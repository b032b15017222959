//! The members of a quorum. The leader has checked each change before it proposed it.

use super::{Applied, State};
use crate::embedded::wire::{FoundCommand, MemberImage};

impl State {
    /// Identity of the quorum; zero for a store that is none.
    pub(crate) fn quorum(&self) -> u64 {
        self.quorum
    }

    /// Voters and learners, in the order of their identities.
    pub(crate) fn members(&self) -> &[MemberImage] {
        &self.members
    }

    pub(crate) fn member(&self, id: u64) -> Option<&MemberImage> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Makes the store a quorum, unless it is one.
    pub(crate) fn found(&mut self, found: FoundCommand) -> Applied {
        if self.quorum == 0 {
            (self.quorum, self.members) = (found.quorum, found.members);
            self.members.sort_by_key(|member| member.id);
            // A client that outlives a lost quorum must not renew somebody else's lease in the next one.
            self.last_lease = self.last_lease.max((found.quorum >> 2).cast_signed());
        }
        Applied::Members
    }

    pub(super) fn set_member(&mut self, member: MemberImage) -> Applied {
        match self.members.binary_search_by_key(&member.id, |member| member.id) {
            Ok(at) => self.members[at] = member,
            Err(at) => self.members.insert(at, member),
        }
        Applied::Members
    }

    pub(super) fn remove_member(&mut self, id: u64) -> Applied {
        self.members.retain(|member| member.id != id);
        for member in self.members.iter_mut().filter(|member| member.replaces == id) {
            member.replaces = 0;
        }
        Applied::Members
    }
}
