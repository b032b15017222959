//! Places shards on query nodes, using rendezvous hashing with bounded load.
//!
//! Each node computes the placement independently. Placement provides cache affinity, not
//! ownership: a node that receives a request for any other shard opens it from the object store.
//! Nodes with the same member list compute the same placement, and a disagreement only wastes some
//! cache space.
//!
//! The goals, in order of priority:
//!
//! 1. Placement is deterministic.
//! 2. The replicas of a shard are on distinct members, and in as many zones as possible.
//! 3. No member holds more than `load_factor` times its fair share, either of first replicas or of
//!    all replicas.
//! 4. Few other shards move when a member joins or leaves.
//!
//! A token ring would need hundreds of tokens per node to be balanced. Plain rendezvous hashing of
//! sixteen shards leaves the fullest of five nodes with a third more than its share.

use ax_model::ShardId;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// A member that shards can be placed on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Candidate {
    /// An ID that survives a restart.
    pub id: String,
    /// Relative capacity. Zero is treated as one.
    pub weight: u32,
    /// Availability zone. A member without one shares its zone with no other.
    pub zone: String,
}

/// Settings for shard placement.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct PlacementRules {
    /// Number of replicas per shard, capped at the number of members.
    pub replicas: usize,
    /// Maximum load of a member relative to its fair share. For example, 1.05 allows 5% extra.
    pub load_factor: f64,
}

impl Default for PlacementRules {
    fn default() -> Self {
        Self { replicas: 2, load_factor: 1.05 }
    }
}

/// Ordered replicas of every shard, as indices into the members given to [`place`].
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Placement {
    replicas: Vec<Vec<usize>>,
}

impl Placement {
    /// Returns the replicas of `shard` in order of preference. Empty if there are no members or the
    /// shard does not exist.
    pub fn shard_replicas(&self, shard: ShardId) -> &[usize] {
        self.replicas.get(shard.0 as usize).map_or(&[], Vec::as_slice)
    }

    /// Returns the shards that have a replica on `member`, in shard order.
    pub fn member_shards(&self, member: usize) -> Vec<ShardId> {
        (0u32..)
            .zip(&self.replicas)
            .filter(|(_, replicas)| replicas.contains(&member))
            .map(|(shard, _)| ShardId(shard))
            .collect()
    }
}

/// Places `shards` shards on `members`. The order of `members` affects only the returned indices.
pub fn place(shards: u32, members: &[Candidate], rules: PlacementRules) -> Placement {
    let mut builder = PlacementBuilder::new(shards, members, rules);
    for rank in 0..rules.replicas.clamp(1, members.len().max(1)) {
        builder.place_rank(rank);
    }
    Placement { replicas: builder.replicas }
}

/// A placement under construction. It places the first replica of every shard, then the second, and
/// so on, so that the first replicas are also balanced on their own.
struct PlacementBuilder<'a> {
    members: &'a [Candidate],
    rules: PlacementRules,
    /// For each shard, all members sorted by descending hash score.
    ranked: Vec<Vec<usize>>,
    /// Number of replicas assigned to each member so far.
    load: Vec<usize>,
    replicas: Vec<Vec<usize>>,
}

impl<'a> PlacementBuilder<'a> {
    fn new(shards: u32, members: &'a [Candidate], rules: PlacementRules) -> Self {
        Self {
            members,
            rules,
            ranked: (0..shards).map(|shard| rank(shard, members)).collect(),
            load: vec![0; members.len()],
            replicas: vec![Vec::new(); shards as usize],
        }
    }

    /// Assigns the next replica of each shard.
    fn place_rank(&mut self, rank: usize) {
        let capacity = self.capacity(rank + 1);
        for shard in 0..self.replicas.len() {
            if let Some(member) = self.choose(shard, &capacity) {
                self.load[member] += 1;
                self.replicas[shard].push(member);
            }
        }
    }

    /// Picks the best-ranked member with spare capacity, in the zones with the fewest replicas of
    /// `shard`. If none of them has spare capacity, picks the least loaded.
    fn choose(&self, shard: usize, capacity: &[usize]) -> Option<usize> {
        let (ranked, chosen) = (&self.ranked[shard], &self.replicas[shard]);
        let num_in_zone = |member: &usize| {
            let zone = &self.members[*member].zone;
            chosen
                .iter()
                .filter(|other| !zone.is_empty() && self.members[**other].zone == *zone)
                .count()
        };
        let fewest =
            ranked.iter().filter(|member| !chosen.contains(member)).map(num_in_zone).min()?;
        let free = |member: &&usize| !chosen.contains(member) && num_in_zone(member) == fewest;
        ranked
            .iter()
            .filter(free)
            .find(|member| self.load[**member] < capacity[**member])
            .or_else(|| ranked.iter().filter(free).min_by_key(|member| self.load[**member]))
            .copied()
    }

    /// Returns each member's maximum number of replicas once `ranks` replicas of each shard are
    /// placed.
    fn capacity(&self, ranks: usize) -> Vec<usize> {
        let total = (self.replicas.len() * ranks) as f64;
        let weights: f64 = self.members.iter().map(member_weight).sum();
        self.members
            .iter()
            .map(|member| {
                let share = total * member_weight(member) / weights;
                (share * self.rules.load_factor.max(1.0)).ceil() as usize
            })
            .collect()
    }
}

/// Sorts members by descending score. Ties are broken by id, so the order is total.
fn rank(shard: u32, members: &[Candidate]) -> Vec<usize> {
    let scores: Vec<f64> = members.iter().map(|member| score(shard, member)).collect();
    let mut order: Vec<usize> = (0..members.len()).collect();
    order.sort_by(|&a, &b| {
        scores[b].total_cmp(&scores[a]).then_with(|| members[a].id.cmp(&members[b].id))
    });
    order
}

/// Computes the weighted rendezvous score: `-weight / ln(u)` for `u` uniform in (0, 1)
/// (Schindelhauer and Schomaker, "Weighted distributed hash tables", 2005).
fn score(shard: u32, member: &Candidate) -> f64 {
    let hash = xxh3_64_with_seed(member.id.as_bytes(), u64::from(shard));
    let uniform = ((hash >> 11) as f64 + 0.5) / (1u64 << 53) as f64;
    -member_weight(member) / uniform.ln()
}

fn member_weight(member: &Candidate) -> f64 {
    f64::from(member.weight.max(1))
}

#[cfg(test)]
mod tests;
