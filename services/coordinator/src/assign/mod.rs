//! Assigns shards to indexers, as a pure function of the members and the current assignments.
//!
//! The goals, in order of priority:
//!
//! - **A** every shard has a live indexer, if any exists;
//! - **B** a draining indexer keeps no shard that another indexer can take;
//! - **C** loads differ by at most one shard (per unit of weight);
//! - **D** as few shards move as A–C allow, and planning again on the result changes nothing.
//!
//! A shard that moves to another indexer gets the next epoch and the leader's term. Rendezvous
//! hashing, which query placement uses, was rejected here: it balances only on average, and moves
//! more shards than necessary.

use ax_cluster::{Assignment, Member};
use std::collections::BTreeMap;

/// Returns the assignments that differ from the current ones, and so must be written.
///
/// `members` maps ids to live indexers, `current` maps shards to assignments, and `seen` holds the
/// epochs in the shards' manifest chains. If the coordination store has lost its data, a chain's
/// epoch exceeds the assigned one, so the shard gets an even higher epoch. If no indexer is live,
/// no shard moves: the old owner may recover, and no other could take over.
pub fn plan(
    shards: u32,
    members: &BTreeMap<String, Member>,
    current: &BTreeMap<u32, Assignment>,
    seen: &BTreeMap<u32, u64>,
    term: u64,
) -> Vec<Assignment> {
    let mut load = Load::of(members);
    if load.is_empty() {
        return claim_term(current, term);
    }
    let mut owner = keep_assigned(shards, current, &mut load);
    assign_rest(shards, &mut owner, &mut load);
    balance(&mut owner, &mut load);
    let wanted = owner.into_iter().map(|(shard, id)| {
        let seen = seen.get(&shard).copied().unwrap_or(0);
        assignment(shard, id, current.get(&shard), seen, term)
    });
    wanted.filter(|wanted| current.get(&wanted.shard) != Some(wanted)).collect()
}

/// Stamps a new leader's term on every assignment. This changes their revisions, so late writes
/// from the previous leader fail.
fn claim_term(current: &BTreeMap<u32, Assignment>, term: u64) -> Vec<Assignment> {
    let stale = current.values().filter(|assignment| assignment.term != term);
    stale.map(|assignment| Assignment { term, ..assignment.clone() }).collect()
}

fn assignment(
    shard: u32,
    indexer: String,
    before: Option<&Assignment>,
    seen: u64,
    term: u64,
) -> Assignment {
    let epoch = match before {
        Some(before) if before.indexer == indexer && before.epoch >= seen => before.epoch,
        Some(before) => before.epoch.max(seen) + 1,
        None => seen + 1,
    };
    Assignment { shard, indexer, epoch, term }
}

/// The shard count and weight of each eligible indexer.
struct Load {
    held: BTreeMap<String, (u32, u32)>,
}

impl Load {
    /// Collects the eligible members: those that are not draining, or all if every member is
    /// draining.
    fn of(members: &BTreeMap<String, Member>) -> Self {
        let all_drain = members.values().all(|member| member.draining);
        let takers = members.values().filter(|member| all_drain || !member.draining);
        Self { held: takers.map(|m| (m.id.clone(), (0, m.weight.max(1)))).collect() }
    }

    fn is_empty(&self) -> bool {
        self.held.is_empty()
    }

    fn has(&self, id: &str) -> bool {
        self.held.contains_key(id)
    }

    fn add(&mut self, id: &str, shards: i64) {
        if let Some((held, _)) = self.held.get_mut(id) {
            *held = u32::try_from(i64::from(*held) + shards).unwrap_or(0);
        }
    }

    /// Returns the load per weight with `extra` more shards, as a fraction for
    /// cross-multiplication.
    fn ratio(&self, id: &str, extra: u32) -> (u64, u64) {
        let (held, weight) = self.held.get(id).copied().unwrap_or((0, 1));
        (u64::from(held + extra), u64::from(weight))
    }

    /// Returns the indexer with the lowest load after adding one shard. Ties go to the smaller id.
    fn least(&self) -> Option<String> {
        self.held.keys().min_by(|a, b| less(self.ratio(a, 1), self.ratio(b, 1))).cloned()
    }

    /// Returns the indexer with the highest load.
    fn most(&self) -> Option<String> {
        self.held.keys().max_by(|a, b| less(self.ratio(a, 0), self.ratio(b, 0))).cloned()
    }
}

fn less(a: (u64, u64), b: (u64, u64)) -> std::cmp::Ordering {
    (a.0 * b.1).cmp(&(b.0 * a.1))
}

/// Goal D: keeps each shard on its indexer, if that indexer is eligible.
fn keep_assigned(
    shards: u32,
    current: &BTreeMap<u32, Assignment>,
    load: &mut Load,
) -> BTreeMap<u32, String> {
    let mut owner = BTreeMap::new();
    for (shard, assignment) in current.range(..shards) {
        if load.has(&assignment.indexer) {
            load.add(&assignment.indexer, 1);
            owner.insert(*shard, assignment.indexer.clone());
        }
    }
    owner
}

/// Goals A and B: assigns each remaining shard to the least loaded indexer.
fn assign_rest(shards: u32, owner: &mut BTreeMap<u32, String>, load: &mut Load) {
    for shard in 0..shards {
        if owner.contains_key(&shard) {
            continue;
        }
        if let Some(id) = load.least() {
            load.add(&id, 1);
            owner.insert(shard, id);
        }
    }
}

/// Goal C: moves shards from the most to the least loaded indexer while that improves the balance.
fn balance(owner: &mut BTreeMap<u32, String>, load: &mut Load) {
    while let (Some(most), Some(least)) = (load.most(), load.least()) {
        let helps = less(load.ratio(&least, 1), load.ratio(&most, 0)).is_lt();
        let moved = owner.iter().rev().find(|(_, id)| **id == most).map(|(shard, _)| *shard);
        let (true, Some(shard)) = (helps, moved) else { return };
        load.add(&most, -1);
        load.add(&least, 1);
        owner.insert(shard, least);
    }
}

#[cfg(test)]
mod tests;
