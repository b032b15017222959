//! Quorum membership. The leader validates each change before proposing it.

use super::{Applied, State};
use crate::embedded::wire::{FoundCommand, MemberImage};

impl State {
    /// Returns the quorum id, or zero if the store is not part of a quorum.
    pub(crate) fn quorum(&self) -> u64 {
        self.quorum
    }

    /// Returns the voters and learners, sorted by id.
    pub(crate) fn members(&self) -> &[MemberImage] {
        &self.members
    }

    pub(crate) fn member(&self, id: u64) -> Option<&MemberImage> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Turns the store into a quorum, unless it already is one.
    pub(crate) fn found(&mut self, found: FoundCommand) -> Applied {
        if self.quorum == 0 {
            (self.quorum, self.members) = (found.quorum, found.members);
            self.members.sort_by_key(|member| member.id);
            // Start lease ids at an offset derived from the quorum id, so that a client that
            // outlives a lost quorum cannot renew another client's lease in the new one.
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
