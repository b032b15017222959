//! Tracks an indexer's shard assignments across all generations that follow the stream.

use ax_cluster::{Assignment, Cluster, GenerationWatch, RebuildRequest, Table};
use ax_model::Sharding;
use futures::{StreamExt, stream::FuturesUnordered};
use std::collections::BTreeMap;

/// A generation number and a shard number.
pub(crate) type Place = (u32, u32);

/// A live copy of the assignments.
pub(crate) struct Assignments {
    cluster: Cluster,
    pub generations: GenerationWatch,
    followed: BTreeMap<u32, Followed>,
}

/// The state shared by the workers of one generation.
pub(crate) struct Followed {
    pub sharding: Sharding,
    /// The cluster handle, scoped to this generation's records.
    pub cluster: Cluster,
    pub rebuild_requests: Table<RebuildRequest>,
    assignments: Table<Assignment>,
}

impl Assignments {
    pub fn follow(cluster: Cluster, generations: GenerationWatch) -> Self {
        let mut all = Self { cluster, generations, followed: BTreeMap::new() };
        all.follow_generations();
        all
    }

    /// Returns the shards assigned to a member, each with its epoch.
    pub fn of(&self, member: &str) -> BTreeMap<Place, (u64, &Followed)> {
        let mut own = BTreeMap::new();
        for (generation, followed) in &self.followed {
            for it in followed.assignments.rows().values().filter(|it| it.indexer == member) {
                own.insert((*generation, it.shard), (it.epoch, followed));
            }
        }
        own
    }

    /// Waits for the assignments or generations to change. Cancel-safe.
    pub async fn changed(&mut self) {
        let mut changes: FuturesUnordered<_> =
            self.followed.values_mut().map(|it| it.assignments.changed()).collect();
        tokio::select! {
            Some(()) = changes.next() => return,
            () = self.generations.changed() => {}
        }
        drop(changes);
        self.follow_generations();
    }

    fn follow_generations(&mut self) {
        let following = self.generations.now().following();
        self.followed.retain(|_, it| following.contains(&it.sharding));
        for sharding in following {
            self.followed.entry(sharding.generation.0).or_insert_with(|| {
                let cluster = self.cluster.for_generation(sharding.generation);
                Followed {
                    sharding,
                    rebuild_requests: cluster.table(),
                    assignments: cluster.table(),
                    cluster,
                }
            });
        }
    }
}
