//! The embedded store's on-disk protobuf messages: commands, log entries and snapshots.
//!
//! They are derived here rather than generated from `proto/`, because only this module reads them.
//! `wire/tests.rs` pins the bytes of each. Never change a field's number or meaning.
//!
//! ```text
//! log entry  := StoredEntry { data: Command | StoredChange { command: Command } | nothing }
//! snapshot   := StoredSnapshot { data: StateImage }
//! ```

mod quorum;

pub(super) use quorum::{FoundCommand, MemberImage, OnceCommand, RequestImage, StoredChange};

use super::LogError;
use bytes::Bytes;
use prost::Message;
use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};

/// A state change, as stored in the log. It is self-contained and does not depend on the time, so
/// every replica applies it identically.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Command {
    /// The operation. A command without one is rejected.
    #[prost(oneof = "Op", tags = "1, 2, 3, 4, 5, 6, 7")]
    pub(super) op: Option<Op>,
}

/// The kinds of command.
#[derive(Clone, PartialEq, prost::Oneof)]
pub(super) enum Op {
    /// Sets or deletes one key.
    #[prost(message, tag = "1")]
    Write(WriteCommand),
    /// Grants a lease.
    #[prost(message, tag = "2")]
    Grant(GrantCommand),
    /// Revokes a lease, either at its holder's request or because it expired on the leader's clock.
    #[prost(message, tag = "3")]
    Revoke(RevokeCommand),
    /// A deduplicated write or grant, which may appear in the log more than once.
    #[prost(message, tag = "4")]
    Once(OnceCommand),
    /// Turns the store into a quorum.
    #[prost(message, tag = "5")]
    Found(FoundCommand),
    /// Adds a learner, or promotes it to voter.
    #[prost(message, tag = "6")]
    SetMember(MemberImage),
    /// Removes the member with this id.
    #[prost(fixed64, tag = "7")]
    RemoveMember(u64),
}

/// A write to one key.
#[derive(Clone, PartialEq, Message)]
pub(super) struct WriteCommand {
    /// The key.
    #[prost(string, tag = "1")]
    pub(super) key: String,
    /// The new value, or `None` to delete the key.
    #[prost(message, optional, tag = "2")]
    pub(super) put: Option<PutCommand>,
    /// The key's required modification revision. Zero means that it must not exist; `None` means
    /// any.
    #[prost(uint64, optional, tag = "3")]
    pub(super) expect: Option<u64>,
    /// A condition on another key.
    #[prost(message, optional, tag = "4")]
    pub(super) guard: Option<GuardCommand>,
}

/// A value to set.
#[derive(Clone, PartialEq, Message)]
pub(super) struct PutCommand {
    /// The value.
    #[prost(bytes = "bytes", tag = "1")]
    pub(super) value: Bytes,
    /// The lease to attach the key to, or zero for none.
    #[prost(int64, tag = "2")]
    pub(super) lease: i64,
}

/// A key that must still exist, and must not have been recreated.
#[derive(Clone, PartialEq, Message)]
pub(super) struct GuardCommand {
    /// The key.
    #[prost(string, tag = "1")]
    pub(super) key: String,
    /// The required creation revision.
    #[prost(uint64, tag = "2")]
    pub(super) created: u64,
    /// The required lease, or zero for none. Older logs omit this field, so the lease is not
    /// checked.
    #[prost(int64, optional, tag = "3")]
    pub(super) lease: Option<i64>,
}

/// A new lease.
#[derive(Clone, PartialEq, Message)]
pub(super) struct GrantCommand {
    /// The lease's TTL in milliseconds.
    #[prost(uint64, tag = "1")]
    pub(super) ttl_ms: u64,
}

/// A lease revocation.
#[derive(Clone, PartialEq, Message)]
pub(super) struct RevokeCommand {
    /// The lease id.
    #[prost(int64, tag = "1")]
    pub(super) id: i64,
}

/// A snapshot of the entire state. It omits the event history: see [`super::history`].
#[derive(Clone, PartialEq, Message)]
pub(super) struct StateImage {
    /// Revision of the last change.
    #[prost(uint64, tag = "1")]
    pub(super) revision: u64,
    /// The most recently granted lease id.
    #[prost(int64, tag = "2")]
    pub(super) last_lease: i64,
    /// All keys, sorted.
    #[prost(message, repeated, tag = "3")]
    pub(super) keys: Vec<KeyImage>,
    /// All leases, sorted by id.
    #[prost(message, repeated, tag = "4")]
    pub(super) leases: Vec<LeaseImage>,
    /// The quorum id, or zero if the store is not part of a quorum.
    #[prost(fixed64, tag = "5")]
    pub(super) quorum: u64,
    /// The quorum's members, sorted by id.
    #[prost(message, repeated, tag = "6")]
    pub(super) members: Vec<MemberImage>,
    /// Recent requests, oldest first.
    #[prost(message, repeated, tag = "7")]
    pub(super) requests: Vec<RequestImage>,
    /// Number of older requests that have been evicted.
    #[prost(uint64, tag = "8")]
    pub(super) num_forgotten: u64,
}

/// A key in a snapshot.
#[derive(Clone, PartialEq, Message)]
pub(super) struct KeyImage {
    /// The key.
    #[prost(string, tag = "1")]
    pub(super) key: String,
    /// The value.
    #[prost(bytes = "bytes", tag = "2")]
    pub(super) value: Bytes,
    /// The creation revision.
    #[prost(uint64, tag = "3")]
    pub(super) created: u64,
    /// The revision of the last modification.
    #[prost(uint64, tag = "4")]
    pub(super) modified: u64,
    /// The attached lease, or zero for none.
    #[prost(int64, tag = "5")]
    pub(super) lease: i64,
}

/// A lease in a snapshot.
#[derive(Clone, PartialEq, Message)]
pub(super) struct LeaseImage {
    /// The lease id.
    #[prost(int64, tag = "1")]
    pub(super) id: i64,
    /// The lease's TTL in milliseconds.
    #[prost(uint64, tag = "2")]
    pub(super) ttl_ms: u64,
}

/// A Raft log entry. This is our own message rather than the `raft` crate's, so that upgrading that
/// crate cannot change the on-disk format.
#[derive(Clone, PartialEq, Message)]
pub(super) struct StoredEntry {
    /// Term of the leader that wrote the entry.
    #[prost(uint64, tag = "1")]
    pub(super) term: u64,
    /// The entry's index in the log.
    #[prost(uint64, tag = "2")]
    pub(super) index: u64,
    /// Raft's entry type: zero for a command, or 1 or 2 for a membership change.
    #[prost(int32, tag = "3")]
    pub(super) kind: i32,
    /// The command. Empty in the entry that starts a leader's term.
    #[prost(bytes = "vec", tag = "4")]
    pub(super) data: Vec<u8>,
}

/// The Raft state that a voter must persist.
#[derive(Clone, PartialEq, Message)]
pub(super) struct StoredHardState {
    /// The current term.
    #[prost(uint64, tag = "1")]
    pub(super) term: u64,
    /// The candidate voted for in this term, or zero for none.
    #[prost(uint64, tag = "2")]
    pub(super) vote: u64,
    /// The highest index known to be committed. The true commit index may be higher.
    #[prost(uint64, tag = "3")]
    pub(super) commit: u64,
}

/// The state that replaces all log entries up to `index`.
#[derive(Clone, PartialEq, Message)]
pub(super) struct StoredSnapshot {
    /// Index of the last included entry.
    #[prost(uint64, tag = "1")]
    pub(super) index: u64,
    /// Term of the last included entry.
    #[prost(uint64, tag = "2")]
    pub(super) term: u64,
    /// The voters at that index.
    #[prost(uint64, repeated, tag = "3")]
    pub(super) voters: Vec<u64>,
    /// The learners at that index.
    #[prost(uint64, repeated, tag = "4")]
    pub(super) learners: Vec<u64>,
    /// An encoded [`StateImage`].
    #[prost(bytes = "vec", tag = "5")]
    pub(super) data: Vec<u8>,
}

impl StoredEntry {
    pub(super) fn encode_from(entry: &Entry) -> Vec<u8> {
        let (term, index, kind) = (entry.term, entry.index, entry.entry_type);
        Self { term, index, kind, data: entry.data.clone() }.encode_to_vec()
    }

    pub(super) fn into_entry(self) -> Entry {
        let mut entry = Entry::default();
        (entry.term, entry.index, entry.entry_type) = (self.term, self.index, self.kind);
        entry.data = self.data;
        entry
    }
}

impl StoredHardState {
    pub(super) fn encode_from(state: &HardState) -> Vec<u8> {
        Self { term: state.term, vote: state.vote, commit: state.commit }.encode_to_vec()
    }

    pub(super) fn into_hard_state(self) -> HardState {
        let mut state = HardState::default();
        (state.term, state.vote, state.commit) = (self.term, self.vote, self.commit);
        state
    }
}

impl StoredSnapshot {
    /// Converts a Raft snapshot. Fails if it was taken during joint consensus, which we never use.
    pub(super) fn from_snapshot(snapshot: &Snapshot) -> Result<Self, LogError> {
        let meta = snapshot.get_metadata();
        let conf = meta.get_conf_state();
        if !conf.voters_outgoing.is_empty() {
            return Err(LogError::Unsupported("a snapshot taken during a membership change"));
        }
        Ok(Self {
            index: meta.index,
            term: meta.term,
            voters: conf.voters.clone(),
            learners: conf.learners.clone(),
            data: snapshot.data.clone(),
        })
    }

    pub(super) fn conf_state(&self) -> ConfState {
        ConfState::from((self.voters.iter().copied(), self.learners.iter().copied()))
    }

    pub(super) fn to_snapshot(&self) -> Snapshot {
        let mut snapshot = Snapshot { data: self.data.clone(), ..Snapshot::default() };
        let meta = snapshot.mut_metadata();
        (meta.index, meta.term) = (self.index, self.term);
        meta.set_conf_state(self.conf_state());
        snapshot
    }
}

#[cfg(test)]
mod tests;
