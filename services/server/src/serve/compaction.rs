//! Compaction of the embedded change stream: drops changes that a later change of the same key replaces, up to the
//! position that each shard has published and its rebuild has reached. Kafka's cleaner does the same for its topic.

use ax_changes::{ChangeLog, embedded::EmbeddedLog};
use ax_cluster::{Cluster, Generations, Published};
use ax_model::{Fault, Offset, ShardId};
use ax_store::Store;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio_util::sync::CancellationToken;

/// Time between two checks.
const INTERVAL: Duration = Duration::from_secs(60);
/// Records published since the last compaction that make another one worthwhile.
const MIN_NEW_RECORDS: u64 = 20_000;

/// Compacts until `shutdown`.
pub async fn run(
    log: Arc<EmbeddedLog>,
    cluster: Cluster,
    store: Store,
    shutdown: CancellationToken,
) {
    let mut done = BTreeMap::<u32, u64>::new();
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = tokio::time::sleep(INTERVAL) => {}
        }
        let positions = passed(&cluster, &store, log.partitions()).await;
        let positions = positions.inspect_err(|error| tracing::warn!(%error, "not compacted"));
        for (shard, upto) in positions.unwrap_or_default() {
            let before = done.get(&shard).copied().unwrap_or(0);
            if upto < before + MIN_NEW_RECORDS {
                continue;
            }
            match log.compact(ShardId(shard), Offset(upto)).await {
                Ok(compacted) => {
                    tracing::debug!(shard, ?compacted, "compacted the change stream");
                    done.insert(shard, upto);
                }
                Err(error) => tracing::warn!(shard, %error, "not compacted"),
            }
        }
    }
}

/// By partition: the position that its shards have passed, in all generations that follow the stream.
async fn passed(
    cluster: &Cluster,
    store: &Store,
    partitions: u32,
) -> Result<BTreeMap<u32, u64>, Fault> {
    let mut passed = BTreeMap::new();
    for sharding in Generations::read(store, partitions).await?.following() {
        let hints = cluster.of_generation(sharding.generation).list::<Published>().await?;
        for shard in sharding.all() {
            let hint = hints.iter().find(|hint| hint.value.shard == shard.0);
            let least = passed.entry(sharding.partition_of(shard).0).or_insert(u64::MAX);
            *least = hint.map_or(0, |hint| compactable_position(&hint.value)).min(*least);
        }
    }
    Ok(passed)
}

/// The position that every reader of the shard has passed for good; zero while the shard's position may
/// belong to another stream.
fn compactable_position(hint: &Published) -> u64 {
    match &hint.rebuild {
        _ if !hint.failure.is_empty() => 0,
        Some(rebuild) => rebuild.position.min(hint.position),
        None => hint.position,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_cluster::RebuildProgress;

    #[test]
    fn nothing_is_forgotten_ahead_of_a_rebuild() {
        let hint = Published { position: 100, ..Default::default() };
        let progress = RebuildProgress { position: 7, target: 100, ..Default::default() };
        assert_eq!(compactable_position(&hint), 100);
        assert_eq!(compactable_position(&Published { rebuild: Some(progress), ..hint.clone() }), 7);
        assert_eq!(compactable_position(&Published { failure: "AX-C001: x".into(), ..hint }), 0);
    }
}
