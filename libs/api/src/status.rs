//! Types of the endpoints for the cluster status and the quarantine.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The JSON of the status.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StatusBody {
    pub node: NodeBody,
    pub coordination: CoordinationBody,
    pub store: StoreBody,
    /// The generation that `shards` are of.
    pub generation: u32,
    /// The time that it shows, in milliseconds since 1970; null unless it is frozen.
    pub frozen_as_of_ms: Option<i64>,
    /// Why the last scheduled snapshot failed; empty when it did not.
    pub snapshot_failure: String,
    /// The id of the coordinator that leads; empty when none is known.
    pub leader: String,
    pub members: Vec<MemberBody>,
    pub shards: Vec<ShardStatusBody>,
    pub repositories: Vec<ImportBody>,
    /// The first quarantined changes of each shard.
    pub quarantined: Vec<QuarantinedBody>,
    /// How many there are in all.
    pub num_quarantined: usize,
    /// Shards whose quarantine could not be listed.
    pub quarantine_unknown: Vec<u32>,
    /// Repositories that are in the index but are not registered, so they are never updated.
    pub unregistered: Vec<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct NodeBody {
    pub id: String,
    pub version: String,
    pub ready: bool,
    pub why_not: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CoordinationBody {
    pub configured: bool,
    /// It has answered since this node started; what follows may be older than its last answer.
    pub seen: bool,
    /// How full it is; null when it has no bound of its own, or has not reported it.
    pub usage: Option<UsageBody>,
    /// What is wrong with it, and what to do; empty when nothing is.
    pub failure: String,
    /// Lost records that are being restored from the object store.
    pub missing: u64,
    /// How many records were restored the last time.
    pub restored: u64,
    /// When that was, in milliseconds since 1970; zero for never.
    pub restored_at_ms: i64,
}

/// The object store, as this node reaches it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StoreBody {
    /// What is wrong with it; empty when nothing is.
    pub failure: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct UsageBody {
    /// On its disk.
    pub bytes: u64,
    /// Of those, in use.
    pub used_bytes: u64,
    /// The number of bytes at which it refuses writes; null when it does not report that.
    pub quota_bytes: Option<u64>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct MemberBody {
    pub id: String,
    pub role: String,
    pub grpc: String,
    pub http: String,
    pub version: String,
    pub started_at_ms: i64,
    pub weight: u32,
    pub draining: bool,
    /// What its release can do; see docs/upgrade.md.
    pub level: u32,
    /// Why a query node cannot load one of its shards. Empty if it can load all of them.
    pub failure: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ShardStatusBody {
    pub shard: u32,
    pub indexer: String,
    pub assigned_epoch: u64,
    pub term: u64,
    pub published: Option<PublishedBody>,
    pub here: Option<HereBody>,
    /// Why this node cannot load the shard's newest version. Empty if it can.
    pub load_failure: String,
    pub replicas: Vec<String>,
}

/// The newest hint of a manifest.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PublishedBody {
    pub manifest_version: u64,
    pub position: u64,
    pub epoch: u64,
    pub lag: u64,
    /// Why the shard does not advance; empty when it does.
    pub failure: String,
    /// What is wrong although it advances.
    pub warning: String,
    /// Segments that are missing or corrupt in the object store, and have not been repaired yet.
    pub damaged_segments: Vec<String>,
    /// Which rebuild its segments come from; zero for those built first.
    pub rebuilt: u64,
    pub rebuild: Option<RebuildBody>,
}

/// A rebuild under way.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct RebuildBody {
    pub number: u64,
    pub position: u64,
    pub target: u64,
    pub percent: u64,
    pub began_at_ms: i64,
    pub reason: String,
}

/// The view open on this node.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct HereBody {
    pub manifest_version: u64,
    pub position: u64,
    pub epoch: u64,
    pub num_segments: u64,
    pub live_docs: u64,
    pub dead_docs: u64,
    pub text_bytes: u64,
    pub index_bytes: u64,
    /// Files whose definitions are not extracted yet.
    pub num_unparsed: u64,
    /// Bytes of their text.
    pub unparsed_bytes: u64,
    pub committed_at_ms: i64,
    pub published_at_ms: i64,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ImportBody {
    pub name: String,
    pub source: String,
    pub removing: bool,
    pub phase: String,
    pub files_done: u64,
    pub files_total: u64,
    pub bytes_done: u64,
    pub remaining_ms: i64,
    pub failure: String,
    pub version: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct QuarantinedBody {
    pub shard: u32,
    pub offset: u64,
    pub code: String,
    pub reason: String,
    pub key: String,
    pub at_ms: i64,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ReplayedBody {
    /// Token to wait for: the replayed change is applied there.
    pub version: String,
}
