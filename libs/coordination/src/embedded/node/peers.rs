//! Messages to and from other members.

use super::{LogError, Node, member_status::accepts};
use raft::{
    SnapshotStatus,
    eraftpb::{Message, MessageType},
};
use std::collections::HashMap;
use tokio::sync::mpsc;

/// The network settings of a node that is a quorum member.
#[derive(Clone)]
pub(crate) struct Network {
    /// The member id to use if the node has no log yet.
    pub(crate) new_id: u64,
    /// The node's advertised address.
    pub(crate) address: String,
    pub(crate) outbox: mpsc::Sender<Outgoing>,
}

/// An outgoing message. Delivery is not guaranteed.
pub(crate) struct Outgoing {
    pub(crate) address: String,
    pub(crate) quorum: u64,
    pub(crate) message: Message,
}

/// Information about other members that is not in the log.
pub(super) struct Peers {
    network: Option<Network>,
    /// Each sender's address and the tick of its last message. A lagging node uses this to reply to
    /// members that are not yet in its log.
    heard: HashMap<u64, (String, u64)>,
    /// The highest commit index reported by a leader.
    pub(super) commit: u64,
    /// Whether this log has lost entries that it acknowledged, as after a restore from backup.
    pub(super) is_set_back: bool,
}

impl Peers {
    pub(super) fn new(network: Option<Network>) -> Self {
        Self { network, heard: HashMap::new(), commit: 0, is_set_back: false }
    }
}

impl Node {
    /// Handles a message from the member at `sender`.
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

    /// Records that messages to a member were lost.
    pub(crate) fn report_unreachable(&mut self, id: u64) {
        self.raw.report_unreachable(id);
    }

    /// Records the outcome of a snapshot transfer. The member receives no entries until then.
    pub(crate) fn report_snapshot(&mut self, id: u64, has_arrived: bool) {
        let status = if has_arrived { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
        self.raw.report_snapshot(id, status);
    }

    /// Returns the number of ticks since the log was opened.
    pub(crate) fn num_ticks(&self) -> u64 {
        self.pace.num_ticks
    }

    pub(super) fn has_heard(&self, id: u64, after_tick: u64) -> bool {
        id == self.raw.raft.id || self.peers.heard.get(&id).is_some_and(|(_, at)| *at > after_tick)
    }

    /// Rejects a multi-member log opened without a network, or a member's log opened at another
    /// address.
    pub(super) fn check_network(&self) -> Result<(), LogError> {
        match (&self.peers.network, self.state.member(self.raw.raft.id)) {
            (None, _) if !self.serves() || !self.is_only_voter() => {
                Err(LogError::Unsupported("opening a quorum member's log without its quorum"))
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
