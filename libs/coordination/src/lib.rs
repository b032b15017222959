//! A small, strongly consistent key-value store with compare-and-set, leases and watches.
//!
//! The main type is the [`Coordination`] trait. It is implemented for etcd ([`etcd`]) and by an
//! embedded Raft store ([`embedded`]), which runs either in one process or as a
//! [quorum](embedded::quorum) of several. [`election`] builds leader election and fencing terms on
//! top. This crate has no concept of shards.

pub mod election;
pub mod embedded;
pub mod etcd;
mod lease;
mod store;
mod usage;

pub use lease::LeaseKeeper;
pub use store::{
    CasOutcome, Coordination, CoordinationError, Entry, Event, Expect, Guard, LeaseId, Listing,
    MAX_KEY_BYTES, MAX_VALUE_BYTES, Revision, Usage, Watch, Write, WriteOp,
};
pub use usage::UsageWatch;
