//! What an answer says about its own origin: I6, I7, I8 and I13.

use crate::{Violation, check};
use ax_model::{Code, Manifest, ShardId, Sharding, VersionToken};
use serde::Deserialize;

/// Which shards an answer covers. It can be read from the `summary` of the HTTP API.
#[derive(Debug, Clone, Deserialize)]
pub struct Coverage {
    /// The answer says that something is missing.
    pub partial: bool,
    /// Its version token.
    pub version: String,
    /// The shards that answered.
    pub shards: Vec<Part>,
    /// Those of which it may lack something.
    pub missing: Vec<Gap>,
}

/// Where the answer of one shard came from.
#[derive(Debug, Clone, Copy, Deserialize)]
pub struct Part {
    /// The shard.
    pub shard: u32,
    /// Its generation; the HTTP API does not tell it.
    pub generation: Option<u32>,
    /// Zero before the first manifest.
    pub manifest_version: u64,
    /// The epoch of that manifest.
    pub epoch: u64,
    /// Its position in the stream.
    pub position: u64,
}

/// A shard that is missing in an answer, incomplete or stale.
#[derive(Debug, Clone, Deserialize)]
pub struct Gap {
    /// The shard.
    pub shard: u32,
    /// The error code that says why.
    pub code: String,
}

impl Coverage {
    /// Checks the answer to a search in `sharding` that waited for `token`.
    pub fn check(&self, sharding: Sharding, token: Option<&VersionToken>) -> Result<(), Violation> {
        let asked = sharding.generation;
        let mut has_answered = vec![false; sharding.shards as usize];
        for &Part { shard, generation, .. } in &self.shards {
            let generation = generation.unwrap_or(asked.0);
            check!(generation == asked.0, I13, "generation {generation} answers for {asked}");
            check!(shard < sharding.shards, I13, "generation {asked} has no shard {shard}");
            let is_second = std::mem::replace(&mut has_answered[shard as usize], true);
            check!(!is_second, I7, "shard {shard} answers twice");
        }
        for (shard, has_answered) in (0..).zip(has_answered) {
            check!(has_answered || self.admits(shard), I8, "shard {shard} is left out in silence");
        }
        let given = self.token().unwrap_or_default();
        for &Part { shard, position, .. } in &self.shards {
            let wanted =
                token.and_then(|token| least_position(token, sharding, shard)).unwrap_or(0);
            check!(position >= wanted, I6, "shard {shard} is at {position}, before {wanted}");
            let given = given.positions.get(&ShardId(shard)).map(|at| at.0);
            check!(given == Some(position), I6, "the token lacks {shard}:{position}");
        }
        Ok(())
    }

    /// Compares a part with the manifest that is stored under the version which it names.
    pub fn check_origin(&self, part: &Part, stored: Option<&Manifest>) -> Result<(), Violation> {
        check!(stored.is_some() || part.manifest_version == 0, I7, "{part} was never published");
        let published = stored.map_or((0, 0), |it| (it.epoch.0, it.position().0));
        check!((part.epoch, part.position) == published, I7, "{part} is not the published one");
        let is_fresh = stored.is_none_or(|it| it.rebuild.is_none());
        check!(
            is_fresh || self.admits(part.shard),
            I8,
            "{part} does not say that it is being rebuilt"
        );
        Ok(())
    }

    /// The token of what was read; `None` when it is not valid.
    pub fn token(&self) -> Option<VersionToken> {
        self.version.parse().ok()
    }

    /// Whether the deadline passed before all files of a shard were looked at.
    pub fn is_cut_short(&self, shard: u32) -> bool {
        self.missing
            .iter()
            .any(|gap| gap.shard == shard && gap.code == Code::QueryDeadline.as_str())
    }

    fn admits(&self, shard: u32) -> bool {
        self.partial && self.missing.iter().any(|gap| gap.shard == shard)
    }
}

impl std::fmt::Display for Part {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "version {} of shard {}", self.manifest_version, self.shard)
    }
}

/// A token of another generation speaks of whole partitions.
fn least_position(token: &VersionToken, sharding: Sharding, shard: u32) -> Option<u64> {
    if token.generation == sharding.generation {
        return token.positions.get(&ShardId(shard)).map(|at| at.0);
    }
    let partitions = sharding.partitions;
    let same = token.positions.iter().filter(|(of, _)| of.0 % partitions == shard % partitions);
    same.map(|(_, position)| position.0).max()
}
