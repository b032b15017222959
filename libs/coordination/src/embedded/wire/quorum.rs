//! What only the log of a quorum has.

use super::{GrantCommand, WriteCommand};
use prost::Message;

/// One attempt at a write or a grant.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct OnceCommand {
    /// Which request and attempt it is.
    #[prost(message, required, tag = "1")]
    pub(in crate::embedded) request: RequestImage,
    /// A number of requests that the state had seen before the first attempt.
    #[prost(uint64, tag = "2")]
    pub(in crate::embedded) after: u64,
    /// The write, if it is one.
    #[prost(message, optional, tag = "3")]
    pub(in crate::embedded) write: Option<WriteCommand>,
    /// The grant, if it is one.
    #[prost(message, optional, tag = "4")]
    pub(in crate::embedded) grant: Option<GrantCommand>,
}

/// A request of a client.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct RequestImage {
    /// The client.
    #[prost(fixed64, tag = "1")]
    pub(in crate::embedded) client: u64,
    /// Its number among the client's requests.
    #[prost(uint64, tag = "2")]
    pub(in crate::embedded) sequence: u64,
    /// The latest attempt.
    #[prost(uint32, tag = "3")]
    pub(in crate::embedded) attempt: u32,
    /// The revision of the write or the id of the lease, once it has taken effect.
    #[prost(uint64, optional, tag = "4")]
    pub(in crate::embedded) effect: Option<u64>,
}

/// The beginning of a quorum.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct FoundCommand {
    /// Its identity.
    #[prost(fixed64, tag = "1")]
    pub(in crate::embedded) quorum: u64,
    /// Its first voters.
    #[prost(message, repeated, tag = "2")]
    pub(in crate::embedded) members: Vec<MemberImage>,
}

/// A member.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct MemberImage {
    /// Identity of its log.
    #[prost(fixed64, tag = "1")]
    pub(in crate::embedded) id: u64,
    /// Where it is reached.
    #[prost(string, tag = "2")]
    pub(in crate::embedded) address: String,
    /// False for a learner.
    #[prost(bool, tag = "3")]
    pub(in crate::embedded) is_voter: bool,
    /// The member to remove once this one votes; zero for none.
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
