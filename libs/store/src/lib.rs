//! Stores each shard's segments and manifest chain in an object store: a local directory or a cloud
//! bucket. The main types are [`Store`], opened from a [`StoreConfig`], and [`ShardStore`], which
//! publishes, reads and garbage collects one shard. [`chain`] defines how conditional creates and
//! epochs ensure that only one writer can publish. Shard assignment, the timing of writes and the
//! segment format belong to other crates.

mod account_lists;
mod archive;
mod backends;
mod blobs;
mod broken_chain;
pub mod chain;
pub mod collector;
mod error;
#[cfg(feature = "test-support")]
pub mod faults;
mod head_repair;
mod just_verified;
mod layout;
mod local_sources;
pub mod manifest;
mod objects;
mod packing;
mod plugins;
mod probe;
mod quarantine;
mod records;
mod retry;
mod scip;
mod segments;
mod shard;
mod snapshots;
mod standby;
mod store;
mod usage;

pub use backends::{
    AzureConfig, Backend, GoogleConfig, S3Config,
    config::{Secret, StoreConfig},
};
pub use blobs::{BlobSweep, BlobWriter, SweptBlobs};
pub use chain::{Link, rebuild::RebuildStart};
pub use collector::{CollectPolicy, CollectReport, Collector, Pins};
pub use error::StoreError;
pub use head_repair::HeadState;
pub use layout::{ArchiveId, RecordId, epoch_of_segment, segment_id};
pub use local_sources::{LocalSegmentSources, local_folder, matches_entry};
pub use packing::{
    Compression,
    frame_table::{SMALL_FRAME_BYTES, may_have_frame_table},
};
pub use quarantine::Quarantined;
pub use records::{RecordVersion, StoredRecord};
pub use retry::RetryPolicy;
pub use scip::{ListedParts, ListedUploads, ScipStore, UploadKey};
pub use segments::{FrameReader, ListedSegment};
pub use shard::ShardStore;
pub use snapshots::{Snapshot, Snapshots, is_snapshot_name};
pub use store::{Store, other_stores::OpenStore};
pub use usage::{ObjectUsage, StoreUsage};
