//! Types of the endpoints for rebuilds, drains and generations.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct RebuildsBody {
    /// The requested rebuilds, by shard.
    pub shards: Vec<AskedRebuildBody>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct AskedRebuildBody {
    pub shard: u32,
    /// It is done once `/api/v1/status` says that the shard is `rebuilt` to this number.
    pub number: u64,
    /// It had been requested or begun before.
    pub already: bool,
    /// Number of positions that the stream has for the shard; null when it does not answer.
    pub stream_positions: Option<u64>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DrainBody {
    /// Even if it is the last of its role.
    pub force: bool,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DrainingBody {
    /// Ids of those that drain. They have ended when `/api/v1/status` lists them no more.
    pub members: Vec<String>,
    /// Those of them whose release confirms a drain.
    pub confirming: Vec<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DrainedBody {
    /// The process has confirmed that its work is handed over.
    pub done: bool,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GenerationsBody {
    pub served: u32,
    /// The one that was served before the last switch.
    pub previous: Option<u32>,
    /// Of the change stream. A number of shards is a multiple of this.
    pub partitions: u32,
    /// Those that are not dropped, oldest first.
    pub generations: Vec<GenerationBody>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GenerationBody {
    pub generation: u32,
    pub shards: u32,
    /// The store that has them; null for the cluster's own.
    pub store: Option<String>,
    /// `following`, `restoring` or `frozen`.
    pub state: String,
    /// The time of the snapshot that it began as; null when it began empty.
    pub restored_as_of_ms: Option<i64>,
    /// The generation whose segments it began with; null for none.
    pub source: Option<u32>,
    /// Version of the format of its segments.
    pub format: u32,
    /// How its texts are split into words for ranking: `code` or `cjk`.
    pub tokenizer: String,
    /// Shards that an indexer has begun.
    pub shards_begun: usize,
    /// The sum of their positions.
    pub position: u64,
    /// The sum of the changes that they have still to read.
    pub lag: u64,
    /// Bytes of text whose definitions are not extracted yet.
    pub unparsed_bytes: u64,
    /// Why shards stand still.
    pub failures: Vec<String>,
    /// Query nodes that have not loaded it yet.
    pub loading: Vec<String>,
}
