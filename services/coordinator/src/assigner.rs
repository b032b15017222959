//! Assigns shards as leader: plans, and writes the assignments that differ.

use crate::assign;
use ax_cluster::{Assignment, Cluster, ClusterError, Member, Published, PutOutcome, Role, Stored};
use ax_coordination::{Expect, Guard, Revision};
use ax_model::{Code, Sharding};
use std::collections::BTreeMap;

/// Writes the assignments of one generation in one term of a leader.
pub(crate) struct Assigner {
    /// With the records of the generation.
    pub cluster: Cluster,
    pub sharding: Sharding,
    /// A restore has taken the first epoch of each shard.
    pub is_restored: bool,
    /// Indexers below it get none of the shards.
    pub level: u32,
    pub term: u64,
    /// Prevents every write once another one leads (invariant I12).
    pub guard: Guard,
}

/// Result of one run.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Assigned {
    pub num_indexers: usize,
    pub num_written: usize,
    /// Somebody wrote in between: run again.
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

    /// Epochs in the manifest chains, as the indexers report them. When a chain refused the assigned epoch, another
    /// writer has it: coordination lost its data, and counted from one again.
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
        let seen = hints.into_iter().map(seen).filter(|_| !ax_planted::bug("epochs-forgotten"));
        Ok(restored.chain(seen).collect())
    }
}
