//! A local copy of the coordination store's records, which remains readable during an outage of
//! that store.

use crate::stale_sources::SourceFreshness;
use ax_cluster::monitors::{Monitor, QueuedEvent, SavedSearch};
use ax_cluster::{
    Assignment, Cluster, IngestProgress, KeptState, Member, Published, Registration, Table,
    UsageWatch, jobs::Job, standby::StandbyWatch,
};
use ax_model::Generation;
use ax_proto::access::RepositorySet;
use std::sync::Arc;

/// Live copies of the coordination records that a query node displays or acts on.
#[derive(Clone)]
pub struct ClusterView {
    /// The coordination store.
    pub cluster: Cluster,
    /// Jobs submitted by operators.
    pub jobs: Table<Job>,
    /// All processes in the cluster.
    pub members: Table<Member>,
    /// Assignments of shards to indexers.
    pub assignments: Table<Assignment>,
    /// Registered repositories.
    pub registrations: Table<Registration>,
    /// Named sets of repositories, including removed ones.
    pub sets: Table<RepositorySet>,
    /// Monitors, including removed ones.
    pub monitors: Table<Monitor>,
    /// Monitor events that are waiting for delivery.
    pub monitor_queue: Table<QueuedEvent>,
    /// Saved searches, including removed ones.
    pub saved_searches: Table<SavedSearch>,
    /// Progress of imports.
    pub progress: Table<IngestProgress>,
    /// Publish notifications for new manifests.
    pub published: Table<Published>,
    /// Whether the coordination store lost records, and whether they have been restored.
    pub kept: Table<KeptState>,
    /// Space usage of the coordination store.
    pub usage: Arc<UsageWatch>,
    /// Reasons why the index may lag behind the repositories.
    pub sources: Arc<SourceFreshness>,
    /// Whether this cluster is a standby region.
    pub standby: StandbyWatch,
}

impl ClusterView {
    /// Starts watching `cluster`. Must be called within a tokio runtime.
    pub fn follow(cluster: &Cluster, standby: StandbyWatch) -> Self {
        Self {
            cluster: cluster.clone(),
            jobs: cluster.table(),
            members: cluster.table(),
            assignments: cluster.table(),
            registrations: cluster.table(),
            sets: cluster.table(),
            monitors: cluster.table(),
            monitor_queue: cluster.table(),
            saved_searches: cluster.table(),
            progress: cluster.table(),
            published: cluster.table(),
            kept: cluster.table(),
            usage: Arc::new(cluster.usage()),
            sources: Arc::default(),
            standby,
        }
    }

    /// Returns a view with the assignments and publish notifications of `generation`.
    pub fn for_generation(&self, generation: Generation) -> Self {
        if generation == Generation::FIRST {
            return self.clone();
        }
        let cluster = self.cluster.for_generation(generation);
        Self { assignments: cluster.table(), published: cluster.table(), ..self.clone() }
    }
}
