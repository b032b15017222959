//! The indexer process: a cluster member that indexes its assigned shards.

use crate::{
    IndexerConfig, IndexerDeps, IndexerError,
    assignments::{Assignments, Followed, Place},
    stale_writes::StaleWriteDetector,
    status::{
        HintWriter, LagClock,
        warnings::{self, Warning},
    },
    stream_completeness::StreamCompleteness,
    trace::RecentCauses,
    worker::{End, Worker},
};
use ax_cluster::{Cluster, GenerationWatch, Generations, Member, Membership};
use ax_model::{Epoch, Generation, ShardId};
use std::{collections::BTreeMap, time::Duration};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

/// An indexer process.
pub struct Indexer {
    deps: IndexerDeps,
    config: IndexerConfig,
    member: Member,
    completeness: StreamCompleteness,
    warning: Warning,
    workers: BTreeMap<Place, Running>,
    ended: JoinSet<(Place, u64, End)>,
}

/// The epoch and cancellation token of a running worker.
struct Running {
    epoch: u64,
    stop: CancellationToken,
}

impl Indexer {
    /// Creates an indexer that joins the cluster as `member`. Must be called within a Tokio
    /// runtime.
    pub fn new(deps: IndexerDeps, config: IndexerConfig, member: Member) -> Self {
        let (workers, ended) = (BTreeMap::new(), JoinSet::new());
        let (completeness, warning) =
            (StreamCompleteness::default(), warnings::follow(deps.log.clone()));
        Self { deps, config, member, completeness, warning, workers, ended }
    }

    /// Runs until `shutdown`, and then finishes the steps in progress and leaves the cluster.
    ///
    /// Workers keep running if the lease is lost or the indexer cannot join, for example because
    /// the coordination store is full. While the coordination store is unavailable, shards cannot
    /// be reassigned, so it is correct to continue. If this process was paused instead, its next
    /// PUT is fenced by the new owner. Stopping when the lease expires would add no safety, and
    /// would interrupt indexing during every brief coordination outage.
    pub async fn run(mut self, shutdown: CancellationToken) -> Result<(), IndexerError> {
        wipe(&self.config.scratch).await?;
        let IndexerDeps { cluster, log, store } = self.deps.clone();
        let generations =
            GenerationWatch::follow(Some(&cluster), store, Generations::first(log.partitions()));
        let mut assignments = Assignments::follow(cluster, generations);
        loop {
            let joining =
                join(self.deps.cluster.clone(), self.member.clone(), self.config.lease_ttl);
            let joined = self.follow(joining, &mut assignments, &shutdown).await;
            let Some(joined) = joined else { break };
            self.config.health.joined();
            if self.follow(joined.lost(), &mut assignments, &shutdown).await.is_none() {
                self.leave(joined).await;
                break;
            }
            tracing::warn!("lost the membership lease; rejoining the cluster");
        }
        self.stop_all().await;
        Ok(())
    }

    /// Keeps the workers in sync with the assignments until `event` completes, and returns its
    /// output. Returns `None` on shutdown.
    async fn follow<T>(
        &mut self,
        event: impl Future<Output = T>,
        assignments: &mut Assignments,
        shutdown: &CancellationToken,
    ) -> Option<T> {
        tokio::pin!(event);
        loop {
            self.reconcile(assignments);
            tokio::select! {
                () = shutdown.cancelled() => return None,
                given = &mut event => return Some(given),
                () = assignments.changed() => {}
                Some(ended) = self.ended.join_next() => self.note_end(ended),
            }
        }
    }

    /// Stops the workers for unassigned shards, and starts workers for newly assigned ones.
    fn reconcile(&mut self, assignments: &Assignments) {
        let mine = assignments.of(&self.member.id);
        self.workers.retain(|shard, running| {
            let keep = mine.get(shard).is_some_and(|(epoch, _)| *epoch == running.epoch);
            if !keep {
                running.stop.cancel();
            }
            keep
        });
        for (shard, (epoch, of)) in mine {
            if !self.workers.contains_key(&shard) {
                self.start(shard, epoch, of, assignments.generations.clone());
            }
        }
        self.config.health.retain(|shard| self.workers.contains_key(&shard));
        metrics::gauge!("ax_indexer_shards").set(self.workers.len() as f64);
    }

    fn start(&mut self, shard: Place, epoch: u64, of: &Followed, generations: GenerationWatch) {
        let stop = CancellationToken::new();
        let worker = Worker {
            deps: IndexerDeps { cluster: of.cluster.clone(), ..self.deps.clone() },
            sharding: of.sharding,
            generations,
            config: self.config.clone(),
            indexer: self.member.id.clone(),
            shard: ShardId(shard.1),
            epoch: Epoch(epoch),
            rebuild_requests: of.rebuild_requests.clone(),
            lag: LagClock::default(),
            causes: RecentCauses::default(),
            hints: HintWriter::new(
                of.cluster.clone(),
                self.config.health.add_shard(shard, epoch),
                self.warning.clone(),
            ),
            takeovers: StaleWriteDetector::default(),
            completeness: self.completeness.clone(),
            last_hint: Default::default(),
            put_off: Default::default(),
            import_warning: Default::default(),
            request_before_loss: Default::default(),
            caught_up_at: Default::default(),
            seeding: Default::default(),
            verified: Default::default(),
            damaged: Default::default(),
            lost_texts: Default::default(),
        };
        let work = worker.run(stop.clone());
        self.ended.spawn(async move { (shard, epoch, work.await) });
        self.workers.insert(shard, Running { epoch, stop });
    }

    fn note_end(&mut self, ended: Result<(Place, u64, End), tokio::task::JoinError>) {
        match ended {
            Ok((shard, epoch, end)) => {
                tracing::info!(shard = shard.1, epoch, generation = shard.0, ?end, "worker exited");
                if !self.workers.contains_key(&shard) {
                    remove_gauges(shard); // otherwise the next worker updates them
                }
            }
            Err(error) => {
                // The panic does not identify the shard, so restart all workers.
                tracing::error!(%error, "a worker panicked; restarting all workers");
                for running in self.workers.values() {
                    running.stop.cancel();
                }
                self.workers.clear();
            }
        }
    }

    async fn leave(&mut self, mut joined: Membership) {
        if let Err(error) = joined.drain().await {
            tracing::debug!(%error, "cannot mark the member as draining");
        }
        self.stop_all().await;
        if let Err(error) = joined.leave().await {
            tracing::debug!(%error, "cannot leave the cluster; the lease will expire instead");
        }
    }

    async fn stop_all(&mut self) {
        for running in self.workers.values() {
            running.stop.cancel();
        }
        self.workers.clear();
        while self.ended.join_next().await.is_some() {}
    }
}

/// Joins the cluster, retrying until it succeeds.
async fn join(cluster: Cluster, member: Member, lease_ttl: Duration) -> Membership {
    loop {
        match Membership::join(&cluster, member.clone(), lease_ttl).await {
            Ok(joined) => return joined,
            Err(error) => tracing::warn!(%error, "cannot join the cluster; retrying"),
        }
        tokio::time::sleep(lease_ttl / 3).await;
    }
}

/// Removes the gauges of a shard that has moved to another indexer.
fn remove_gauges((generation, shard): Place) {
    ax_telemetry::retire("indexer", "shard", &Generation(generation).label(ShardId(shard)));
}

/// Empties the scratch directory. Files from an earlier run are either in the store or not needed.
async fn wipe(scratch: &std::path::Path) -> Result<(), IndexerError> {
    match tokio::fs::remove_dir_all(scratch).await {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
        _ => Ok(tokio::fs::create_dir_all(scratch).await?),
    }
}
