//! Request and response types for rebuilds, drains and generations.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The response to a rebuild request.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct RebuildsBody {
    /// The requested rebuilds, one per shard.
    pub shards: Vec<AskedRebuildBody>,
}

/// The requested rebuild of one shard.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct AskedRebuildBody {
    /// Shard number.
    pub shard: u32,
    /// Rebuild number. The rebuild is complete once the shard's `rebuilt` in `/api/v1/status`
    /// reaches this number.
    pub number: u64,
    /// Whether the rebuild had already been requested or started.
    pub already: bool,
    /// Number of positions that the change stream holds for the shard. If zero, the rebuilt shard
    /// will be empty. Null if the stream is unavailable.
    pub stream_positions: Option<u64>,
}

/// A request to drain a process.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DrainBody {
    /// Whether to drain even the last process of a role, or a coordinator needed for quorum.
    pub force: bool,
}

/// The response to a drain request.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DrainingBody {
    /// Ids of the draining members. A member has exited once `/api/v1/status` no longer lists it.
    pub members: Vec<String>,
    /// Ids of the draining members whose release supports drain confirmation.
    pub confirming: Vec<String>,
}

/// The status of a drain.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DrainedBody {
    /// Whether the process has confirmed that it handed over its work.
    pub done: bool,
}

/// The generations of the index.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GenerationsBody {
    /// The generation that currently serves queries.
    pub served: u32,
    /// The generation that was served before the last switch, if any.
    pub previous: Option<u32>,
    /// Number of change stream partitions. Every shard count is a multiple of this number.
    pub partitions: u32,
    /// All generations that have not been dropped, oldest first.
    pub generations: Vec<GenerationBody>,
}

/// A generation: a complete copy of the index, with its own shards.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GenerationBody {
    /// Generation number.
    pub generation: u32,
    /// Number of shards.
    pub shards: u32,
    /// URL of the object store that holds the shards. Null for the cluster's own store.
    pub store: Option<String>,
    /// State of the generation: `following`, `restoring` or `frozen`.
    pub state: String,
    /// Time of the snapshot that it was restored from, in Unix milliseconds. Null if not restored.
    pub restored_as_of_ms: Option<i64>,
    /// The generation whose segments seeded this one, if any.
    pub source: Option<u32>,
    /// Version of the segment format.
    pub format: u32,
    /// Tokenizer that splits text into words for ranking: `code` or `cjk`.
    pub tokenizer: String,
    /// Number of shards that an indexer has started on.
    pub shards_begun: usize,
    /// Sum of the shards' change stream positions.
    pub position: u64,
    /// Total number of changes that the shards have yet to read.
    pub lag: u64,
    /// Bytes of text whose symbol definitions have not been extracted yet.
    pub unparsed_bytes: u64,
    /// An error message for each stalled shard.
    pub failures: Vec<String>,
    /// Ids of the query nodes that have not loaded this generation yet.
    pub loading: Vec<String>,
}
