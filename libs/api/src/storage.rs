//! Response types for the storage usage of a node's data directory and of the object store.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The storage usage as last measured by the responding node.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StorageBody {
    /// Id of the node whose data directory `disk` describes.
    pub node: String,
    /// The node's data directory. Null while the first measurement is still running.
    pub disk: Option<DiskUsageBody>,
    /// The object store. Null while the first measurement is still running.
    pub store: Option<StoreUsageBody>,
}

/// The disk usage of a node's data directory.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DiskUsageBody {
    /// Time when the measurement started, in Unix milliseconds.
    pub measured_at_ms: i64,
    /// The reason why the measurement failed, in which case all sizes are zero. Empty on success.
    pub failure: String,
    /// Size of the file system that holds the data directory, in bytes.
    pub capacity_bytes: u64,
    /// Space on that file system that is available to the node, in bytes.
    pub available_bytes: u64,
    /// Space allocated to the data directory, in bytes. This is the sum of `parts`.
    pub used_bytes: u64,
    /// The parts of the data directory. A hard-linked file belongs to the first part that has it.
    pub parts: Vec<DiskPartBody>,
}

/// The disk usage of one part of the data directory.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DiskPartBody {
    /// Name of the part, such as `segment cache`, `change log` or `other`.
    pub name: String,
    /// Allocated space, in bytes.
    pub bytes: u64,
}

/// The contents of the object store, by kind of object.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StoreUsageBody {
    /// Time when the measurement started, in Unix milliseconds.
    pub measured_at_ms: i64,
    /// The reason why the measurement failed, in which case all sizes are zero. Empty on success.
    pub failure: String,
    /// Segments in the newest manifest of each shard.
    pub current_segments: ObjectUsageBody,
    /// Segments that are retained for restores, snapshots and slow readers, or not yet published.
    pub replaced_segments: ObjectUsageBody,
    /// Manifests and their archives.
    pub manifests: ObjectUsageBody,
    /// Texts that are too large for the change stream.
    pub large_texts: ObjectUsageBody,
    /// All other objects, such as records, plugins and quarantined changes.
    pub other: ObjectUsageBody,
    /// Generations that are not counted, because they are in another store.
    pub uncounted_generations: Vec<u32>,
}

/// The size of a group of objects.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ObjectUsageBody {
    /// Total size as stored, in bytes.
    pub bytes: u64,
    /// Number of objects.
    pub num_objects: u64,
}
