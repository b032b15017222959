//! The coordinator process, which campaigns for leadership. The leader assigns shards, collects
//! garbage and replicates records.

use crate::{
    CoordinatorConfig,
    assigner::Assigner,
    blobs::{self, BlobSweeps, OpenLog},
    collect, compact,
    jobs::Jobs,
    reconcile, schedule,
    standby::{self, Follower, StandbyConfig},
};
use ax_cluster::{
    Cluster, ClusterError, ELECTION_KEY, GenerationWatch, Generations, Member, Membership,
    Published, Role, replication::Replicator,
};
use ax_coordination::election::{Election, Leadership};
use ax_model::{Code, Sharding};
use ax_snapshots::Backups;
use ax_store::Store;
use futures::future::BoxFuture;
use futures::future::try_join_all;
use std::{path::PathBuf, time::Duration};
use tokio_util::sync::CancellationToken;

/// Delay after a membership change, unless an indexer is leaving. A rolling start then moves shards
/// once, rather than once per node.
const DEBOUNCE: Duration = Duration::from_millis(100);
/// Maximum interval between assigner runs, in case a change was missed.
const ASSIGN_EVERY: Duration = Duration::from_secs(5);
/// Delay before retrying after a coordination failure.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// How long to wait for lease revocation at shutdown. After that, the lease is left to expire.
const LEAVE_WITHIN: Duration = Duration::from_secs(1);

/// An error that stopped a coordinator.
#[derive(Debug, thiserror::Error)]
pub enum CoordinatorError {
    /// The coordination store failed.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// The election failed.
    #[error(transparent)]
    Coordination(#[from] ax_coordination::CoordinationError),
}

/// A coordinator process.
pub struct Coordinator {
    cluster: Cluster,
    store: Store,
    config: CoordinatorConfig,
    member: Member,
    sweeps: Option<BlobSweeps>,
    backups: Backups,
    generations: GenerationWatch,
    standby: StandbyConfig,
}

impl Coordinator {
    /// Creates a coordinator that joins as `member`. Must be called within a tokio runtime.
    pub fn new(cluster: Cluster, store: Store, config: CoordinatorConfig, member: Member) -> Self {
        let generations = GenerationWatch::follow(
            Some(&cluster),
            store.clone(),
            Generations::first(config.partitions),
        );
        let backups = Backups { store: store.clone(), scratch: std::env::temp_dir() };
        let standby = StandbyConfig::default();
        Self { cluster, store, config, member, sweeps: None, backups, generations, standby }
    }

    /// Makes the leader write the feed for a standby region, or follow a primary.
    pub fn with_standby(self, standby: StandbyConfig) -> Self {
        Self { standby, ..self }
    }

    /// Sets the scratch directory used to verify snapshots.
    pub fn with_scratch(mut self, scratch: PathBuf) -> Self {
        self.backups.scratch = scratch;
        self
    }

    /// Enables deleting unreferenced large texts once per `every`.
    pub fn sweeping_blobs(mut self, every: Duration, open: OpenLog) -> Self {
        self.sweeps = Some(BlobSweeps { every, open });
        self
    }

    /// Campaigns and leads repeatedly, until `shutdown`.
    ///
    /// The future is boxed, so that it is compiled here and not in each program that runs it.
    pub fn run(
        self,
        shutdown: CancellationToken,
    ) -> BoxFuture<'static, Result<(), CoordinatorError>> {
        Box::pin(self.run_until(shutdown))
    }

    async fn run_until(self, shutdown: CancellationToken) -> Result<(), CoordinatorError> {
        metrics::gauge!("ax_coordinator_leading").set(0.0);
        metrics::gauge!("ax_coordinator_records_missing").set(0.0); // the next leader recounts
        metrics::gauge!("ax_coordinator_snapshot_failing").set(0.0);
        metrics::gauge!("ax_coordinator_standby_lag_seconds").set(0.0);
        tokio::select! {
            result = self.campaign(&shutdown) => result,
            () = compact::run(&**self.cluster.store(), self.config.history) => Ok(()),
        }
    }

    async fn campaign(&self, shutdown: &CancellationToken) -> Result<(), CoordinatorError> {
        while !shutdown.is_cancelled() {
            if let Err(error) = self.run_as_member(shutdown).await {
                metrics::counter!("ax_coordinator_errors_total").increment(1);
                tracing::warn!(%error, "coordination failed; retrying");
            }
            tokio::select! {
                () = shutdown.cancelled() => break,
                () = tokio::time::sleep(RETRY_AFTER) => {}
            }
        }
        Ok(())
    }

    /// Joins the cluster and runs until the lease is lost. On `shutdown`, revokes the lease, which
    /// hands over leadership.
    async fn run_as_member(&self, shutdown: &CancellationToken) -> Result<(), CoordinatorError> {
        let joining = Membership::join(&self.cluster, self.member.clone(), self.config.lease_ttl);
        let Some(joined) = shutdown.run_until_cancelled(joining).await.transpose()? else {
            return Ok(());
        };
        if let Some(ended) = shutdown.run_until_cancelled(self.lead(&joined)).await {
            return ended;
        }
        let leaving = self.cluster.store().revoke(joined.lease().id());
        Ok(tokio::time::timeout(LEAVE_WITHIN, leaving).await.unwrap_or(Ok(()))?)
    }

    /// Campaigns, and then leads until the lease is lost.
    async fn lead(&self, joined: &Membership) -> Result<(), CoordinatorError> {
        let store = self.cluster.store().clone();
        let (candidate, lease) = (self.member.id.clone(), joined.lease().clone());
        let leadership = Election::campaign(store, ELECTION_KEY, candidate, lease).await?;
        let term = leadership.term();
        tracing::info!(term, "leading");
        metrics::gauge!("ax_coordinator_leading").set(1.0);
        metrics::gauge!("ax_coordinator_term").set(term as f64);
        let jobs = Jobs {
            records: Replicator::new(self.cluster.clone(), self.store.clone()),
            backups: self.backups.clone(),
            partitions: self.config.partitions,
            guard: leadership.guard(),
            open_log: self.sweeps.as_ref().map(|sweeps| sweeps.open.clone()),
            standby: Follower::new(&self.standby),
        };
        let generations = || self.generations.clone();
        let result = tokio::select! {
            () = leadership.lost() => {
                tracing::warn!(term, "lost leadership");
                Ok(())
            }
            result = Box::pin(self.lead_region(&jobs, &leadership)) => result,
            () = collect::run(&self.store, &self.config, generations()) => Ok(()),
            () = Box::pin(jobs.run()) => Ok(()),
            () = schedule::run(&jobs, self.config.collect_every) => Ok(()),
            () = self.sweep_blobs() => Ok(()),
            () = Box::pin(crate::scip::run(&jobs.records, &self.store, &self.config)) => Ok(()),
            () = reconcile::run(&self.cluster, &self.store, generations(), self.config.retention) => Ok(()),
        };
        // These gauges are meaningful only on the leader.
        metrics::gauge!("ax_coordinator_snapshot_failing").set(0.0);
        metrics::gauge!("ax_coordinator_leading").set(0.0);
        metrics::gauge!("ax_coordinator_records_missing").set(0.0);
        metrics::gauge!("ax_coordinator_indexers").set(f64::NAN); // NaN hides the gauge
        result
    }

    /// Follows the primary while this cluster is a standby, and then does a primary's work.
    async fn lead_region(
        &self,
        jobs: &Jobs,
        leadership: &Leadership,
    ) -> Result<(), CoordinatorError> {
        if let Some(follower) = &jobs.standby {
            follower.run(jobs).await;
        }
        let StandbyConfig { publishes, interval, .. } = self.standby;
        tokio::select! {
            result = self.assign_generations(leadership) => result,
            () = standby::publish(jobs, interval), if publishes => Ok(()),
        }
    }

    async fn sweep_blobs(&self) {
        match &self.sweeps {
            Some(sweeps) => blobs::run(&self.cluster, &self.store, &self.config, sweeps).await,
            None => std::future::pending().await,
        }
    }

    /// Runs an assigner for each generation that follows the stream.
    async fn assign_generations(&self, leadership: &Leadership) -> Result<(), CoordinatorError> {
        let mut generations = self.generations.clone();
        loop {
            let all = generations.confirmed().await;
            let assign = |sharding: Sharding| {
                self.assign_shards(Assigner {
                    cluster: self.cluster.for_generation(sharding.generation),
                    sharding,
                    is_restored: all
                        .entry(sharding.generation)
                        .is_some_and(|head| head.restored_as_of_ms != 0),
                    level: all.required_level(sharding.generation),
                    term: leadership.term(),
                    guard: leadership.guard(),
                })
            };
            tokio::select! {
                Err(error) = try_join_all(all.following().into_iter().map(assign)) => return Err(error),
                () = generations.changed() => {}
            }
        }
    }

    /// Runs the assigner after each membership change.
    async fn assign_shards(&self, assigner: Assigner) -> Result<(), CoordinatorError> {
        let mut members = self.cluster.table::<Member>();
        let mut hints = assigner.cluster.table::<Published>();
        loop {
            let began = tokio::time::Instant::now();
            let assigned = match assigner.run().await {
                // No successor could be elected on a full store, so stay leader and wait for space.
                Err(error) if error.code() == Code::CoordinationFull => {
                    tracing::warn!(%error, "cannot reassign shards");
                    tokio::time::sleep(ASSIGN_EVERY).await;
                    continue;
                }
                assigned => assigned?,
            };
            metrics::histogram!("ax_coordinator_plan_seconds").record(began.elapsed());
            metrics::counter!("ax_coordinator_assignments_total")
                .increment(assigned.num_written as u64);
            metrics::gauge!("ax_coordinator_indexers").set(assigned.num_indexers as f64);
            if assigned.conflict {
                continue;
            }
            tokio::select! {
                () = members.changed() => {}
                () = writer_fenced(&mut hints) => {}
                () = tokio::time::sleep(ASSIGN_EVERY) => {}
            }
            // A draining indexer may already have left.
            let now = members.rows();
            let takers =
                now.values().filter(|member| member.role() == Role::Indexer && !member.draining);
            if takers.count() >= assigned.num_indexers {
                tokio::time::sleep(DEBOUNCE).await;
            }
        }
    }
}

/// Waits until a shard's writer is fenced, which may mean that the assignment's epoch is behind the
/// manifest chain's.
async fn writer_fenced(hints: &mut ax_cluster::Table<Published>) {
    let code = ax_model::Code::Fenced.as_str();
    loop {
        hints.changed().await;
        if hints.rows().values().any(|hint| hint.failure.starts_with(code)) {
            return;
        }
    }
}
