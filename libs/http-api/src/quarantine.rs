//! Lists the quarantined changes of all shards. The list is cached briefly, because building it
//! takes one store request per shard.

use ax_model::{Code, CodedError, ShardId};
use ax_shard_cache::shards::Shards;
use ax_store::{Quarantined, ShardStore, StoreError};
use futures::{StreamExt, stream};
use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::Mutex;

/// Number of shards listed concurrently.
const LISTINGS: usize = 8;
/// Maximum number of changes shown per shard. The total still counts all of them.
const SHOWN_PER_SHARD: usize = 20;
/// How long the list is cached. Also the timeout for listing one shard.
const GOOD_FOR: Duration = Duration::from_secs(3);

/// Interval between updates of the metric.
const WATCH_EVERY: Duration = Duration::from_secs(60);

/// Idle shards without quarantined changes are listed only once in this many updates.
const LIST_ONCE_IN: u64 = 120;

/// The quarantined changes of all shards.
#[derive(Debug, Clone, Default)]
pub struct QuarantinedChanges {
    /// The first few changes of each shard.
    pub changes: Vec<Quarantined>,
    /// Total number of quarantined changes in the shards that could be listed.
    pub total: usize,
    /// Shards that have quarantined changes.
    pub affected: Vec<ShardId>,
    /// Shards that could not be listed.
    pub unknown: Vec<u32>,
    /// The error from the last shard that could not be listed.
    pub failure: Option<CodedError>,
}

/// A short-lived cache of the list of quarantined changes.
#[derive(Default)]
pub struct QuarantineCache {
    last: Mutex<Option<(Instant, QuarantinedChanges)>>,
}

impl QuarantineCache {
    /// Returns the cached list, refreshing it first if it has expired.
    pub async fn list(&self, shards: &Shards) -> QuarantinedChanges {
        let mut last = self.last.lock().await;
        if let Some((at, listed)) = &*last
            && at.elapsed() < GOOD_FOR
        {
            return listed.clone();
        }
        let listed = list_shards(shards, (0..shards.len()).map(ShardId).collect()).await;
        *last = Some((Instant::now(), listed.clone()));
        listed
    }
}

/// Lists quarantined changes periodically, so that the metric stays current for alerts even if
/// nobody requests the status.
pub async fn watch(shards: Arc<Shards>) {
    // The version at which each shard had no quarantined changes.
    let mut clean = BTreeMap::new();
    for round in 0.. {
        let all = (0..shards.len()).map(ShardId);
        let mut versions: BTreeMap<_, _> = all
            .clone()
            .filter_map(|shard| Some((shard, shards.announced_version(shard)?)))
            .collect();
        clean.retain(|shard, version| {
            round % LIST_ONCE_IN != 0 && versions.get(shard) == Some(&*version)
        });
        let listed =
            list_shards(&shards, all.filter(|shard| !clean.contains_key(shard)).collect()).await;
        versions.retain(|shard, _| {
            !listed.unknown.contains(&shard.0) && !listed.affected.contains(shard)
        });
        clean = versions;
        tokio::time::sleep(WATCH_EVERY).await;
    }
}

/// Lists the `wanted` shards, and updates the metric. The other shards must have no quarantined changes.
async fn list_shards(shards: &Shards, wanted: Vec<ShardId>) -> QuarantinedChanges {
    let mut lists = stream::iter(wanted)
        .map(|shard| async move { (shard, list_in_time(shards, shard).await) })
        .buffered(LISTINGS);
    let mut all = QuarantinedChanges::default();
    while let Some((shard, list)) = lists.next().await {
        match list {
            Ok((changes, total)) => {
                all.changes.extend(changes);
                all.total += total;
                all.affected.extend((total > 0).then_some(shard));
            }
            Err(fault) => {
                all.unknown.push(shard.0);
                all.failure = Some(fault);
            }
        }
    }
    if all.unknown.is_empty() {
        metrics::gauge!("ax_query_quarantined_changes").set(all.total as f64);
    }
    all
}

async fn list_in_time(
    shards: &Shards,
    shard: ShardId,
) -> Result<(Vec<Quarantined>, usize), CodedError> {
    let store = shards
        .shard_store(shard)
        .map_err(|error| CodedError::new(error.code(), error.to_string()))?;
    match tokio::time::timeout(GOOD_FOR, list_one(store)).await {
        Ok(listed) => listed.map_err(|error| CodedError::new(error.code(), error.to_string())),
        Err(_) => Err(CodedError::new(
            Code::StoreUnavailable,
            format!("the object store did not respond within {GOOD_FOR:?}"),
        )),
    }
}

async fn list_one(store: &ShardStore) -> Result<(Vec<Quarantined>, usize), StoreError> {
    let (offsets, total) = store.quarantined_offsets(SHOWN_PER_SHARD).await?;
    let mut changes = Vec::with_capacity(offsets.len());
    for offset in offsets {
        changes.extend(store.quarantined(offset).await?); // `None` if it has since been replayed
    }
    Ok((changes, total))
}
