//! Conversions between wire messages and the store's and Raft's types.

use super::proto::{self, Envelope, call::Op};
use crate::{
    Entry, Event, Expect, Guard, LeaseId, Revision, Write, WriteOp,
    embedded::{
        node::Outgoing,
        wire::{MemberImage, StoredEntry, StoredSnapshot},
    },
};
use prost::Message as _;
use raft::eraftpb::{Message, MessageType};

/// The message types that members exchange. Proposals and reads are never forwarded.
const KINDS: [MessageType; 10] = [
    MessageType::MsgAppend,
    MessageType::MsgAppendResponse,
    MessageType::MsgHeartbeat,
    MessageType::MsgHeartbeatResponse,
    MessageType::MsgRequestPreVote,
    MessageType::MsgRequestPreVoteResponse,
    MessageType::MsgRequestVote,
    MessageType::MsgRequestVoteResponse,
    MessageType::MsgSnapshot,
    MessageType::MsgTimeoutNow,
];

impl Envelope {
    pub(super) fn new(sender: &str, outgoing: Outgoing) -> Self {
        let Outgoing { quorum, message, .. } = outgoing;
        let snapshot =
            message.snapshot.and_then(|snapshot| StoredSnapshot::from_snapshot(&snapshot).ok());
        Self {
            quorum,
            sender: sender.to_owned(),
            kind: message.msg_type,
            to: message.to,
            from: message.from,
            term: message.term,
            log_term: message.log_term,
            index: message.index,
            entries: message
                .entries
                .iter()
                .map(|entry| StoredEntry::encode_from(entry).into())
                .collect(),
            commit: message.commit,
            commit_term: message.commit_term,
            snapshot: snapshot.map(|snapshot| snapshot.encode_to_vec().into()),
            reject: message.reject,
            reject_hint: message.reject_hint,
            context: message.context.into(),
        }
    }

    /// Converts to a Raft message. Returns `None` for anything that a member would never send.
    pub(super) fn into_message(self) -> Option<Message> {
        let entries = self.entries.into_iter().map(|bytes| StoredEntry::decode(bytes).ok());
        let entries =
            entries.map(|entry| entry.map(StoredEntry::into_entry)).collect::<Option<_>>()?;
        let snapshot = self.snapshot.map(StoredSnapshot::decode).transpose().ok()?;
        let is_known = self.term > 0 && KINDS.iter().any(|&kind| kind as i32 == self.kind);
        is_known.then(|| Message {
            msg_type: self.kind,
            to: self.to,
            from: self.from,
            term: self.term,
            log_term: self.log_term,
            index: self.index,
            entries,
            commit: self.commit,
            commit_term: self.commit_term,
            snapshot: snapshot.map(|snapshot| snapshot.to_snapshot()),
            reject: self.reject,
            reject_hint: self.reject_hint,
            context: self.context.into(),
            ..Message::default()
        })
    }
}

impl Op {
    pub(super) fn changes_members(&self) -> bool {
        matches!(self, Self::Add(_) | Self::Remove(_) | Self::Init(_))
    }
}

impl From<&MemberImage> for proto::Member {
    fn from(member: &MemberImage) -> Self {
        Self { id: member.id, address: member.address.clone(), is_voter: member.is_voter }
    }
}

impl From<Entry> for proto::Entry {
    fn from(entry: Entry) -> Self {
        let Entry { key, value, created, modified, lease } = entry;
        Self { key, value, created: created.0, modified: modified.0, lease: lease.map(|id| id.0) }
    }
}

impl From<proto::Entry> for Entry {
    fn from(entry: proto::Entry) -> Self {
        let (created, modified) = (Revision(entry.created), Revision(entry.modified));
        Self {
            key: entry.key,
            value: entry.value,
            created,
            modified,
            lease: entry.lease.map(LeaseId),
        }
    }
}

impl From<Event> for proto::Entry {
    fn from(event: Event) -> Self {
        match event {
            Event::Put(entry) => entry.into(),
            Event::Deleted { key, revision } => {
                Self { key, modified: revision.0, ..Self::default() }
            }
        }
    }
}

impl From<proto::Entry> for Event {
    fn from(entry: proto::Entry) -> Self {
        match entry.created {
            0 => Self::Deleted { key: entry.key, revision: Revision(entry.modified) },
            _ => Self::Put(entry.into()),
        }
    }
}

impl From<Write> for proto::Write {
    fn from(write: Write) -> Self {
        let (value, lease) = match write.op {
            WriteOp::Put { value, lease } => (Some(value), lease.map(|id| id.0)),
            WriteOp::Delete => (None, None),
        };
        let expect = match write.expect {
            Expect::Any => None,
            Expect::Absent => Some(0),
            Expect::At(at) => Some(at.0),
        };
        let guard = write.guard.map(|Guard { key, created, lease }| proto::Entry {
            key,
            created: created.0,
            lease: lease.map(|id| id.0),
            ..proto::Entry::default()
        });
        Self { key: write.key, value, lease, expect, guard }
    }
}

impl From<proto::Write> for Write {
    fn from(write: proto::Write) -> Self {
        let lease = write.lease.map(LeaseId);
        let guard = |Entry { key, created, lease, .. }| Guard { key, created, lease };
        Self {
            key: write.key,
            op: write.value.map_or(WriteOp::Delete, |value| WriteOp::Put { value, lease }),
            expect: write.expect.map_or(Expect::Any, |at| Expect::At(Revision(at))),
            guard: write.guard.map(Entry::from).map(guard),
        }
    }
}
