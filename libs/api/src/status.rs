//! Response types for the cluster status and quarantined changes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The cluster status as seen by the responding node.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StatusBody {
    /// The node that produced this response.
    pub node: NodeBody,
    /// The state of the coordination store.
    pub coordination: CoordinationBody,
    /// The health of the object store.
    pub store: StoreBody,
    /// The generation that `shards` describes.
    pub generation: u32,
    /// Point in time at which the generation is frozen, in Unix milliseconds. Null if not frozen.
    pub frozen_as_of_ms: Option<i64>,
    /// Error from the last scheduled snapshot. Empty if it did not fail.
    pub snapshot_failure: String,
    /// The state of a standby region. Null if this cluster is a primary.
    pub standby: Option<StandbyBody>,
    /// Id of the leading coordinator. Empty if unknown.
    pub leader: String,
    /// The members of the cluster.
    pub members: Vec<MemberBody>,
    /// The status of each shard.
    pub shards: Vec<ShardStatusBody>,
    /// The registered repositories and their import progress.
    pub repositories: Vec<ImportBody>,
    /// Number of imported repositories that `brief` has omitted from `repositories`.
    pub num_omitted: usize,
    /// The first 20 quarantined changes of each shard.
    pub quarantined: Vec<QuarantinedBody>,
    /// Total number of quarantined changes.
    pub num_quarantined: usize,
    /// Shards whose quarantined changes could not be listed.
    pub quarantine_unknown: Vec<u32>,
    /// Repositories that are in the index but are not registered, so they are never updated.
    pub unregistered: Vec<String>,
}

/// The node that produced a status response.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct NodeBody {
    /// Id of the node.
    pub id: String,
    /// Version of the binary.
    pub version: String,
    /// Whether the node is ready to serve queries.
    pub ready: bool,
    /// The reason why the node is not ready. Empty if it is ready.
    pub why_not: String,
}

/// The state of the coordination store as seen by this node.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CoordinationBody {
    /// Whether this node uses a coordination store.
    pub configured: bool,
    /// Whether this node has read from the coordination store since it started. During an outage,
    /// the status shows the last known state.
    pub seen: bool,
    /// Storage usage. Null if the store has no size limit of its own, or has not reported usage.
    pub usage: Option<UsageBody>,
    /// The current error and its remedy. Empty if the store is healthy.
    pub failure: String,
    /// Number of lost records that are being restored from the object store.
    pub missing: u64,
    /// Number of records that the last restore recovered.
    pub restored: u64,
    /// Time of the last restore, in Unix milliseconds. Zero if there was none.
    pub restored_at_ms: i64,
}

/// How far a standby region is behind its primary.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StandbyBody {
    /// Age of the copy, in milliseconds. Null until the first copy is complete.
    pub lag_ms: Option<i64>,
    /// The primary's time up to which the index is copied, in Unix milliseconds.
    pub index_as_of_ms: i64,
    /// The primary's time up to which permissions and purges are applied, in Unix milliseconds.
    pub permissions_as_of_ms: i64,
    /// The reason why searches are refused. Empty if they are served.
    pub refusal: String,
    /// The reason why the last copy failed. Empty if it succeeded.
    pub failure: String,
    /// Bytes that the running copy has transferred.
    pub bytes_done: u64,
    /// Bytes that the running copy needs. Zero if none is running.
    pub bytes_total: u64,
    /// Whether a promotion has begun. The copying has then stopped.
    pub promoting: bool,
}

/// The health of the object store as seen by this node.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StoreBody {
    /// The reason why this node cannot read the object store. Empty if it can.
    pub failure: String,
}

/// The storage usage of the coordination store.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct UsageBody {
    /// Size on disk, in bytes.
    pub bytes: u64,
    /// The part of `bytes` that is in use.
    pub used_bytes: u64,
    /// Size in bytes at which the store rejects writes. Null if it does not report a quota.
    pub quota_bytes: Option<u64>,
}

/// A cluster member: one role of a running process.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct MemberBody {
    /// Member id, unique to this run of the process.
    pub id: String,
    /// The member's role: `ingest`, `indexer`, `coordinator` or `query`.
    pub role: String,
    /// Address of the gRPC server. Empty if there is none.
    pub grpc: String,
    /// Address of the HTTP server. Empty if there is none.
    pub http: String,
    /// Version of the binary.
    pub version: String,
    /// Start time of the process, in Unix milliseconds.
    pub started_at_ms: i64,
    /// Relative share of the shards to assign to this member. Normally 1.
    pub weight: u32,
    /// Whether the member is handing over its work before it exits.
    pub draining: bool,
    /// Feature level of the member's release. See docs/guides/upgrade.md.
    pub level: u32,
    /// The reason why a query node cannot load one of its shards. Empty if it can load them all.
    pub failure: String,
}

/// The status of one shard.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ShardStatusBody {
    /// Shard number.
    pub shard: u32,
    /// Id of the assigned indexer. Empty if the shard is unassigned.
    pub indexer: String,
    /// Fencing epoch of the assignment. It increases whenever the indexer changes.
    pub assigned_epoch: u64,
    /// Term of the leader that made the assignment.
    pub term: u64,
    /// The latest state that the indexer has published. Null if unknown.
    pub published: Option<PublishedBody>,
    /// The version that is open on this node. Null if the shard is not open here.
    pub here: Option<HereBody>,
    /// The reason why this node cannot load the shard's newest version. Empty if it can.
    pub load_failure: String,
    /// Ids of the query nodes to try for this shard, in order. Always includes this node.
    pub replicas: Vec<String>,
}

/// The state of a shard according to its indexer's latest publish notification.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PublishedBody {
    /// Version of the shard's manifest.
    pub manifest_version: u64,
    /// Position in the change stream up to which changes have been applied.
    pub position: u64,
    /// Epoch of the indexer that wrote the manifest.
    pub epoch: u64,
    /// Number of change stream records that the shard has yet to read.
    pub lag: u64,
    /// The reason why the shard is stalled. Empty if it is not.
    pub failure: String,
    /// A problem that does not stall the shard. Empty if there is none.
    pub warning: String,
    /// Segments that are missing or corrupt in the object store, and have not been repaired yet.
    pub damaged_segments: Vec<String>,
    /// Bytes of text whose symbol definitions are being extracted again after an upgrade. The old
    /// definitions are served in the meantime.
    pub outdated_bytes: u64,
    /// Number of the rebuild that produced the current segments. Zero if never rebuilt.
    pub rebuilt: u64,
    /// The rebuild in progress, if any.
    pub rebuild: Option<RebuildBody>,
}

/// A shard rebuild in progress.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct RebuildBody {
    /// Rebuild number.
    pub number: u64,
    /// Position in the change stream that the rebuild has reached.
    pub position: u64,
    /// Position at which the new segments replace the old ones.
    pub target: u64,
    /// Progress towards `target`, from 0 to 100.
    pub percent: u64,
    /// Start time of the rebuild, in Unix milliseconds.
    pub began_at_ms: i64,
    /// The reason for the rebuild, as a stable code and a message.
    pub reason: String,
}

/// The version of a shard that is open on this node.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct HereBody {
    /// Version of the shard's manifest.
    pub manifest_version: u64,
    /// Position in the change stream up to which changes have been applied.
    pub position: u64,
    /// Epoch of the indexer that wrote the manifest.
    pub epoch: u64,
    /// Number of segments.
    pub num_segments: u64,
    /// Number of documents that are visible to searches.
    pub live_docs: u64,
    /// Number of documents that newer changes have replaced or deleted.
    pub dead_docs: u64,
    /// Size of the text of all documents, live or dead, in bytes.
    pub text_bytes: u64,
    /// Size of the segment files, including the text, in bytes.
    pub index_bytes: u64,
    /// Number of files whose symbol definitions have not been extracted yet.
    pub num_unparsed: u64,
    /// Bytes of text whose symbol definitions have not been extracted yet.
    pub unparsed_bytes: u64,
    /// Newest commit time among the applied changes, in Unix milliseconds.
    pub committed_at_ms: i64,
    /// Time when the manifest was written, in Unix milliseconds.
    pub published_at_ms: i64,
}

/// A registered repository and its import progress.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ImportBody {
    /// Name of the repository.
    pub name: String,
    /// URL or path that the repository is read from, without credentials.
    pub source: String,
    /// Whether the repository's removal has been requested.
    pub removing: bool,
    /// Current step of the import, such as `fetching` or `done`. Empty if none is reported.
    pub phase: String,
    /// Number of files processed so far.
    pub files_done: u64,
    /// Total number of files to process. Zero while unknown.
    pub files_total: u64,
    /// Number of bytes processed so far.
    pub bytes_done: u64,
    /// Estimated time remaining, in milliseconds. Negative while unknown.
    pub remaining_ms: i64,
    /// Code and message of the last error. Empty if there is none.
    pub failure: String,
    /// Version token of the changes imported so far.
    pub version: String,
}

/// A change that an indexer quarantined because it could not be applied.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct QuarantinedBody {
    /// Shard number.
    pub shard: u32,
    /// Offset of the record in the change stream.
    pub offset: u64,
    /// Stable error code of the cause.
    pub code: String,
    /// Human-readable description of the cause.
    pub reason: String,
    /// Key of the record, with NUL separators shown as `:`.
    pub key: String,
    /// Time when the change was quarantined, in Unix milliseconds.
    pub at_ms: i64,
}

/// The response to a request to replay a quarantined change.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ReplayedBody {
    /// Version token. Pass it as `wait_for` to get results that include the replayed change.
    pub version: String,
}
