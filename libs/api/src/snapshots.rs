//! Response types for snapshots.

use ax_proto::jobs::Schedule;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The snapshots in an object store.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SnapshotList {
    /// The readable snapshots, oldest first.
    pub snapshots: Vec<SnapshotSummary>,
    /// An error for each unreadable snapshot. Garbage collection is paused until they are deleted.
    pub damaged: Vec<String>,
    /// The schedule for automatic snapshots, if there is one.
    pub schedule: Option<Schedule>,
}

/// A snapshot and its contents.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SnapshotDetails {
    /// The snapshot's name, time and size.
    pub snapshot: SnapshotSummary,
    /// The state of each shard that had published a manifest.
    pub shards: Vec<SnapshotShard>,
    /// Names of the registered repositories, sorted.
    pub repositories: Vec<String>,
}

/// The summary of a snapshot.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SnapshotSummary {
    /// Name of the snapshot.
    pub name: String,
    /// Time of the snapshot, in Unix milliseconds.
    pub at_ms: i64,
    /// Whether the snapshot was created without a name, and therefore expires.
    pub automatic: bool,
    /// The generation that was being served at that time.
    pub generation: u32,
    /// Number of shards in that generation.
    pub num_shards: u32,
    /// Number of segments that the snapshot references.
    pub num_segments: usize,
    /// Size of its segments in bytes. Segments are shared with the index and other snapshots.
    pub stored_bytes: u64,
}

/// The state of one shard in a snapshot.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SnapshotShard {
    /// Shard number.
    pub shard: u32,
    /// Version of the shard's manifest.
    pub manifest_version: u64,
    /// Position in the change stream up to which changes had been applied.
    pub position: u64,
    /// Number of segments in the shard.
    pub num_segments: usize,
}
