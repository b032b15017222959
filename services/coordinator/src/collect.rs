//! Garbage-collects unneeded segments and manifests from the object store. Runs on the leader.

use crate::CoordinatorConfig;
use ax_cluster::{GenerationEntry, GenerationState, GenerationWatch};
use ax_model::now_ms;
use ax_store::{CollectPolicy, Collector, Pins, ShardStore, Store};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, sleep_until};

/// A dropped generation is collected only once in this many rounds, because more of it is freed
/// only when an archive or snapshot expires.
const DROPPED_ONCE_IN: u64 = 10;
/// Idle shards are listed, and partially written files are swept, only once in this many rounds.
/// Both need many listings, and rarely find anything.
const SWEEP_ONCE_IN: u64 = 100;

/// Interval between the runs for a shard that is importing, which replaces segments quickly.
const DURING_IMPORTS: Duration = Duration::from_secs(10);

/// How long an uploaded segment copy is retained if no indexer uses it.
const OFFER_LASTS_MS: i64 = 3_600_000;

/// Garbage-collects every shard periodically, until dropped. Nothing waits on this, so failures are
/// logged and retried in the next round.
pub(crate) async fn run(
    store: &Store,
    config: &CoordinatorConfig,
    mut generations: GenerationWatch,
) {
    let CoordinatorConfig { keep: keep_for, orphan_grace, retention, .. } = *config;
    let policy = CollectPolicy { keep_for, orphan_grace, retention, ..CollectPolicy::default() };
    let (snapshots, mut collectors) = (store.snapshots(), BTreeMap::new());
    let mut known_snapshots = None;
    for round in 0.. {
        follow_imports(&mut collectors, Instant::now() + config.collect_every).await;
        let all = generations.confirmed().await;
        if round % SWEEP_ONCE_IN == 0
            && let Err(error) = store.sweep(orphan_grace).await
        {
            tracing::warn!(%error, "cannot remove partially written files from the store directory");
        }
        let listed = snapshots.list().await.ok().map(|(intact, _)| intact);
        let is_thorough =
            round % SWEEP_ONCE_IN == 0 || listed.is_none() || listed != known_snapshots;
        known_snapshots = listed;
        for entry in all.entries() {
            let (sharding, is_unread) = (all.sharding(entry), is_unread(entry, config));
            let is_retired = || !entry.store.is_empty() && store.other(&entry.store).is_err();
            if is_unread && (round % DROPPED_ONCE_IN != 0 || is_retired()) {
                continue;
            }
            for shard in sharding.all() {
                let label = sharding.generation.label(shard);
                let new = || {
                    Collector::new(store.shard(sharding.generation, shard), policy)
                        .sharing(snapshots.clone())
                };
                let collector = collectors.entry(label.clone()).or_insert_with(new);
                if is_unread {
                    collector.set_dropped();
                } else if !is_thorough && collector.is_idle(now_ms()).await {
                    continue;
                }
                collect(&label, collector).await;
                if round % DROPPED_ONCE_IN == 0 {
                    remove_old_offers(&store.shard(sharding.generation, shard)).await;
                }
            }
        }
    }
}

/// Waits until the next round is due, and collects the importing shards in the meantime.
async fn follow_imports(collectors: &mut BTreeMap<String, Collector>, next_round: Instant) {
    while Instant::now() + DURING_IMPORTS < next_round {
        tokio::time::sleep(DURING_IMPORTS).await;
        for (label, collector) in collectors.iter_mut().filter(|entry| entry.1.has_import_steps()) {
            collect(label, collector).await;
        }
    }
    sleep_until(next_round).await;
}

/// Checks whether a generation was dropped long enough ago that its last readers have finished.
fn is_unread(entry: &GenerationEntry, config: &CoordinatorConfig) -> bool {
    let waited =
        u128::try_from(now_ms() - entry.since_ms).is_ok_and(|ms| ms >= config.keep.as_millis());
    entry.state() == GenerationState::Dropped && waited
}

async fn collect(shard: &str, collector: &mut Collector) {
    match collector.run(&Pins::default(), now_ms()).await {
        Ok(report) => tracing::debug!(shard, ?report, "collected"),
        Err(error) => {
            metrics::counter!("ax_coordinator_collect_errors_total").increment(1);
            tracing::warn!(shard, %error, "garbage collection failed; retrying in the next round");
        }
    }
}

/// Deletes segment copies that query nodes uploaded too late for a repair.
async fn remove_old_offers(shard: &ShardStore) {
    if let Err(error) = shard.remove_offered_copies(now_ms() - OFFER_LASTS_MS).await {
        tracing::warn!(shard = %shard.shard(), %error, "cannot delete old copies in repairs/");
    }
}
