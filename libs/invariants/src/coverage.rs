//! Checks the shard coverage and versions that a response reports: I6, I7, I8 and I13.

use crate::{Violation, check};
use ax_model::{Code, Manifest, ShardId, Sharding, VersionToken};
use serde::Deserialize;

/// The shards that a response covers. Can be deserialised from `summary` in the HTTP API.
#[derive(Debug, Clone, Deserialize)]
pub struct Coverage {
    /// Whether the response is marked as partial.
    pub partial: bool,
    /// Version token of the response.
    pub version: String,
    /// The shards that responded.
    pub shards: Vec<Part>,
    /// The shards whose results may be incomplete.
    pub missing: Vec<Gap>,
}

/// The shard version that produced one part of a response.
#[derive(Debug, Clone, Copy, Deserialize)]
pub struct Part {
    /// Shard number.
    pub shard: u32,
    /// Generation of the shard. The HTTP API does not report it.
    pub generation: Option<u32>,
    /// Manifest version, or zero before the first manifest is published.
    pub manifest_version: u64,
    /// Writer epoch of the manifest.
    pub epoch: u64,
    /// Position of the manifest in the change stream.
    pub position: u64,
}

/// A shard whose results are missing, incomplete or stale.
#[derive(Debug, Clone, Deserialize)]
pub struct Gap {
    /// Shard number.
    pub shard: u32,
    /// Error code of the cause.
    pub code: String,
}

impl Coverage {
    /// Checks the response to a search of `sharding` that waited for `token`.
    pub fn check(&self, sharding: Sharding, token: Option<&VersionToken>) -> Result<(), Violation> {
        let asked = sharding.generation;
        let mut has_answered = vec![false; sharding.shards as usize];
        for &Part { shard, generation, .. } in &self.shards {
            let generation = generation.unwrap_or(asked.0);
            check!(
                generation == asked.0,
                I13,
                "generation {generation} responded to a search of generation {asked}"
            );
            check!(shard < sharding.shards, I13, "generation {asked} has no shard {shard}");
            let is_second = std::mem::replace(&mut has_answered[shard as usize], true);
            check!(!is_second, I7, "shard {shard} appears twice in the response");
        }
        for (shard, has_answered) in (0..).zip(has_answered) {
            check!(
                has_answered || self.admits(shard),
                I8,
                "shard {shard} is missing, but is not reported as missing"
            );
        }
        let given = self.token().unwrap_or_default();
        for &Part { shard, position, .. } in &self.shards {
            let wanted =
                token.and_then(|token| least_position(token, sharding, shard)).unwrap_or(0);
            check!(
                position >= wanted,
                I6,
                "shard {shard} is at position {position}, behind the requested {wanted}"
            );
            let given = given.positions.get(&ShardId(shard)).map(|at| at.0);
            check!(
                given == Some(position),
                I6,
                "the version token does not contain {shard}:{position}"
            );
        }
        Ok(())
    }

    /// Compares a part with the stored manifest of the version that it reports.
    pub fn check_origin(&self, part: &Part, stored: Option<&Manifest>) -> Result<(), Violation> {
        check!(stored.is_some() || part.manifest_version == 0, I7, "{part} was never published");
        let published = stored.map_or((0, 0), |it| (it.epoch.0, it.position().0));
        check!(
            (part.epoch, part.position) == published,
            I7,
            "{part} does not match the published manifest"
        );
        let is_fresh = stored.is_none_or(|it| it.rebuild.is_none());
        check!(
            is_fresh || self.admits(part.shard),
            I8,
            "{part} is being rebuilt, but is not reported as stale"
        );
        Ok(())
    }

    /// Parses the response's version token. Returns `None` if it is invalid.
    pub fn token(&self) -> Option<VersionToken> {
        self.version.parse().ok()
    }

    /// Checks whether the deadline expired before all files of `shard` were searched.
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

/// Returns the minimum position that `token` requires of `shard`. A token from another generation
/// applies to whole partitions.
fn least_position(token: &VersionToken, sharding: Sharding, shard: u32) -> Option<u64> {
    if token.generation == sharding.generation {
        return token.positions.get(&ShardId(shard)).map(|at| at.0);
    }
    let partitions = sharding.partitions;
    let same = token.positions.iter().filter(|(of, _)| of.0 % partitions == shard % partitions);
    same.map(|(_, position)| position.0).max()
}
