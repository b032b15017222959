//! Deletes large texts that no record of the change stream names any more. `ax-store` makes that safe; this module
//! decides when to do it, and reads the stream.
//!
//! A sweep reads the whole stream. So it is rare, and skipped while no text is old enough. It deletes nothing while the
//! stream is not the one that the shards were built from, since a person may be about to repair that. Nor
//! does it begin beside an older release, whose indexers would not find the texts of the new era.

use crate::CoordinatorConfig;
use ax_changes::{ChangeLog, LogError, ReadLimits};
use ax_cluster::{Cluster, Generations, replication::ReplicationError};
use ax_model::{Code, Fault, Offset, ShardId};
use ax_store::{BlobSweep, ShardStore, Store, StoreError, SweptBlobs};
use futures::future::BoxFuture;
use std::{sync::Arc, time::Duration};

/// Opens the change stream. Only a sweep opens it, so that a coordinator works without the stream.
pub type OpenLog =
    Arc<dyn Fn() -> BoxFuture<'static, Result<Arc<dyn ChangeLog>, String>> + Send + Sync>;

/// Wait after a sweep that failed.
const RETRY_AFTER: Duration = Duration::from_secs(10 * 60);
/// Longest time between two checks whether a sweep is due.
const CHECK_EVERY: Duration = Duration::from_secs(3600);
pub(crate) const LIMITS: ReadLimits =
    ReadLimits { max_records: 1_000, max_bytes: 8 << 20, max_wait: Duration::from_secs(10) };

/// Settings of the sweeps.
#[derive(Clone)]
pub(crate) struct BlobSweeps {
    pub(crate) every: Duration,
    pub(crate) open: OpenLog,
}

/// Why a sweep deleted nothing, or not all.
#[derive(Debug, thiserror::Error)]
enum SweepError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Records(#[from] ReplicationError),
    #[error(transparent)]
    Log(#[from] LogError),
    #[error(transparent)]
    Members(Fault),
    #[error("the change stream cannot be opened: {0}")]
    Closed(String),
    #[error("shard {0} was built from another change stream, or from more of it than there is")]
    OtherStream(ShardId),
    #[error("the stream of shard {shard} is silent at {at}, before its end")]
    Silent { shard: ShardId, at: Offset },
}

/// Sweeps whenever it is due, until dropped.
pub(crate) async fn run(
    cluster: &Cluster,
    store: &Store,
    config: &CoordinatorConfig,
    sweeps: &BlobSweeps,
) {
    loop {
        let wait = match sweep_if_due(cluster, store, config, sweeps).await {
            Ok(()) => sweeps.every.min(CHECK_EVERY),
            Err(error) => {
                metrics::counter!("ax_coordinator_collect_errors_total").increment(1);
                tracing::warn!(%error, "no large text is collected; trying again later");
                RETRY_AFTER.min(sweeps.every)
            }
        };
        tokio::time::sleep(wait).await;
    }
}

async fn sweep_if_due(
    cluster: &Cluster,
    store: &Store,
    config: &CoordinatorConfig,
    sweeps: &BlobSweeps,
) -> Result<(), SweepError> {
    let began_ms = store.newest_era().await?.map_or(0, |(_, began_ms)| began_ms);
    let age_ms = u64::try_from(ax_model::now_ms().saturating_sub(began_ms)).unwrap_or(0);
    if Duration::from_millis(age_ms) < sweeps.every {
        return Ok(());
    }
    if let Err(why) = cluster.require_level(None).await {
        if why.code != Code::OlderRelease {
            return Err(SweepError::Members(why));
        }
        tracing::info!(%why, "large texts are collected later");
        return Ok(());
    }
    let mut sweep = store.sweep_blobs().await?;
    if sweep.is_empty() {
        return Ok(());
    }
    // The era has begun. The sweep is repeated within it until it succeeds, so that no retry begins another era.
    while let Err(error) = finish(store, config.partitions, &mut sweep, &sweeps.open).await {
        metrics::counter!("ax_coordinator_collect_errors_total").increment(1);
        tracing::warn!(%error, "no large text is collected; trying again later");
        tokio::time::sleep(RETRY_AFTER.min(sweeps.every)).await;
    }
    Ok(())
}

/// Deletes every large text that no change names, however young it is. An emission that is uploading one starts again.
pub(crate) async fn sweep_now(
    store: &Store,
    partitions: u32,
    open: &OpenLog,
) -> Result<SweptBlobs, Fault> {
    // A sweep spares the two newest eras. If there was no era yet, the first sweep only begins era zero.
    store.sweep_blobs().await?;
    store.sweep_blobs().await?;
    let mut sweep = store.sweep_blobs().await?;
    if sweep.is_empty() {
        return Ok(SweptBlobs::default());
    }
    let swept = finish(store, partitions, &mut sweep, open).await;
    swept.map_err(|error| Fault::new(Code::PurgeIncomplete, error.to_string()))
}

async fn finish(
    store: &Store,
    partitions: u32,
    sweep: &mut BlobSweep,
    open: &OpenLog,
) -> Result<SweptBlobs, SweepError> {
    let generations = Generations::read(store, partitions).await?;
    let shards: Vec<_> = generations
        .searchable()
        .into_iter()
        .flat_map(|of| of.all().map(move |shard| store.shard(of.generation, shard)))
        .collect();
    // Quarantined changes first: a replay appends a change to the stream before it takes it out of quarantine.
    for shard in &shards {
        for offset in shard.quarantined_offsets(usize::MAX).await?.0 {
            if let Some(change) = shard.quarantined(offset).await? {
                sweep.note(&change.value);
            }
        }
    }
    let log = open().await.map_err(SweepError::Closed)?;
    for partition in 0..partitions {
        read(&*log, &store.shard(generations.served().generation, ShardId(partition)), sweep)
            .await?;
    }
    let swept = sweep.finish().await?;
    tracing::info!(?swept, "collected large texts that no change names");
    Ok(swept)
}

/// Notes the texts that the records of one partition name, from its start to its current end.
async fn read(
    log: &dyn ChangeLog,
    shard: &ShardStore,
    sweep: &mut BlobSweep,
) -> Result<(), SweepError> {
    let (partition, log_id) = (shard.shard(), log.log_id().await?);
    let bounds = log.bounds(partition).await?;
    if let Some(head) = shard.head().await? {
        let is_other = !head.manifest.log_id.is_empty() && head.manifest.log_id != log_id;
        if is_other || head.manifest.position() > bounds.end {
            return Err(SweepError::OtherStream(partition));
        }
    }
    let mut reader = log.read(partition, bounds.start, &log_id).await?;
    while reader.position() < bounds.end {
        let batch = reader.next(LIMITS).await?;
        if batch.records.is_empty() && batch.next < bounds.end {
            return Err(SweepError::Silent { shard: partition, at: batch.next });
        }
        batch.records.iter().filter_map(|r| r.value.as_ref()).for_each(|value| sweep.note(value));
    }
    Ok(())
}
