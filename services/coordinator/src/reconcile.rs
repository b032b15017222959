//! Replicates coordination's records to the object store, and restores them from there: the leader's work. Its rules are
//! in [`ax_cluster::replication`].
//!
//! After each comparison of both places, the leader writes a mark to coordination, and reads it again each second. A
//! coordination store that lost its data has no mark, and one that was restored from a backup has an older one: then the
//! leader restores everything at once. Otherwise it copies registrations and requests for rebuilds as they change, and
//! compares everything now and then.

use ax_cluster::{
    Cluster, GenerationWatch, IngestCheckpoint, KeptState, Overtaken, RebuildRequest, Registration,
    Shape, Table,
    replication::{ReplicationError, Replicator},
};
use ax_coordination::Expect;
use ax_model::now_ms;
use ax_store::Store;
use std::time::Duration;
use tokio::time::Instant;

/// Time between two reads of the mark, and the least time between two copies of what changes.
const POLL_EVERY: Duration = Duration::from_secs(1);
/// Time between two comparisons of everything, at least and at most. Each takes one listing for a thousand versions, so
/// that it grows with the number of repositories.
const COMPARE_EVERY: [Duration; 2] = [Duration::from_secs(60), Duration::from_secs(600)];
/// Wait after a failure of either place, each of which has retried already.
const RETRY_AFTER: Duration = Duration::from_secs(3);
/// Time between two warnings while a failure lasts.
const WARN_EVERY: Duration = Duration::from_secs(60);
/// How long a replaced version stays in the object store, for those who read it at that moment.
const KEEP_REPLACED_FOR: Duration = Duration::from_secs(600);

/// Replicates and restores until dropped. Logs each failure and tries again.
pub(crate) async fn run(
    cluster: &Cluster,
    store: &Store,
    generations: GenerationWatch,
    retention: Duration,
) {
    let mut reconciler = Reconciler {
        replicator: Replicator::new(cluster.clone(), store.clone()),
        registrations: cluster.table(),
        rebuilds: cluster.of_generation(generations.now().served().generation).table(),
        store: store.clone(),
        generations,
        retention,
        mark: KeptState::default(),
        compared_at: None,
    };
    let (mut warned_at, mut has_changed) = (None::<Instant>, false);
    loop {
        let result = reconciler.reconcile(has_changed).await;
        if let Err(error) = &result {
            metrics::counter!("ax_coordinator_records_errors_total").increment(1);
            if warned_at.is_none_or(|at| at.elapsed() >= WARN_EVERY) {
                warned_at = Some(Instant::now());
                tracing::warn!(%error, "not all records are in coordination and in the object store; trying again");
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
    /// How long replaced registrations stay, for a restore to a point in time.
    retention: Duration,
    registrations: Table<Registration>,
    rebuilds: Table<RebuildRequest>,
    /// The newest mark that was read or written.
    mark: KeptState,
    /// Time of the last comparison of everything.
    compared_at: Option<Instant>,
}

impl Reconciler {
    /// Waits for the next turn. True when a record changed that has to be copied.
    async fn changed(&mut self) -> bool {
        let next = Instant::now() + POLL_EVERY;
        let changed = tokio::select! {
            () = self.registrations.changed() => true,
            () = self.rebuilds.changed() => true,
            () = self.generations.changed() => {
                self.rebuilds = self.of_served().cluster().table();
                true
            }
            () = tokio::time::sleep_until(next) => false,
        };
        tokio::time::sleep_until(next).await; // changes often come in groups
        changed
    }

    /// Reads the mark, and compares or copies what is due.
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
            self.compare_all(!is_whole).await?;
            self.compared_at = Some(Instant::now());
        } else if has_changed {
            self.copy_changes().await?;
        }
        Ok(())
    }

    async fn copy_changes(&self) -> Result<(), ReplicationError> {
        let (replicator, before_ms) = (self.of_served(), before_ms());
        let registrations =
            replicator.differences::<Registration>(false, self.retained_ms()).await?;
        replicator.reconcile(registrations).await?;
        let rebuilds = replicator.differences::<RebuildRequest>(false, before_ms).await?;
        replicator.reconcile(rebuilds).await
    }

    /// Reconciles all records. Registrations come before checkpoints, since people see them.
    async fn compare_all(&mut self, is_older: bool) -> Result<(), ReplicationError> {
        let (replicator, before_ms) = (self.of_served(), before_ms());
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
                "coordination lost records; restoring them from the object store"
            );
            // As long as it is not zero, the next leader begins again.
            self.write_mark(missing).await?;
        }
        // All are tried before the first error is returned: a record that cannot be read must not stop the others.
        let done = [
            replicator.reconcile(shape).await,
            replicator.reconcile_generations().await,
            replicator.reconcile(registrations).await,
            replicator.reconcile(rebuilds).await,
            replicator.reconcile(checkpoints).await,
        ];
        done.into_iter().collect::<Result<(), _>>()?;
        // Not counted as missing: coordination did not lose these notes, but was full or away when they were written.
        let overtaken = replicator.differences::<Overtaken>(false, before_ms).await?;
        replicator.reconcile(overtaken).await?;
        // Ingest copies these, but may not delete the replaced versions, which have former tokens.
        if self.registrations.rows().values().any(|it| !it.connection.is_empty()) {
            let connections = replicator.differences::<ax_cluster::Connection>(false, before_ms);
            replicator.reconcile(connections.await?).await?;
        }
        if missing > 0 {
            tracing::info!(restored = missing, "coordination is whole again");
            metrics::counter!("ax_coordinator_records_restored_total").increment(missing);
            (self.mark.restored, self.mark.restored_at_ms) = (missing, now_ms());
        }
        self.write_mark(0).await
    }

    /// The replicator with the requests for rebuilds of the generation that is served.
    fn of_served(&self) -> Replicator {
        let cluster =
            self.replicator.cluster().of_generation(self.generations.now().served().generation);
        Replicator::new(cluster, self.store.clone())
    }

    /// Registrations that were replaced before this time are not restored any more.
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

/// Time between two comparisons of `num_repositories`.
fn compare_every(num_repositories: usize) -> Duration {
    let thousands = u32::try_from(num_repositories / 1000).unwrap_or(u32::MAX);
    COMPARE_EVERY[0].saturating_mul(thousands).clamp(COMPARE_EVERY[0], COMPARE_EVERY[1])
}

/// Versions that were replaced before this time are not read any more.
fn before_ms() -> i64 {
    now_ms() - i64::try_from(KEEP_REPLACED_FOR.as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_compared_less_often() {
        let seconds = |num| compare_every(num).as_secs();
        assert_eq!([0, 1000, 5000, 1_000_000].map(seconds), [60, 60, 300, 600]);
    }
}
