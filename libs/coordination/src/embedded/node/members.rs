//! Changes of the members, one at a time.
//!
//! A new member is a learner, and its record says whom it replaces. The rest follows from the records, so any leader
//! finishes it: a learner that has caught up becomes a voter, and then the member that it replaces is removed.

use super::{Applied, ELECTION_TICKS, LogError, Node, State};
use crate::embedded::wire::{Command, FoundCommand, MemberImage, Op, StoredChange, StoredSnapshot};
use prost::Message as _;
use raft::{
    INVALID_ID,
    eraftpb::{ConfChange, ConfChangeType, Entry, Message, MessageType},
};

/// Most members. Each has its own election timeout.
const MAX_MEMBERS: usize = 9;

/// A member that lacks at most so many committed entries has caught up.
pub(super) const MAX_LAG: u64 = 64;

/// How far a change is. It is asked for again until it is done.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Done,
    /// It is on its way, or waits for another change.
    Pending,
    /// Too few of the voters that would be left have been heard.
    NoMajority,
    NotLeader,
    Refused(String),
}

impl Node {
    /// Begins a quorum: of these members in an empty log, or of the only voter of an existing one.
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
        // It gets the first snapshot as the others will, only from nobody.
        let first =
            StoredSnapshot { index: 1, term: 1, voters, learners: vec![], data: state.encode() };
        let message = Message {
            msg_type: MessageType::MsgSnapshot as i32,
            term: self.raw.raft.term.max(1),
            snapshot: Some(first.to_snapshot()),
            ..Message::default()
        };
        let _ = self.raw.step(message); // the caller sees whether there is a quorum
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
            Step::Refused(format!("{} is a member already, and has its log", new.address))
        } else if members.iter().any(in_the_way) {
            Step::Refused(format!(
                "a member with another log has this address; run `ax quorum replace {}`",
                new.address
            ))
        } else if members.len() >= MAX_MEMBERS + usize::from(new.replaces != 0) {
            Step::Refused(format!("a quorum has at most {MAX_MEMBERS} members"))
        } else {
            self.propose_change(Op::SetMember(new))
        }
    }

    /// Removes a member, if a majority of the other voters was heard after the tick `since`. A leader leaves its own
    /// removal to the next one.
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

    /// Asks the voter with the longest log, of those that answer, to lead. True when there is nothing to wait for:
    /// another one leads, or nobody could.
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

    /// Takes the next step that the members' records call for.
    pub(super) fn continue_changes(&mut self) {
        if self.obstacle().is_some() {
            return;
        }
        let members = self.state.members();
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
        let unknown = LogError::Unsupported("a change of members that this version does not know");
        self.raw.apply_conf_change(&conf_change(&command).ok_or(unknown)?)?;
        self.members_changed = true;
        if self.leads() && !self.raw.raft.promotable() {
            // It was elected with its removal in its log. Raft would let it go on leading.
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

    /// The tick after which a member that is up has been heard by its leader.
    pub(super) fn lately(&self) -> u64 {
        self.pace.num_ticks.saturating_sub(2 * ELECTION_TICKS as u64 * self.pace.slowdown())
    }

    fn matched(&self, id: u64) -> u64 {
        self.raw.raft.prs().get(id).map_or(0, |progress| progress.matched)
    }

    /// Why no change can be checked now: the state may not have the members that it would apply to.
    fn obstacle(&self) -> Option<Step> {
        match self.serves() {
            true => self.raw.raft.has_pending_conf().then_some(Step::Pending),
            false => Some(Step::NotLeader),
        }
    }

    fn propose_change(&mut self, op: Op) -> Step {
        if let Some(change) = conf_change(&Command { op: Some(op) }) {
            let _ = self.raw.propose_conf_change(Vec::new(), change); // if dropped, it is asked for again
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
