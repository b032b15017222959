//! The readiness of an indexer: whether any of its shards makes progress.
//!
//! | its shards                           | ready |
//! |--------------------------------------|-------|
//! | one of them makes progress           | yes   |
//! | each is blocked, or has just started | no    |
//! | none yet                             | no: the first one that is assigned may be blocked at once |
//! | none for longer than an assignment takes | yes: there are more indexers than shards, or nobody leads |
//!
//! An indexer serves no requests, so its readiness takes no traffic away. It is meant for rolling updates: an indexer
//! with a broken configuration, or without a permission, does not become ready, and the next one is not replaced. A
//! fault that all share, such as a stream that is away, makes all of them unready and ends none, since liveness does
//! not ask for it. One blocked shard among others is an alert, and no reason to stop an update, which may mend it.

use ax_cluster::Published;
use parking_lot::Mutex;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::time::Instant;

/// Longest time until the leader has noticed a new indexer and has assigned shards to it.
const ASSIGNED_WITHIN: Duration = Duration::from_secs(10);

/// How the shards of an indexer are. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Health(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// When it became a member; before that no shard is assigned to it.
    joined_at: Option<Instant>,
    /// By generation and shard: the epoch of its worker, and its state.
    shards: BTreeMap<(u32, u32), (u64, ShardState)>,
}

/// By which the worker of a shard reports its state.
#[derive(Debug)]
pub(crate) struct ShardHealth {
    health: Health,
    epoch: u64,
}

/// The state of one shard.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ShardState {
    /// Its worker has not reported yet.
    Starting,
    Progressing,
    /// With the reason.
    Blocked(String),
}

impl Health {
    /// What the indexer waits for; `None` when it is ready.
    pub fn why_not(&self) -> Option<String> {
        let state = self.0.lock();
        let shards: Vec<_> =
            state.shards.iter().map(|(shard, (_, state))| (shard.1, state)).collect();
        why_not(&shards, state.joined_at.map(|at| at.elapsed()))
    }

    /// It is a member from now on.
    pub(crate) fn joined(&self) {
        self.0.lock().joined_at.get_or_insert_with(Instant::now);
    }

    /// Adds a shard whose worker starts.
    pub(crate) fn add_shard(&self, shard: (u32, u32), epoch: u64) -> ShardHealth {
        self.0.lock().shards.insert(shard, (epoch, ShardState::Starting));
        ShardHealth { health: self.clone(), epoch }
    }

    /// Removes the shards that it does not work on any more.
    pub(crate) fn retain(&self, is_ours: impl Fn((u32, u32)) -> bool) {
        self.0.lock().shards.retain(|shard, _| is_ours(*shard));
    }
}

impl ShardHealth {
    /// Takes the state from a hint of the worker. Hints of an earlier worker are ignored.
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
    let Some(member_for) = member_for else { return Some("its place among the members".into()) };
    if shards.is_empty() {
        return (member_for < ASSIGNED_WITHIN).then(|| "its first shard".into());
    }
    if shards.iter().any(|(_, state)| **state == ShardState::Progressing) {
        return None;
    }
    let blocked = shards.iter().find_map(|(shard, state)| match state {
        ShardState::Blocked(failure) => {
            Some(format!("a shard that moves; shard {shard}: {failure}"))
        }
        _ => None,
    });
    blocked.or_else(|| Some("a shard that moves".into()))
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
        check(&[], None, Some("its place among the members"));
        check(&[], Some(1), Some("its first shard"));
        check(&[], Some(60), None);
        check(&[ShardState::Starting], Some(60), Some("a shard that moves"));
        check(&[blocked(), ShardState::Progressing], Some(1), None);
        let why = "a shard that moves; shard 1: AX-C008: no";
        check(&[ShardState::Starting, blocked()], Some(60), Some(why));
    }
}
