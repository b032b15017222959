//! Lists the quarantined changes of all shards. The list is cached briefly, since it costs a request per
//! shard.

use ax_model::{Code, Fault, ShardId};
use ax_query_node_search::shards::Shards;
use ax_store::{Quarantined, ShardStore, StoreError};
use futures::{StreamExt, stream};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::Mutex;

/// Shards listed at once.
const LISTINGS: usize = 8;
/// Changes shown per shard; the total counts all.
const SHOWN_PER_SHARD: usize = 20;
/// How long a list is cached, and how long listing one shard may take.
const GOOD_FOR: Duration = Duration::from_secs(3);

/// How often the changes are counted for the metric.
const WATCH_EVERY: Duration = Duration::from_secs(60);

/// The quarantined changes of all shards.
#[derive(Debug, Clone, Default)]
pub struct QuarantinedChanges {
    /// The first ones of each shard.
    pub changes: Vec<Quarantined>,
    /// How many there are, as far as known.
    pub total: usize,
    /// Shards that could not be listed.
    pub unknown: Vec<u32>,
    /// Why the last of them could not.
    pub failure: Option<Fault>,
}

/// Caches the last list.
#[derive(Default)]
pub struct QuarantineCache {
    last: Mutex<Option<(Instant, QuarantinedChanges)>>,
}

impl QuarantineCache {
    /// The cached list, or a new one when that is old.
    pub async fn list(&self, shards: &Shards) -> QuarantinedChanges {
        let mut last = self.last.lock().await;
        if let Some((at, listed)) = &*last
            && at.elapsed() < GOOD_FOR
        {
            return listed.clone();
        }
        let listed = list_all(shards).await;
        *last = Some((Instant::now(), listed.clone()));
        listed
    }
}

/// Lists them now and then, so that the metric tells an alert of them while nobody asks for the status.
pub async fn watch(shards: Arc<Shards>) {
    loop {
        list_all(&shards).await;
        tokio::time::sleep(WATCH_EVERY).await;
    }
}

async fn list_all(shards: &Shards) -> QuarantinedChanges {
    let mut lists = stream::iter((0..shards.len()).map(ShardId))
        .map(|shard| async move { (shard, list_in_time(shards, shard).await) })
        .buffered(LISTINGS);
    let mut all = QuarantinedChanges::default();
    while let Some((shard, list)) = lists.next().await {
        match list {
            Ok((changes, total)) => {
                all.changes.extend(changes);
                all.total += total;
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

async fn list_in_time(shards: &Shards, shard: ShardId) -> Result<(Vec<Quarantined>, usize), Fault> {
    let store =
        shards.store_of(shard).map_err(|error| Fault::new(error.code(), error.to_string()))?;
    match tokio::time::timeout(GOOD_FOR, list_one(store)).await {
        Ok(listed) => listed.map_err(|error| Fault::new(error.code(), error.to_string())),
        Err(_) => Err(Fault::new(Code::StoreUnavailable, format!("no answer within {GOOD_FOR:?}"))),
    }
}

async fn list_one(store: &ShardStore) -> Result<(Vec<Quarantined>, usize), StoreError> {
    let (offsets, total) = store.quarantined_offsets(SHOWN_PER_SHARD).await?;
    let mut changes = Vec::with_capacity(offsets.len());
    for offset in offsets {
        changes.extend(store.quarantined(offset).await?); // `None` if it was replayed meanwhile
    }
    Ok((changes, total))
}
