//! Records that the roles share through the coordination store: members, shard assignments,
//! registered repositories and ingest progress.
//!
//! The main types are [`Cluster`], a typed view of a [`ax_coordination::Coordination`] store, and
//! [`Table`], a live copy of one record type that stays readable while the store is unavailable.
//! [`replication`] backs up to the object store the records that would otherwise exist only in the
//! coordination store. Acting on the records is left to the services.

pub mod access;
mod cluster;
mod connections;
mod drain;
mod facts_proto;
mod generation_watch;
mod generations;
mod journal;
mod level;
mod lock;
mod membership;
mod mirrors;
pub mod monitors;
mod record;
mod record_table;
pub mod replication;
mod selection;
pub mod standby;
mod submit;
mod table;

pub use cluster::{Cluster, ClusterError, PutOutcome, Stored};

pub use drain::confirms_drains;
pub use facts_proto::{facts_from_proto, facts_to_proto, registered_facts};
pub use generation_watch::GenerationWatch;
pub use generations::{Generations, state_name};
pub use journal::Cursor;
pub use level::{LEVEL, PLUGINS as PLUGINS_LEVEL, STORED_LISTS as STORED_LISTS_LEVEL};
pub use lock::{Lock, LockHolder};
pub use membership::Membership;

pub use record::{ELECTION_KEY, Record, SCHEDULED_JOB, role_name, shard_key};
pub use record_table::{SnapshotField, SnapshotVisitor, visit_snapshot_fields};
pub use selection::selection_hash;
pub use table::{Row, Rows, Table};

pub use ax_coordination::UsageWatch;
pub use ax_proto::cluster::{
    Assignment, BranchPosition, Cause, DrainRequest, GenerationEntry, GenerationState,
    IngestCheckpoint, IngestProgress, IngestRequest, KeptState, Member, MirrorCopy, Overtaken,
    ParserCrash, PendingEmission, Published, PurgeOrder, PurgeReceipt, PurgeStart, PurgedContent,
    PurgedPath, RebuildProgress, RebuildRequest, Registration, RepositoryFacts, Role, Schema,
    Shape, StreamMark,
};
pub use ax_proto::connections::Connection;
pub use ax_proto::jobs;
