//! Indexer readiness. An indexer is ready if any of its shards is making progress.
//!
//! | shards                                   | ready |
//! |------------------------------------------|-------|
//! | at least one is making progress          | yes   |
//! | all are blocked or starting              | no    |
//! | none assigned yet                        | no: the first shard may be blocked immediately |
//! | none for longer than an assignment takes | yes: there are more indexers than shards, or there is no leader |
//!
//! An indexer serves no requests, so its readiness does not affect traffic. Readiness is meant for
//! rolling updates: an indexer with a bad configuration or a missing permission never becomes
//! ready, which halts the rollout. A shared failure, such as an unavailable stream, makes all
//! indexers unready but restarts none, because liveness does not depend on it. One blocked shard
//! among healthy ones raises an alert but does not halt an update, which may contain the fix.

use ax_cluster::Published;
use parking_lot::Mutex;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::time::Instant;

/// Maximum time for the leader to notice a new indexer and assign shards to it.
const ASSIGNED_WITHIN: Duration = Duration::from_secs(10);

/// The health of an indexer's shards. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Health(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The time when the indexer joined the cluster. No shards are assigned before that.
    joined_at: Option<Instant>,
    /// The epoch and state of each worker, keyed by generation and shard.
    shards: BTreeMap<(u32, u32), (u64, ShardState)>,
}

/// The handle through which a worker reports its shard's state.
#[derive(Debug)]
pub(crate) struct ShardHealth {
    health: Health,
    epoch: u64,
}

/// The state of one shard.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ShardState {
    /// The worker has not reported yet.
    Starting,
    Progressing,
    /// The shard is blocked for the given reason.
    Blocked(String),
}

impl Health {
    /// Returns the condition that the indexer is waiting for, or `None` if it is ready.
    pub fn why_not(&self) -> Option<String> {
        let state = self.0.lock();
        let shards: Vec<_> =
            state.shards.iter().map(|(shard, (_, state))| (shard.1, state)).collect();
        why_not(&shards, state.joined_at.map(|at| at.elapsed()))
    }

    /// Records that the indexer has joined the cluster.
    pub(crate) fn joined(&self) {
        self.0.lock().joined_at.get_or_insert_with(Instant::now);
    }

    /// Adds a shard whose worker is starting.
    pub(crate) fn add_shard(&self, shard: (u32, u32), epoch: u64) -> ShardHealth {
        self.0.lock().shards.insert(shard, (epoch, ShardState::Starting));
        ShardHealth { health: self.clone(), epoch }
    }

    /// Removes the shards that are no longer assigned to this indexer.
    pub(crate) fn retain(&self, is_ours: impl Fn((u32, u32)) -> bool) {
        self.0.lock().shards.retain(|shard, _| is_ours(*shard));
    }
}

impl ShardHealth {
    /// Updates the state from a publish notification. Ignores notifications from an earlier worker.
    pub fn update(&self, hint: &Published) {
        if let Some((epoch, state)) =
            self.health.0.lock().shards.get_mut(&(hint.generation, hint.shard))
            && *epoch == self.epoch
        {
            *state = match hint.failure.as_str() {
                "" => ShardState::Progressing,
                failure => ShardState::Blocked(failure.to_owned()),
            };
        }
    }
}

fn why_not(shards: &[(u32, &ShardState)], member_for: Option<Duration>) -> Option<String> {
    let Some(member_for) = member_for else { return Some("cluster membership".into()) };
    if shards.is_empty() {
        return (member_for < ASSIGNED_WITHIN).then(|| "its first shard assignment".into());
    }
    if shards.iter().any(|(_, state)| **state == ShardState::Progressing) {
        return None;
    }
    let blocked = shards.iter().find_map(|(shard, state)| match state {
        ShardState::Blocked(failure) => {
            Some(format!("a shard to make progress; shard {shard}: {failure}"))
        }
        _ => None,
    });
    blocked.or_else(|| Some("a shard to make progress".into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_indexer_is_ready_while_any_shard_makes_progress() {
        let blocked = || ShardState::Blocked("AX-C008: no".into());
        let check = |states: &[ShardState], seconds: Option<u64>, expected: Option<&str>| {
            let shards: Vec<_> = (0..).zip(states).collect();
            let found = why_not(&shards, seconds.map(Duration::from_secs));
            assert_eq!(found.as_deref(), expected, "{states:?} {seconds:?}");
        };
        check(&[], None, Some("cluster membership"));
        check(&[], Some(1), Some("its first shard assignment"));
        check(&[], Some(60), None);
        check(&[ShardState::Starting], Some(60), Some("a shard to make progress"));
        check(&[blocked(), ShardState::Progressing], Some(1), None);
        let why = "a shard to make progress; shard 1: AX-C008: no";
        check(&[ShardState::Starting, blocked()], Some(60), Some(why));
    }
}
