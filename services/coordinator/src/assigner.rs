//! The leader's shard assigner, which computes a plan and writes the changed assignments.

use crate::assign;
use ax_cluster::{Assignment, Cluster, ClusterError, Member, Published, PutOutcome, Role, Stored};
use ax_coordination::{Expect, Guard, Revision};
use ax_model::{Code, Sharding};
use std::collections::BTreeMap;

/// Writes one generation's assignments during one leader term.
pub(crate) struct Assigner {
    /// The cluster view, scoped to the generation.
    pub cluster: Cluster,
    pub sharding: Sharding,
    /// Whether a restore has already used the first epoch of each shard.
    pub is_restored: bool,
    /// The minimum feature level that an indexer needs to be assigned shards.
    pub level: u32,
    pub term: u64,
    /// Blocks all writes once another coordinator is leader (invariant I12).
    pub guard: Guard,
}

/// Result of one run.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Assigned {
    pub num_indexers: usize,
    pub num_written: usize,
    /// Whether a concurrent write occurred, so that the assigner must run again.
    pub conflict: bool,
}

impl Assigner {
    /// Reads members and assignments, and writes the assignments that have to change.
    pub async fn run(&self) -> Result<Assigned, ClusterError> {
        let members = self.indexers().await?;
        let stored = self.cluster.list::<Assignment>().await?;
        let revisions: BTreeMap<u32, Revision> =
            stored.iter().map(|stored| (stored.value.shard, stored.revision)).collect();
        let current = stored.into_iter().map(|s| (s.value.shard, s.value)).collect();
        let seen = self.seen_epochs(&current).await?;
        let mut assigned = Assigned { num_indexers: members.len(), ..Assigned::default() };
        for change in assign::plan(self.sharding.shards, &members, &current, &seen, self.term) {
            let expect = revisions.get(&change.shard).map_or(Expect::Absent, |at| Expect::At(*at));
            match self.cluster.put_guarded(&change, expect, self.guard.clone()).await? {
                PutOutcome::Done(_) => assigned.num_written += 1,
                PutOutcome::Conflict => assigned.conflict = true,
            }
            let Assignment { shard, indexer, epoch, term } = change;
            tracing::info!(
                shard,
                indexer,
                epoch,
                term,
                generation = self.sharding.generation.0,
                "assigned"
            );
        }
        Ok(assigned)
    }

    async fn indexers(&self) -> Result<BTreeMap<String, Member>, ClusterError> {
        let members = self.cluster.list::<Member>().await?.into_iter().map(|stored| stored.value);
        let indexers = members.filter(|it| it.role() == Role::Indexer && it.level >= self.level);
        Ok(indexers.map(|member| (member.id.clone(), member)).collect())
    }

    /// Returns the epochs in the manifest chains, as reported by the indexers. If a chain rejected
    /// the assigned epoch, another writer has used it: the coordination store lost its data and
    /// restarted from epoch 1.
    async fn seen_epochs(
        &self,
        current: &BTreeMap<u32, Assignment>,
    ) -> Result<BTreeMap<u32, u64>, ClusterError> {
        let hints = self.cluster.list::<Published>().await?;
        let seen = |Stored { value, .. }: Stored<Published>| {
            let is_refused = value.failure.starts_with(Code::Fenced.as_str());
            let assigned = current.get(&value.shard).map(|assignment| assignment.epoch);
            let is_taken = is_refused && assigned == Some(value.epoch);
            (value.shard, value.epoch.saturating_add(is_taken.into()))
        };
        let restored = self.sharding.all().filter(|_| self.is_restored).map(|shard| (shard.0, 1));
        let seen = hints.into_iter().map(seen);
        Ok(restored.chain(seen).collect())
    }
}
