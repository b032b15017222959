//! Deletes large texts that the change stream no longer references. `ax-store` makes this safe.
//! This module schedules the sweeps and reads the stream.
//!
//! A sweep reads the entire stream, so it runs rarely, and is skipped if no text is old enough. It
//! deletes nothing if the stream is not the one that the shards were built from, because an
//! operator may be about to repair that. It also does not start while an older release is running,
//! because that release's indexers would not find the texts of the new era.

use crate::CoordinatorConfig;
use ax_changes::{ChangeLog, LogError, ReadLimits};
use ax_cluster::{Cluster, Generations, replication::ReplicationError};
use ax_model::{Code, CodedError, Offset, ShardId};
use ax_store::{BlobSweep, ShardStore, Store, StoreError, SweptBlobs};
use futures::future::BoxFuture;
use std::{sync::Arc, time::Duration};

/// Opens the change stream on demand, so that a coordinator can run without it.
pub type OpenLog =
    Arc<dyn Fn() -> BoxFuture<'static, Result<Arc<dyn ChangeLog>, String>> + Send + Sync>;

/// Delay before retrying a failed sweep.
const RETRY_AFTER: Duration = Duration::from_secs(10 * 60);
/// Maximum interval between checks for a due sweep.
const CHECK_EVERY: Duration = Duration::from_secs(3600);
pub(crate) const LIMITS: ReadLimits =
    ReadLimits { max_records: 1_000, max_bytes: 8 << 20, max_wait: Duration::from_secs(10) };

/// Sweep settings.
#[derive(Clone)]
pub(crate) struct BlobSweeps {
    pub(crate) every: Duration,
    pub(crate) open: OpenLog,
}

/// An error that prevented a sweep from completing.
#[derive(Debug, thiserror::Error)]
enum SweepError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Records(#[from] ReplicationError),
    #[error(transparent)]
    Log(#[from] LogError),
    #[error(transparent)]
    Members(CodedError),
    #[error("cannot open the change stream: {0}")]
    Closed(String),
    #[error("shard {0} was built from a different change stream, or is ahead of the stream's end")]
    OtherStream(ShardId),
    #[error("the stream of shard {shard} returned no records at {at}, before its end")]
    Silent { shard: ShardId, at: Offset },
}

/// Runs a sweep whenever one is due, until dropped.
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
                tracing::warn!(%error, "cannot garbage-collect large texts; retrying later");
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
        tracing::info!(%why, "postponing garbage collection of large texts");
        return Ok(());
    }
    let mut sweep = store.sweep_blobs().await?;
    if sweep.is_empty() {
        return Ok(());
    }
    // A new era has begun. Retry within it until the sweep succeeds, so that retries do not start
    // further eras.
    while let Err(error) = finish(store, config.partitions, &mut sweep, &sweeps.open).await {
        metrics::counter!("ax_coordinator_collect_errors_total").increment(1);
        tracing::warn!(%error, "cannot garbage-collect large texts; retrying later");
        tokio::time::sleep(RETRY_AFTER.min(sweeps.every)).await;
    }
    Ok(())
}

/// Deletes every unreferenced large text, regardless of age. An emission that is uploading one
/// restarts.
pub(crate) async fn sweep_now(
    store: &Store,
    partitions: u32,
    open: &OpenLog,
) -> Result<SweptBlobs, CodedError> {
    // A sweep spares the two newest eras. If no era exists yet, the first sweep only starts era
    // zero.
    store.sweep_blobs().await?;
    store.sweep_blobs().await?;
    let mut sweep = store.sweep_blobs().await?;
    if sweep.is_empty() {
        return Ok(SweptBlobs::default());
    }
    let swept = finish(store, partitions, &mut sweep, open).await;
    swept.map_err(|error| CodedError::new(Code::PurgeIncomplete, error.to_string()))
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
    // Read quarantined changes first, because a replay appends a change to the stream before
    // removing it from quarantine.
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
    tracing::info!(?swept, "deleted unreferenced large texts");
    Ok(swept)
}

/// Marks the texts that one partition references, from its start to its current end.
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
