//! The last known records of coordination, which stay available while it is not.

use crate::source_freshness::SourceFreshness;
use ax_cluster::{
    Assignment, Cluster, IngestProgress, KeptState, Member, Published, Registration, Table,
    UsageWatch, jobs::Job,
};
use ax_model::Generation;
use std::sync::Arc;

/// Live copies of the records that a query node shows or acts on.
#[derive(Clone)]
pub struct ClusterView {
    /// The store that has them.
    pub cluster: Cluster,
    /// What operators have asked for.
    pub jobs: Table<Job>,
    /// Every process of the cluster.
    pub members: Table<Member>,
    /// Which indexer has which shard.
    pub assignments: Table<Assignment>,
    /// Repositories that the cluster is told to keep.
    pub registrations: Table<Registration>,
    /// Progress of imports.
    pub progress: Table<IngestProgress>,
    /// Hints of new manifests.
    pub published: Table<Published>,
    /// Whether coordination lost records, and whether they are restored.
    pub kept: Table<KeptState>,
    /// How full the coordination store is.
    pub usage: Arc<UsageWatch>,
    /// Why the index may be older than the repositories.
    pub sources: Arc<SourceFreshness>,
}

impl ClusterView {
    /// Starts following `cluster`. To be called within a tokio runtime.
    pub fn follow(cluster: &Cluster) -> Self {
        Self {
            cluster: cluster.clone(),
            jobs: cluster.table(),
            members: cluster.table(),
            assignments: cluster.table(),
            registrations: cluster.table(),
            progress: cluster.table(),
            published: cluster.table(),
            kept: cluster.table(),
            usage: Arc::new(cluster.usage()),
            sources: Arc::default(),
        }
    }

    /// The same with the assignments and hints of a generation.
    pub fn of_generation(&self, generation: Generation) -> Self {
        if generation == Generation::FIRST {
            return self.clone();
        }
        let cluster = self.cluster.of_generation(generation);
        Self { assignments: cluster.table(), published: cluster.table(), ..self.clone() }
    }
}
