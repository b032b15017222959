//! The indexer: reads the changes of the shards that are assigned to it, builds segments and publishes manifests.
//! The main type is [`Indexer`], which runs a worker for each shard; the pure [`fold::fold`] turns a batch of records
//! into what a segment holds. A worker keeps no state of its own: to take a shard over, it reads one manifest and
//! seeks in the stream.
//!
//! `worker` has the order of the steps. `fold` and `build` turn changes into segments, `compaction` keeps these few and
//! clean, and `rebuild` decides when a shard begins anew. `status` is what others hear of a shard.
//!
//! Who indexes what is left to the coordinator, the format of segments to `ax-engine`, and the safety of manifests to
//! `ax-store`.

mod announce;
mod assignments;
mod batch_collector;
mod build;
mod compaction;
mod config;
mod deps;
mod error;
pub mod fold;
mod grace_period;
mod lost_texts;
mod prepare_reader;
pub mod rebuild;
mod seed;
mod segment_repair;
mod service;
mod slow_store_calls;
mod stale_writes;
mod stall_detector;
mod status;
mod store_check;
mod stream_completeness;
mod trace;
mod worker;

pub use config::IndexerConfig;
pub use deps::IndexerDeps;
pub use error::IndexerError;
pub use service::Indexer;
pub use status::Health;
