//! `/api/v1/generations`. Whatever changes them is a job.

use super::{Call, HttpFault, repos::cluster_of};
use ax_cluster::{
    Cluster, GenerationEntry, GenerationState, Generations, Member, Published, Role, Schema,
    state_name,
};
use ax_model::{Fault, Generation};
use axum::Json;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct GenerationsBody {
    served: u32,
    /// The one that was served before the last switch.
    previous: Option<u32>,
    /// Of the change stream. A number of shards is a multiple of this.
    partitions: u32,
    /// Those that are not dropped, oldest first.
    generations: Vec<GenerationBody>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct GenerationBody {
    generation: u32,
    shards: u32,
    /// The store that has them; null for the cluster's own.
    store: Option<String>,
    /// `following`, `restoring` or `frozen`.
    state: String,
    /// The time of the snapshot that it began as; null when it began empty.
    restored_as_of_ms: Option<i64>,
    /// The generation whose segments it began with; null for none.
    source: Option<u32>,
    /// Version of the format of its segments.
    format: u32,
    /// How its texts are split into words for ranking: `code` or `cjk`.
    tokenizer: String,
    /// Shards that an indexer has begun.
    shards_begun: usize,
    /// The sum of their positions.
    position: u64,
    /// The sum of the changes that they have still to read.
    lag: u64,
    /// Bytes of text whose definitions are not extracted yet.
    unparsed_bytes: u64,
    /// Why shards stand still.
    failures: Vec<String>,
    /// Query nodes that have not loaded it yet.
    loading: Vec<String>,
}

pub(super) async fn list(state: Call) -> Result<Json<GenerationsBody>, HttpFault> {
    let partitions = state.root.sharding().partitions;
    let all = Generations::read(&state.store.0, partitions).await.map_err(Fault::from)?;
    let mut generations = Vec::new();
    for entry in all.entries() {
        if entry.state() != GenerationState::Dropped {
            generations.push(describe(cluster_of(&state)?, &all, entry).await?);
        }
    }
    let (served, previous) = (all.served().generation.0, all.previous().map(|it| it.0));
    Ok(Json(GenerationsBody { served, previous, partitions, generations }))
}

async fn describe(
    cluster: &Cluster,
    all: &Generations,
    entry: &GenerationEntry,
) -> Result<GenerationBody, Fault> {
    let members = cluster.list::<Member>().await?;
    let hints = cluster.of_generation(Generation(entry.generation)).list::<Published>().await?;
    let hints = hints.iter().map(|hint| &hint.value);
    let is_loading = |it: &Member| {
        it.role() == Role::Query
            && it.level > 0
            && !it.draining
            && !it.generations.contains(&entry.generation)
    };
    let Schema { format, tokenizer } = all.schema(Generation(entry.generation));
    Ok(GenerationBody {
        source: Some(entry.source).filter(|source| *source != 0),
        format,
        tokenizer,
        generation: entry.generation,
        shards: entry.shards,
        store: Some(entry.store.clone()).filter(|url| !url.is_empty()),
        state: state_name(entry),
        restored_as_of_ms: Some(entry.restored_as_of_ms).filter(|at_ms| *at_ms != 0),
        shards_begun: hints.len(),
        position: hints.clone().map(|it| it.position).sum(),
        lag: hints.clone().map(|it| it.lag).sum(),
        unparsed_bytes: hints.clone().map(|it| it.unparsed_bytes).sum(),
        failures: hints
            .filter(|it| !it.failure.is_empty())
            .map(|it| format!("shard {}: {}", it.shard, it.failure))
            .collect(),
        loading: members
            .into_iter()
            .map(|it| it.value)
            .filter(is_loading)
            .map(|it| it.id)
            .collect(),
    })
}
