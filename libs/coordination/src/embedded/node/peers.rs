//! Messages from and to the other members.

use super::{LogError, Node, standing::accepts};
use raft::{
    SnapshotStatus,
    eraftpb::{Message, MessageType},
};
use std::collections::HashMap;
use tokio::sync::mpsc;

/// What makes a node a member of a quorum.
#[derive(Clone)]
pub(crate) struct Network {
    /// The identity that it gets if it has no log yet.
    pub(crate) new_id: u64,
    /// Where it is reached.
    pub(crate) address: String,
    pub(crate) outbox: mpsc::Sender<Outgoing>,
}

/// A message on its way. It may get lost.
pub(crate) struct Outgoing {
    pub(crate) address: String,
    pub(crate) quorum: u64,
    pub(crate) message: Message,
}

/// What a node knows of the others, besides its log.
pub(super) struct Peers {
    network: Option<Network>,
    /// Address of each sender, and the tick of its last message. A node that is behind answers members that its log
    /// does not have yet.
    heard: HashMap<u64, (String, u64)>,
    /// The greatest commit index that a leader has named.
    pub(super) commit: u64,
    /// Whether the leader knows of entries in this log that it does not have: it came back from a backup.
    pub(super) is_set_back: bool,
}

impl Peers {
    pub(super) fn new(network: Option<Network>) -> Self {
        Self { network, heard: HashMap::new(), commit: 0, is_set_back: false }
    }
}

impl Node {
    /// Takes a message from the member at `sender`.
    pub(crate) fn receive(&mut self, quorum: u64, sender: String, message: Message) {
        if message.to != self.raw.raft.id || !accepts(self.applied, self.state.quorum(), quorum) {
            return;
        }
        match message.get_msg_type() {
            MessageType::MsgHeartbeat if message.commit > self.raw.raft.raft_log.last_index() => {
                self.peers.is_set_back = true; // Raft would panic
                return;
            }
            MessageType::MsgAppend => self.peers.commit = self.peers.commit.max(message.commit),
            _ => {}
        }
        self.peers.heard.insert(message.from, (sender, self.pace.num_ticks));
        if let Err(error) = self.raw.step(message) {
            tracing::debug!(%error, "dropped a raft message");
        }
    }

    /// Notes that messages to a member were lost.
    pub(crate) fn report_unreachable(&mut self, id: u64) {
        self.raw.report_unreachable(id);
    }

    /// Notes how a snapshot's transfer ended. Until then the member gets no entries.
    pub(crate) fn report_snapshot(&mut self, id: u64, has_arrived: bool) {
        let status = if has_arrived { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
        self.raw.report_snapshot(id, status);
    }

    /// Ticks since the log was opened.
    pub(crate) fn num_ticks(&self) -> u64 {
        self.pace.num_ticks
    }

    pub(super) fn has_heard(&self, id: u64, after_tick: u64) -> bool {
        id == self.raw.raft.id || self.peers.heard.get(&id).is_some_and(|(_, at)| *at > after_tick)
    }

    /// Refuses a log that needs others without a network, and a copy of a member's log at another address.
    pub(super) fn check_network(&self) -> Result<(), LogError> {
        match (&self.peers.network, self.state.member(self.raw.raft.id)) {
            (None, _) if !self.serves() || !self.is_only_voter() => {
                Err(LogError::Unsupported("the log of a quorum's member without its quorum"))
            }
            (Some(network), Some(own)) if own.address != network.address => {
                Err(LogError::Moved(own.address.clone()))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn send(&mut self, messages: Vec<Message>) {
        for message in messages {
            let (to, is_snapshot) = (message.to, message.snapshot.is_some());
            if self.post(message).is_none() && is_snapshot {
                self.report_snapshot(to, false);
            }
        }
    }

    fn post(&self, message: Message) -> Option<()> {
        let address = match self.state.member(message.to) {
            Some(member) => member.address.clone(),
            None => self.peers.heard.get(&message.to)?.0.clone(),
        };
        let outgoing = Outgoing { address, quorum: self.state.quorum(), message };
        self.peers.network.as_ref()?.outbox.try_send(outgoing).ok()
    }
}
