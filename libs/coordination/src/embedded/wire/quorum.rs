//! Messages that appear only in a quorum's log.

use super::{GrantCommand, WriteCommand};
use prost::Message;

/// One attempt at a write or a grant.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct OnceCommand {
    /// The request and attempt identifiers.
    #[prost(message, required, tag = "1")]
    pub(in crate::embedded) request: RequestImage,
    /// A count of the requests that the state had already seen before the first attempt.
    #[prost(uint64, tag = "2")]
    pub(in crate::embedded) after: u64,
    /// The write, if this is a write request.
    #[prost(message, optional, tag = "3")]
    pub(in crate::embedded) write: Option<WriteCommand>,
    /// The grant, if this is a grant request.
    #[prost(message, optional, tag = "4")]
    pub(in crate::embedded) grant: Option<GrantCommand>,
}

/// A client request.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct RequestImage {
    /// The client id.
    #[prost(fixed64, tag = "1")]
    pub(in crate::embedded) client: u64,
    /// The client's sequence number for the request.
    #[prost(uint64, tag = "2")]
    pub(in crate::embedded) sequence: u64,
    /// The number of the latest attempt.
    #[prost(uint32, tag = "3")]
    pub(in crate::embedded) attempt: u32,
    /// The write's revision or the lease id, once the request has taken effect.
    #[prost(uint64, optional, tag = "4")]
    pub(in crate::embedded) effect: Option<u64>,
}

/// The command that bootstraps a quorum.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct FoundCommand {
    /// The quorum id.
    #[prost(fixed64, tag = "1")]
    pub(in crate::embedded) quorum: u64,
    /// The initial voters.
    #[prost(message, repeated, tag = "2")]
    pub(in crate::embedded) members: Vec<MemberImage>,
}

/// A quorum member.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct MemberImage {
    /// The member id, which identifies its log.
    #[prost(fixed64, tag = "1")]
    pub(in crate::embedded) id: u64,
    /// The advertised address.
    #[prost(string, tag = "2")]
    pub(in crate::embedded) address: String,
    /// False for a learner.
    #[prost(bool, tag = "3")]
    pub(in crate::embedded) is_voter: bool,
    /// The member to remove once this one becomes a voter, or zero for none.
    #[prost(fixed64, tag = "4")]
    pub(in crate::embedded) replaces: u64,
}

/// Raft's `ConfChange`, of which only the context is read.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredChange {
    /// The command that sets or removes a member.
    #[prost(bytes = "vec", tag = "4")]
    pub(in crate::embedded) command: Vec<u8>,
}
