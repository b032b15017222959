//! Types of the endpoints for snapshots.

use ax_proto::jobs::Schedule;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The snapshots of a store.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SnapshotList {
    /// Oldest first.
    pub snapshots: Vec<SnapshotSummary>,
    /// What is wrong with those that cannot be read. No garbage is collected until they are deleted.
    pub damaged: Vec<String>,
    pub schedule: Option<Schedule>,
}

/// One snapshot, with what is in it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SnapshotDetails {
    pub snapshot: SnapshotSummary,
    pub shards: Vec<SnapshotShard>,
    /// Their names.
    pub repositories: Vec<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SnapshotSummary {
    pub name: String,
    pub at_ms: i64,
    /// Nobody named it, so that it expires.
    pub automatic: bool,
    pub generation: u32,
    pub num_shards: u32,
    pub num_segments: usize,
    /// Of its segments, which it shares with the index and with other snapshots.
    pub stored_bytes: u64,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SnapshotShard {
    pub shard: u32,
    pub manifest_version: u64,
    pub position: u64,
    pub num_segments: usize,
}
