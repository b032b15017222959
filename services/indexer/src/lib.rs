//! The indexer reads the changes for its assigned shards, builds segments and publishes manifests.
//! The main type is [`Indexer`], which runs one worker per shard. The pure function [`fold::fold`]
//! turns a batch of records into the contents of a segment. Workers are stateless: to take over a
//! shard, a worker reads one manifest and seeks to its position in the stream.
//!
//! `worker` contains the main loop. `fold` and `build` turn changes into segments, `compaction`
//! merges and cleans up segments, and `rebuild` decides when to rebuild a shard. `status` reports
//! each shard's state to the rest of the cluster.
//!
//! The coordinator assigns shards, `ax-engine` defines the segment format, and `ax-store` makes
//! publishing manifests safe.

mod assignments;
mod batch_collector;
mod build;
mod compaction;
mod config;
mod deps;
mod error;
pub mod fold;
mod grace_period;
pub mod rebuild;
mod service;
mod stale_writes;
mod status;
mod stream_completeness;
mod trace;
mod worker;

pub use config::IndexerConfig;
pub use deps::IndexerDeps;
pub use error::IndexerError;
pub use service::Indexer;
pub use status::Health;
