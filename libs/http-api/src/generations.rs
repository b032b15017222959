//! `/api/v1/generations`: lists generations. Changes to them are submitted as jobs.

use crate::{CallerContext, HttpError, coordination::require_cluster};
use ax_api::cluster::{GenerationBody, GenerationsBody};
use ax_cluster::{
    Cluster, GenerationEntry, GenerationState, Generations, Member, Published, Role, Schema,
    state_name,
};
use ax_model::{CodedError, Generation};
use axum::Json;

pub(super) async fn list(state: CallerContext) -> Result<Json<GenerationsBody>, HttpError> {
    let partitions = state.root.sharding().partitions;
    let all = Generations::read(&state.store.0, partitions).await.map_err(CodedError::from)?;
    let mut generations = Vec::new();
    for entry in all.entries() {
        if entry.state() != GenerationState::Dropped {
            generations.push(describe(require_cluster(&state)?, &all, entry).await?);
        }
    }
    let (served, previous) = (all.served().generation.0, all.previous().map(|it| it.0));
    Ok(Json(GenerationsBody { served, previous, partitions, generations }))
}

async fn describe(
    cluster: &Cluster,
    all: &Generations,
    entry: &GenerationEntry,
) -> Result<GenerationBody, CodedError> {
    let members = cluster.list::<Member>().await?;
    let hints = cluster.for_generation(Generation(entry.generation)).list::<Published>().await?;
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
