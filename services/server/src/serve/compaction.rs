//! Compacts the embedded change stream by dropping changes that are superseded by a later change
//! with the same key, or by the removal of their repository. Compaction stops at the position that
//! each shard has published and that its rebuild has reached. With Kafka, the log cleaner does this
//! instead.

use ax_changes::{ChangeLog, embedded::EmbeddedLog};
use ax_cluster::{Cluster, Generations, Published};
use ax_model::{CodedError, Offset, ShardId};
use ax_store::Store;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio_util::sync::CancellationToken;

/// Interval between checks.
const INTERVAL: Duration = Duration::from_secs(60);
/// Compaction reads every key, so it waits until the stream has grown by a twentieth, but by no more
/// than this number of records. The removal of a repository ends the wait.
const MAX_NEW_RECORDS: u64 = 20_000;
/// A partition that gains more records than this between two checks is busy, usually with an import.
const BUSY_RECORDS: u64 = 1_000;

/// Compacts the stream periodically until `shutdown` is cancelled.
pub(crate) async fn run(
    log: Arc<EmbeddedLog>,
    cluster: Cluster,
    store: Store,
    shutdown: CancellationToken,
) {
    let mut done = BTreeMap::<u32, u64>::new();
    let mut seen = BTreeMap::<u32, u64>::new();
    for partition in 0..log.partitions() {
        // After an error, the first check compacts the partition, and reports any failure.
        if let Ok(position) = log.compacted_to(ShardId(partition)).await {
            done.insert(partition, position.0);
        }
    }
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = tokio::time::sleep(INTERVAL) => {}
        }
        let positions = passed(&cluster, &store, log.partitions()).await;
        let positions = positions.inspect_err(|error| tracing::warn!(%error, "compaction failed"));
        for (shard, upto) in positions.unwrap_or_default() {
            let before = done.get(&shard).copied().unwrap_or(0);
            let checked = seen.insert(shard, upto).unwrap_or(upto);
            // If the log cannot be read, the compaction reports the error.
            let has_deletion = async || {
                log.has_uncompacted_deletion(ShardId(shard), Offset(upto)).await.unwrap_or(true)
            };
            if !is_due(before, checked, upto) && (is_busy(checked, upto) || !has_deletion().await) {
                continue;
            }
            match log.compact(ShardId(shard), Offset(upto)).await {
                Ok(compacted) => {
                    tracing::debug!(shard, ?compacted, "compacted the change stream");
                    done.insert(shard, upto);
                }
                Err(error) => tracing::warn!(shard, %error, "cannot compact the change stream"),
            }
        }
        if let Err(error) = log.shrink().await {
            tracing::warn!(%error, "cannot shrink the file of the change stream");
        }
    }
}

/// Checks whether to compact a partition, given its positions at the last compaction, at the last
/// check and now. A busy partition must grow by half, or a long import would take quadratic time.
fn is_due(compacted: u64, checked: u64, now: u64) -> bool {
    let usual = (compacted / 20).min(MAX_NEW_RECORDS);
    now > compacted + if is_busy(checked, now) { compacted / 2 } else { usual }
}

fn is_busy(checked: u64, now: u64) -> bool {
    now > checked + BUSY_RECORDS
}

/// Returns, for each partition, the lowest compactable position among its shards in all generations
/// that consume the stream.
async fn passed(
    cluster: &Cluster,
    store: &Store,
    partitions: u32,
) -> Result<BTreeMap<u32, u64>, CodedError> {
    let mut passed = BTreeMap::new();
    for sharding in Generations::read(store, partitions).await?.following() {
        let hints = cluster.for_generation(sharding.generation).list::<Published>().await?;
        for shard in sharding.all() {
            let hint = hints.iter().find(|hint| hint.value.shard == shard.0);
            let least = passed.entry(sharding.partition_for_shard(shard).0).or_insert(u64::MAX);
            *least = hint.map_or(0, |hint| compactable_position(&hint.value)).min(*least);
        }
    }
    Ok(passed)
}

/// Returns the position that every reader of the shard has permanently passed. Returns zero if the
/// shard has failed, because its position may then belong to another stream.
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
    fn busy_partition_waits_until_it_is_quiet_or_has_grown_by_half() {
        assert!(!is_due(100_000, 110_000, 120_000));
        assert!(is_due(100_000, 120_000, 120_010));
        assert!(is_due(100_000, 140_000, 150_001));
        assert!(!is_due(100_000, 105_000, 105_000));
        assert!(is_due(0, 0, 5_000));
    }

    #[test]
    fn compaction_does_not_overtake_a_rebuild() {
        let hint = Published { position: 100, ..Default::default() };
        let progress = RebuildProgress { position: 7, target: 100, ..Default::default() };
        assert_eq!(compactable_position(&hint), 100);
        assert_eq!(compactable_position(&Published { rebuild: Some(progress), ..hint.clone() }), 7);
        assert_eq!(compactable_position(&Published { failure: "AX-C001: x".into(), ..hint }), 0);
    }
}
