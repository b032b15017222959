//! Backs up grants, API keys, users and repository sets to the object store, restores them, and
//! deletes expired records and unused account lists.
//!
//! Every write is conditional, so all coordinators can run this concurrently without an election.

use super::{AccessWatch, HOST_CHANGE_MS, Map};
use crate::{
    Cluster, Record, Stored,
    replication::{Replicated, Replicator},
};
use ax_coordination::Expect;
use ax_model::{CodedError, now_ms};
use ax_proto::access::{ApiKey, KeyUse, NamedGrant, Person, RepositorySet};
use ax_store::Store;
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};

/// Minimum delay between passes, because changes often arrive in bursts.
const PAUSE: Duration = Duration::from_millis(500);
/// Interval between full passes.
const ALL_EVERY: Duration = Duration::from_secs(300);
const RETRY_AFTER: Duration = Duration::from_secs(3);
/// How long a superseded version stays in the object store, for the sake of concurrent readers.
const REPLACED_MS: i64 = 600_000;
/// How long an API key is still listed after it expires.
const ENDED_KEY_MS: i64 = 30 * 86_400_000;

struct Keeper {
    cluster: Cluster,
    store: Store,
    watch: AccessWatch,
    /// The record versions that are known to be backed up in the object store.
    copied: [u64; 4],
    swept_at: Instant,
}

/// Runs until the future is dropped. Calls `on_error` for each failed pass.
pub async fn keep_backup(cluster: Cluster, store: Store, mut on_error: impl FnMut(&CodedError)) {
    let watch = AccessWatch::follow(&cluster, None);
    let mut keeper = Keeper { cluster, store, watch, copied: [0; 4], swept_at: Instant::now() };
    loop {
        keeper.watch.until(ALL_EVERY, |records| records.versions != keeper.copied).await;
        if let Err(fault) = keeper.turn().await {
            on_error(&fault);
            sleep(RETRY_AFTER).await;
        }
        sleep(PAUSE).await;
    }
}

impl Keeper {
    async fn turn(&mut self) -> Result<(), CodedError> {
        let is_due = self.swept_at.elapsed() >= ALL_EVERY;
        let versions = self.watch.read().versions;
        let [grants, keys, people, sets] =
            [0, 1, 2, 3].map(|at| is_due || versions[at] != self.copied[at]);
        let done = [
            self.reconcile::<NamedGrant>(grants).await,
            self.reconcile::<ApiKey>(keys).await,
            self.reconcile::<Person>(people).await,
            self.reconcile::<RepositorySet>(sets).await,
        ];
        done.into_iter().collect::<Result<(), _>>()?;
        self.copied = versions;
        if is_due {
            self.sweep(now_ms()).await?;
            self.swept_at = Instant::now();
        }
        Ok(())
    }

    async fn reconcile<R: Replicated>(&self, is_wanted: bool) -> Result<(), CodedError> {
        if is_wanted {
            let records = Replicator::new(self.cluster.clone(), self.store.clone());
            records
                .reconcile(records.differences::<R>(false, now_ms() - REPLACED_MS).await?)
                .await?;
        }
        Ok(())
    }

    async fn sweep(&self, now_ms: i64) -> Result<(), CodedError> {
        let (sessions, changes, keys) = {
            let records = self.watch.read();
            (
                ended(&records.sessions, |it| it.expires_at_ms < now_ms),
                ended(&records.changes, |it| it.at_ms < now_ms - HOST_CHANGE_MS),
                ended(&records.keys, |it| it.expires_at_ms < now_ms - ENDED_KEY_MS),
            )
        };
        for key in &keys {
            // Delete from the object store first, or the key would be restored from there.
            let (id, number) = (key.value.object_id(), key.value.number + 1);
            let deleted = self.store.create_record_version(ApiKey::KIND, id, number, None).await;
            deleted.map_err(|error| CodedError::new(error.code(), error.to_string()))?;
            self.cluster.delete::<KeyUse>(&key.value.id, Expect::Any).await?;
        }
        self.delete(keys).await?;
        self.delete(sessions).await?;
        self.delete(changes).await?;
        let in_use = {
            let records = self.watch.read();
            let lists = records.accounts.values().filter_map(|row| super::stored_list(&row.value));
            records.confirmed_at.map(|_| lists.collect())
        };
        let Some(in_use) = in_use else { return Ok(()) };
        Ok(self.store.sweep_account_lists(&in_use, now_ms - REPLACED_MS).await?)
    }

    async fn delete<R: Record>(&self, records: Vec<Arc<Stored<R>>>) -> Result<(), CodedError> {
        for record in records {
            self.cluster.delete::<R>(&record.value.id(), Expect::At(record.revision)).await?;
        }
        Ok(())
    }
}

fn ended<R>(records: &Map<R>, has_ended: impl Fn(&R) -> bool) -> Vec<Arc<Stored<R>>> {
    records.values().filter(|it| has_ended(&it.value)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_coordination::embedded::{EmbeddedConfig, EmbeddedStore};
    use ax_proto::access::Session;
    use ax_store::StoreConfig;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn what_has_ended_goes_and_is_not_restored() {
        let folder = tempfile::tempdir().unwrap();
        let embedded =
            EmbeddedStore::open(EmbeddedConfig::new(folder.path().join("coordination"))).await;
        let cluster = Cluster::new(Arc::new(embedded.unwrap()));
        for (id, expires_at_ms) in [("ended", 1), ("live", i64::MAX)] {
            let key = ApiKey { id: id.into(), expires_at_ms, number: 1, ..ApiKey::default() };
            cluster.put(&key, Expect::Any, None).await.unwrap();
            cluster
                .put(
                    &Session { id: id.into(), expires_at_ms, ..Session::default() },
                    Expect::Any,
                    None,
                )
                .await
                .unwrap();
        }
        let store = Store::open(&StoreConfig::directory(folder.path().join("store"))).unwrap();
        let watch = AccessWatch::follow(&cluster, None);
        assert!(watch.until(Duration::from_secs(60), |it| it.confirmed_at.is_some()).await);
        let mut keeper = Keeper {
            cluster: cluster.clone(),
            store,
            watch,
            copied: [0; 4],
            swept_at: Instant::now(),
        };
        keeper.turn().await.unwrap();
        keeper.sweep(now_ms()).await.unwrap();
        cluster.delete::<ApiKey>("live", Expect::Any).await.unwrap(); // as if it were lost
        keeper.reconcile::<ApiKey>(true).await.unwrap();
        assert_eq!(cluster.ids::<ApiKey>().await.unwrap(), ["live"]);
        assert_eq!(cluster.ids::<Session>().await.unwrap(), ["live"]);

        // A new set triggers a backup, and its loss triggers a restore.
        let set = RepositorySet { name: "web".into(), number: 1, ..RepositorySet::default() };
        cluster.put(&set, Expect::Any, None).await.unwrap();
        assert!(keeper.watch.until(Duration::from_secs(60), |it| !it.sets.is_empty()).await);
        keeper.turn().await.unwrap();
        cluster.delete::<RepositorySet>("web", Expect::Any).await.unwrap();
        assert!(keeper.watch.until(Duration::from_secs(60), |it| it.sets.is_empty()).await);
        keeper.turn().await.unwrap();
        assert_eq!(cluster.ids::<RepositorySet>().await.unwrap(), ["web"]);
    }
}
