//! Maps the partitions of the change stream to the shards of a generation.

use crate::{DocKey, Generation, ShardId, VersionToken};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Makes this hash independent of the one that chose the partition. Part of the storage format.
const SEED: u64 = 1;

/// A generation's shard layout: shard `s` reads partition `s mod partitions`, and keeps the keys
/// that hash to it.
///
/// All generations therefore share one stream, and a position means the same in each. With a stream
/// per generation, ingest would have to write to both, and version tokens would not survive a
/// switch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sharding {
    /// The generation.
    pub generation: Generation,
    /// The number of shards, which is a multiple of `partitions`.
    pub shards: u32,
    /// The number of stream partitions; at least one.
    pub partitions: u32,
}

impl Sharding {
    /// Returns the layout of the first generation, which has one shard per partition.
    pub fn first(partitions: u32) -> Self {
        Self { generation: Generation::FIRST, shards: partitions, partitions }
    }

    /// Iterates over all shards.
    pub fn all(&self) -> impl Iterator<Item = ShardId> + use<> {
        (0..self.shards).map(ShardId)
    }

    /// Returns the partition that a shard reads. A partition's first shard has the same number.
    pub fn partition_for_shard(&self, shard: ShardId) -> ShardId {
        ShardId(shard.0 % self.partitions)
    }

    /// Checks whether a key from the shard's partition belongs to `shard`.
    pub fn keeps(&self, shard: ShardId, key: &DocKey) -> bool {
        let parts = u64::from(self.shards / self.partitions);
        parts <= 1
            || xxh3_64_with_seed(&key.encode(), SEED) % parts
                == u64::from(shard.0 / self.partitions)
    }

    /// Returns the shard in `other` that holds every key of `shard`. Returns `None` unless this
    /// generation's shard count is a multiple of `other`'s.
    pub fn parent_in(&self, other: Self, shard: ShardId) -> Option<ShardId> {
        self.shards.is_multiple_of(other.shards).then(|| ShardId(shard.0 % other.shards))
    }

    /// Converts a token from any generation to one for this generation that is at least as strict.
    pub fn translate(&self, token: VersionToken) -> VersionToken {
        if token.generation == self.generation {
            return token;
        }
        let mut of_stream = VersionToken::new(Generation::FIRST);
        for (shard, position) in token.positions {
            of_stream.raise(self.partition_for_shard(shard), position);
        }
        let position =
            |shard| Some((shard, *of_stream.positions.get(&self.partition_for_shard(shard))?));
        VersionToken {
            generation: self.generation,
            positions: self.all().filter_map(position).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{RepoName, Router};

    const SPLIT: Sharding = Sharding { generation: Generation(2), shards: 6, partitions: 2 };

    #[test]
    fn each_key_is_in_one_shard_and_the_hash_is_part_of_the_format() {
        let mut kept = [0; 6];
        for n in 0..600 {
            let key = DocKey::new(RepoName::new("r").unwrap(), format!("f{n}")).unwrap();
            let partition = Router::new(2).shard_for_key(&key, 2);
            let readers =
                SPLIT.all().filter(|shard| SPLIT.partition_for_shard(*shard) == partition);
            let keepers: Vec<_> = readers.filter(|shard| SPLIT.keeps(*shard, &key)).collect();
            assert_eq!(keepers.len(), 1);
            kept[keepers[0].0 as usize] += 1;
        }
        assert_eq!(kept, [105, 95, 92, 104, 99, 105]);
    }

    #[test]
    fn a_parent_has_every_key_of_its_children() {
        let finer = Sharding { shards: 12, ..SPLIT };
        for n in 0..100 {
            let key = DocKey::new(RepoName::new("r").unwrap(), format!("f{n}")).unwrap();
            for shard in finer.all().filter(|shard| finer.keeps(*shard, &key)) {
                let parent = finer.parent_in(SPLIT, shard).unwrap();
                assert!(SPLIT.keeps(parent, &key));
                assert_eq!(SPLIT.partition_for_shard(parent), finer.partition_for_shard(shard));
            }
        }
        assert_eq!(Sharding { shards: 8, ..SPLIT }.parent_in(SPLIT, ShardId(0)), None);
    }

    #[test]
    fn tokens_outlive_a_switch_in_both_directions() {
        let translate = |to: Sharding, text: &str| to.translate(text.parse().unwrap()).to_string();
        assert_eq!(translate(SPLIT, "g1.1:7"), "g2.1:7,3:7,5:7");
        assert_eq!(translate(SPLIT, "g2.1:7"), "g2.1:7");
        assert_eq!(translate(Sharding::first(2), "g2.1:7,3:9,4:2"), "g1.0:2,1:9");
    }
}
