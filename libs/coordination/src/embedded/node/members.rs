//! Membership changes, applied one at a time.
//!
//! A new member starts as a learner, and its record names the member that it replaces. The
//! remaining steps follow from the records, so any leader can finish them: a learner that has
//! caught up becomes a voter, and then the member that it replaces is removed.

use super::{Applied, ELECTION_TICKS, LogError, Node, State};
use crate::embedded::wire::{Command, FoundCommand, MemberImage, Op, StoredChange, StoredSnapshot};
use prost::Message as _;
use raft::{
    INVALID_ID,
    eraftpb::{ConfChange, ConfChangeType, Entry, Message, MessageType},
};

/// Maximum number of members. Each needs a distinct election timeout.
const MAX_MEMBERS: usize = 9;

/// A member has caught up if it is at most this many committed entries behind.
pub(super) const MAX_LAG: u64 = 64;

/// Progress of a membership change. The caller repeats the request until it is done.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Done,
    /// The change is in progress, or is waiting for another change.
    Pending,
    /// Too few of the remaining voters have responded.
    NoMajority,
    NotLeader,
    Refused(String),
}

impl Node {
    /// Bootstraps a quorum, either of these members in an empty log, or of an existing log's sole
    /// voter.
    pub(crate) fn found(&mut self, found: FoundCommand) {
        if self.raw.raft.raft_log.last_index() > 0 {
            if self.state.quorum() == 0 && self.is_only_voter() && found.members.len() == 1 {
                self.append(Command { op: Some(Op::Found(found)) }.encode_to_vec());
            }
            return;
        }
        let voters = found.members.iter().map(|member| member.id).collect();
        let mut state = State::new(self.config.history());
        state.found(found);
        // Install the first snapshot as a Raft message with no sender, the same way that the other
        // members will receive it.
        let first =
            StoredSnapshot { index: 1, term: 1, voters, learners: vec![], data: state.encode() };
        let message = Message {
            msg_type: MessageType::MsgSnapshot as i32,
            term: self.raw.raft.term.max(1),
            snapshot: Some(first.to_snapshot()),
            ..Message::default()
        };
        let _ = self.raw.step(message); // the caller checks whether a quorum now exists
    }

    /// Adds a learner.
    pub(crate) fn add(&mut self, new: MemberImage) -> Step {
        if let Some(step) = self.obstacle() {
            return step;
        }
        let members = self.state.members();
        let in_the_way = |old: &MemberImage| old.address == new.address && old.id != new.replaces;
        if let Some(known) = self.state.member(new.id) {
            if known.replaces == new.replaces || self.state.member(new.replaces).is_none() {
                return Step::Done;
            }
            Step::Refused(format!("{} is already a member and still has its log", new.address))
        } else if members.iter().any(in_the_way) {
            Step::Refused(format!(
                "this address belongs to a member with a different log; run `ax quorum replace {}`",
                new.address
            ))
        } else if members.len() >= MAX_MEMBERS + usize::from(new.replaces != 0) {
            Step::Refused(format!("a quorum cannot have more than {MAX_MEMBERS} members"))
        } else {
            self.propose_change(Op::SetMember(new))
        }
    }

    /// Removes a member, if a majority of the other voters have responded after tick `since`. To
    /// remove itself, a leader hands over and lets its successor do it.
    pub(crate) fn remove(&mut self, id: u64, since: u64) -> Step {
        if let Some(step) = self.obstacle() {
            return step;
        }
        let left: Vec<u64> = self.voters().filter(|&voter| voter != id).collect();
        let num_heard = left.iter().filter(|&&voter| self.has_heard(voter, since)).count();
        if self.state.member(id).is_none() {
            Step::Done
        } else if left.is_empty() {
            Step::Refused("the last voter cannot be removed".to_owned())
        } else if num_heard < raft::majority(left.len()) {
            Step::NoMajority
        } else if id == self.raw.raft.id {
            self.hand_over();
            Step::Pending
        } else {
            self.propose_change(Op::RemoveMember(id))
        }
    }

    /// Transfers leadership to the responsive voter with the longest log. Returns true if there is
    /// nothing to wait for, because another member leads or no other voter exists.
    pub(crate) fn hand_over(&mut self) -> bool {
        if self.leads() && self.raw.raft.lead_transferee.is_none() {
            let others = self.voters().filter(|&id| id != self.raw.raft.id);
            let best =
                others.max_by_key(|&id| (self.has_heard(id, self.lately()), self.matched(id)));
            let Some(best) = best else { return true };
            self.raw.transfer_leader(best);
        }
        !self.leads() && self.raw.raft.leader_id != INVALID_ID
    }

    /// Advances any membership change that is in progress.
    pub(super) fn continue_changes(&mut self) {
        if self.obstacle().is_some() {
            return;
        }
        let members = self.state.members();
        // Require at least index 1, so that a learner without the first snapshot is never promoted.
        let needed = self.raw.raft.raft_log.committed.saturating_sub(MAX_LAG).max(1);
        let has_caught_up = |id| self.matched(id) >= needed && self.has_heard(id, self.lately());
        if let Some(learner) = members.iter().find(|new| !new.is_voter && has_caught_up(new.id)) {
            self.propose_change(Op::SetMember(MemberImage { is_voter: true, ..learner.clone() }));
        } else if let Some(new) =
            members.iter().find(|new| new.is_voter && self.state.member(new.replaces).is_some())
        {
            self.remove(new.replaces, self.lately());
        }
    }

    pub(super) fn apply_change(&mut self, entry: &Entry) -> Result<Applied, LogError> {
        let command =
            Command::decode(StoredChange::decode(entry.data.as_slice())?.command.as_slice())?;
        let unknown = LogError::Unsupported("a membership change that is unknown to this version");
        self.raw.apply_conf_change(&conf_change(&command).ok_or(unknown)?)?;
        self.members_changed = true;
        if self.leads() && !self.raw.raft.promotable() {
            // This node was elected with its own removal in its log. Raft would let it stay leader.
            let term = self.raw.raft.term;
            self.raw.raft.become_follower(term, INVALID_ID);
        }
        self.state.apply(command)
    }

    pub(super) fn voters(&self) -> impl Iterator<Item = u64> {
        self.state.members().iter().filter(|member| member.is_voter).map(|member| member.id)
    }

    pub(super) fn is_only_voter(&self) -> bool {
        self.raw.raft.promotable() && self.raw.raft.prs().is_singleton()
    }

    /// Returns the tick after which the leader should have heard from every live member.
    pub(super) fn lately(&self) -> u64 {
        self.pace.num_ticks.saturating_sub(2 * ELECTION_TICKS as u64 * self.pace.slowdown())
    }

    fn matched(&self, id: u64) -> u64 {
        self.raw.raft.prs().get(id).map_or(0, |progress| progress.matched)
    }

    /// Returns the reason, if any, why a change cannot be validated now: the applied state may not
    /// yet have the membership that the change would apply to.
    fn obstacle(&self) -> Option<Step> {
        match self.serves() {
            true => self.raw.raft.has_pending_conf().then_some(Step::Pending),
            false => Some(Step::NotLeader),
        }
    }

    fn propose_change(&mut self, op: Op) -> Step {
        if let Some(change) = conf_change(&Command { op: Some(op) }) {
            let _ = self.raw.propose_conf_change(Vec::new(), change); // the caller retries if dropped
        }
        Step::Pending
    }
}

fn conf_change(command: &Command) -> Option<ConfChange> {
    let (kind, node_id) = match command.op.as_ref()? {
        Op::SetMember(member) if member.is_voter => (ConfChangeType::AddNode, member.id),
        Op::SetMember(member) => (ConfChangeType::AddLearnerNode, member.id),
        Op::RemoveMember(id) => (ConfChangeType::RemoveNode, *id),
        _ => return None,
    };
    Some(ConfChange { change_type: kind as i32, node_id, context: command.encode_to_vec(), id: 0 })
}
