//! Backs up coordination records to the object store, and restores them from there. Runs on the
//! leader. See [`ax_cluster::replication`] for the rules.
//!
//! After each full comparison of the two stores, the leader writes a marker to the coordination
//! store, and rereads it every second. The marker is missing if the store has lost its data, and
//! outdated if the store was restored from a backup. In either case, the leader restores everything
//! immediately. Otherwise, it copies registrations and rebuild requests as they change, and runs a
//! full comparison periodically.

use ax_cluster::{
    Cluster, GenerationWatch, IngestCheckpoint, KeptState, Overtaken, RebuildRequest, Registration,
    Shape, Table,
    replication::{Differences, ReplicationError, Replicator},
};
use ax_coordination::Expect;
use ax_model::now_ms;
use ax_store::Store;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::Instant;

/// Polling interval for the marker, and minimum interval between incremental copies.
const POLL_EVERY: Duration = Duration::from_secs(1);
/// Interval between full comparisons, per thousand repositories. A comparison needs one list request per
/// thousand versions, so the interval grows with the number of repositories.
const COMPARE_EVERY: Duration = Duration::from_secs(60);
/// Delay after either store fails. Each store's client has already retried.
const RETRY_AFTER: Duration = Duration::from_secs(3);
/// Interval between warnings while a failure persists.
const WARN_EVERY: Duration = Duration::from_secs(60);
/// How long a superseded version stays in the object store, for the sake of concurrent readers.
const KEEP_REPLACED_FOR: Duration = Duration::from_secs(600);
/// Looking up one registration costs about as much as listing this many.
const LOOKUP_COST: usize = 100;

/// The version number of each registration, by name.
type Numbers = BTreeMap<String, u64>;

/// Backs up and restores records until dropped. Failures are logged and retried.
pub(crate) async fn run(
    cluster: &Cluster,
    store: &Store,
    generations: GenerationWatch,
    retention: Duration,
) {
    let mut reconciler = Reconciler {
        replicator: Replicator::new(cluster.clone(), store.clone()),
        registrations: cluster.table(),
        rebuilds: cluster.for_generation(generations.now().served().generation).table(),
        store: store.clone(),
        generations,
        retention,
        mark: KeptState::default(),
        compared_at: None,
        copied: Numbers::new(),
    };
    let (mut warned_at, mut has_changed) = (None::<Instant>, false);
    loop {
        let result = reconciler.reconcile(has_changed).await;
        if let Err(error) = &result {
            metrics::counter!("ax_coordinator_records_errors_total").increment(1);
            if warned_at.is_none_or(|at| at.elapsed() >= WARN_EVERY) {
                warned_at = Some(Instant::now());
                tracing::warn!(%error, "cannot sync all records between the coordination store \
                                        and the object store; retrying");
            }
            tokio::time::sleep(RETRY_AFTER).await;
        }
        warned_at = warned_at.filter(|_| result.is_err());
        has_changed = reconciler.changed().await || result.is_err();
    }
}

struct Reconciler {
    replicator: Replicator,
    store: Store,
    generations: GenerationWatch,
    /// How long superseded registrations are retained for point-in-time restores.
    retention: Duration,
    registrations: Table<Registration>,
    rebuilds: Table<RebuildRequest>,
    /// The newest marker that was read or written.
    mark: KeptState,
    /// Time of the last full comparison.
    compared_at: Option<Instant>,
    /// The registrations at the start of the last successful comparison or copy.
    copied: Numbers,
}

impl Reconciler {
    /// Waits for the next pass. Returns true if a record has changed and must be copied.
    async fn changed(&mut self) -> bool {
        let next = Instant::now() + POLL_EVERY;
        let changed = tokio::select! {
            () = self.registrations.changed() => true,
            () = self.rebuilds.changed() => true,
            () = self.generations.changed() => {
                self.rebuilds = self.served_replicator().cluster().table();
                true
            }
            () = tokio::time::sleep_until(next) => false,
        };
        tokio::time::sleep_until(next).await; // changes often arrive in bursts
        changed
    }

    /// Reads the marker, and runs a full comparison or an incremental copy if one is due.
    async fn reconcile(&mut self, has_changed: bool) -> Result<(), ReplicationError> {
        let mark = self.replicator.cluster().get::<KeptState>("state").await?;
        let mark = mark.map(|mark| mark.value).unwrap_or_default();
        let is_whole = mark.at_ms > 0 && mark.at_ms >= self.mark.at_ms && mark.missing == 0;
        if mark.at_ms > self.mark.at_ms {
            self.mark = mark;
        }
        let is_due = self
            .compared_at
            .is_none_or(|at| at.elapsed() >= compare_every(self.registrations.rows().len()));
        if !is_whole || is_due {
            let numbers = self.numbers();
            self.compare_all(!is_whole).await?;
            self.copied = numbers;
            self.compared_at = Some(Instant::now());
        } else if has_changed {
            self.copy_changes().await?;
        }
        Ok(())
    }

    async fn copy_changes(&mut self) -> Result<(), ReplicationError> {
        let (replicator, before_ms) = (self.served_replicator(), before_ms());
        let numbers = self.numbers();
        let registrations = self.changed_registrations(&numbers).await?;
        replicator.reconcile(registrations).await?;
        self.copied = numbers;
        let rebuilds = replicator.differences::<RebuildRequest>(false, before_ms).await?;
        replicator.reconcile(rebuilds).await
    }

    fn numbers(&self) -> Numbers {
        let rows = self.registrations.rows();
        rows.iter().map(|(name, row)| (name.clone(), row.number)).collect()
    }

    /// Compares only the registrations that have changed, unless listing all of them is cheaper.
    async fn changed_registrations(
        &self,
        numbers: &Numbers,
    ) -> Result<Differences<Registration>, ReplicationError> {
        let names = changed_names(&self.copied, numbers);
        if names.len() < numbers.len() / LOOKUP_COST {
            // A lookup fails on a corrupt backup, which a listing does not read.
            match self.replicator.registration_differences(names).await {
                Ok(differences) => return Ok(differences),
                Err(error) => tracing::debug!(%error, "cannot look up a registration; listing all"),
            }
        }
        self.replicator.differences::<Registration>(false, self.retained_ms()).await
    }

    /// Reconciles all records. Registrations go before checkpoints, because users can see them.
    async fn compare_all(&mut self, is_older: bool) -> Result<(), ReplicationError> {
        let (replicator, before_ms) = (self.served_replicator(), before_ms());
        let shape = replicator.differences::<Shape>(false, before_ms).await?;
        let registrations =
            replicator.differences::<Registration>(is_older, self.retained_ms()).await?;
        let rebuilds = replicator.differences::<RebuildRequest>(false, before_ms).await?;
        let checkpoints = replicator.differences::<IngestCheckpoint>(false, before_ms).await?;
        let counts = [
            shape.num_missing(),
            registrations.num_missing(),
            rebuilds.num_missing(),
            checkpoints.num_missing(),
        ];
        let missing = counts.iter().sum();
        if missing > 0 {
            tracing::warn!(
                missing,
                "the coordination store has lost records; restoring them from the object store"
            );
            // If this leader fails, a non-zero count makes the next one start over.
            self.write_mark(missing).await?;
        }
        // Try all kinds before returning the first error, so that one unreadable record cannot
        // block the others.
        let done = [
            replicator.reconcile(shape).await,
            replicator.reconcile_generations().await,
            replicator.reconcile(registrations).await,
            replicator.reconcile(rebuilds).await,
            replicator.reconcile(checkpoints).await,
        ];
        done.into_iter().collect::<Result<(), _>>()?;
        // These notices are not counted as missing. The coordination store did not lose them; it
        // was full or unavailable when they were written.
        let overtaken = replicator.differences::<Overtaken>(false, before_ms).await?;
        replicator.reconcile(overtaken).await?;
        // Ingest backs up connections, but is not allowed to delete superseded versions, which
        // contain old tokens.
        if self.registrations.rows().values().any(|it| !it.connection.is_empty()) {
            let connections = replicator.differences::<ax_cluster::Connection>(false, before_ms);
            replicator.reconcile(connections.await?).await?;
        }
        if missing > 0 {
            tracing::info!(restored = missing, "all lost coordination records have been restored");
            metrics::counter!("ax_coordinator_records_restored_total").increment(missing);
            (self.mark.restored, self.mark.restored_at_ms) = (missing, now_ms());
        }
        self.write_mark(0).await
    }

    /// Returns a replicator for the served generation's rebuild requests.
    fn served_replicator(&self) -> Replicator {
        let cluster =
            self.replicator.cluster().for_generation(self.generations.now().served().generation);
        Replicator::new(cluster, self.store.clone())
    }

    /// Returns the time before which superseded registrations can no longer be restored.
    fn retained_ms(&self) -> i64 {
        before_ms().saturating_sub(i64::try_from(self.retention.as_millis()).unwrap_or(i64::MAX))
    }

    async fn write_mark(&mut self, missing: u64) -> Result<(), ReplicationError> {
        metrics::gauge!("ax_coordinator_records_missing").set(missing as f64);
        self.mark.missing = missing;
        self.mark.at_ms = now_ms().max(self.mark.at_ms + 1);
        let put = self.replicator.cluster().put(&self.mark, Expect::Any, None).await;
        put.map(drop).map_err(ReplicationError::from)
    }
}

/// Returns the registrations that were added, modified or deleted, and those without a number.
fn changed_names(before: &Numbers, now: &Numbers) -> Vec<String> {
    let mut names: Vec<String> =
        before.keys().filter(|name| !now.contains_key(*name)).cloned().collect();
    for (name, number) in now {
        if *number == 0 || before.get(name) != Some(number) {
            names.push(name.clone());
        }
    }
    names
}

/// Returns the interval between full comparisons for this many repositories.
fn compare_every(num_repositories: usize) -> Duration {
    let thousands = u32::try_from(num_repositories / 1000).unwrap_or(u32::MAX);
    COMPARE_EVERY.saturating_mul(thousands.max(1))
}

/// Returns the time before which superseded versions are no longer read.
fn before_ms() -> i64 {
    now_ms() - i64::try_from(KEEP_REPLACED_FOR.as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_cluster::Generations;
    use ax_coordination::embedded::{EmbeddedConfig, EmbeddedStore};
    use ax_store::StoreConfig;
    use std::sync::Arc;

    #[test]
    fn deleted_modified_unnumbered_and_added_registrations_are_changed() {
        let numbers = |pairs: [(&str, u64); 4]| -> Numbers {
            pairs.into_iter().map(|(name, number)| (name.to_owned(), number)).collect()
        };
        let before = numbers([("deleted", 1), ("modified", 1), ("old", 0), ("same", 1)]);
        let now = numbers([("added", 1), ("modified", 3), ("old", 0), ("same", 1)]);
        assert_eq!(changed_names(&before, &now), ["deleted", "added", "modified", "old"]);
    }

    #[tokio::test]
    async fn one_change_among_many_registrations_does_not_compare_the_others() {
        let folder = tempfile::tempdir().unwrap();
        let raft = EmbeddedStore::open(EmbeddedConfig::new(folder.path().join("raft"))).await;
        let cluster = Cluster::new(Arc::new(raft.unwrap()));
        let store = Store::open(&StoreConfig::directory(folder.path().join("store"))).unwrap();
        for index in 0..2 * LOOKUP_COST {
            let row = Registration { name: format!("r{index}"), number: 1, ..Default::default() };
            let _: ax_cluster::PutOutcome = cluster.put(&row, Expect::Any, None).await.unwrap();
        }
        let mut reconciler = Reconciler {
            replicator: Replicator::new(cluster.clone(), store.clone()),
            generations: GenerationWatch::follow(
                Some(&cluster),
                store.clone(),
                Generations::first(1),
            ),
            store,
            retention: Duration::ZERO,
            registrations: cluster.table(),
            rebuilds: cluster.table(),
            mark: KeptState::default(),
            compared_at: None,
            copied: Numbers::new(),
        };
        reconciler.registrations.loaded().await;
        reconciler.copied = reconciler.numbers();
        reconciler.copied.remove("r7");
        reconciler.copy_changes().await.unwrap();
        assert!(reconciler.replicator.has_registration_backup("r7").await.unwrap());
        // A listing would have noticed that this backup is missing too.
        assert!(!reconciler.replicator.has_registration_backup("r8").await.unwrap());
        assert_eq!(reconciler.copied, reconciler.numbers());
    }

    #[test]
    fn thousands_are_compared_less_often() {
        let seconds = |num| compare_every(num).as_secs();
        assert_eq!([0, 1000, 5000, 100_000].map(seconds), [60, 60, 300, 6000]);
    }
}
