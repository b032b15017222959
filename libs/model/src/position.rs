//! Newtypes for shards, epochs, offsets and versions, and the token that identifies a point in the
//! change stream.

use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt, str::FromStr};

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default,
                 Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

number! {
    /// A zero-based shard or change stream partition. The two coincide in the first generation.
    ShardId(u32)
}
number! {
    /// A writer's term on a shard. Each new writer has a higher epoch; zero means no writer yet.
    Epoch(u64)
}
number! {
    /// A position in a partition of the change stream. Offsets have gaps after compaction.
    Offset(u64)
}
number! {
    /// A generation of the index, with a fixed schema and shard count. Changing either requires a
    /// new generation.
    Generation(u32)
}
number! {
    /// The 1-based position of a manifest in its shard's chain.
    ManifestVersion(u64)
}

number! {
    /// The number of a shard's rebuild. It increases, possibly with gaps, and is zero before the
    /// first.
    RebuildNumber(u64)
}

impl Generation {
    /// The generation that a new cluster starts with.
    pub const FIRST: Self = Self(1);

    /// Returns a shard's metric label, such as `3` in the first generation or `g2.3` in the second.
    pub fn label(self, shard: ShardId) -> String {
        if self == Self::FIRST { shard.to_string() } else { format!("g{self}.{shard}") }
    }
}

/// A range of consumed positions, `[from, to)`. It may be empty: a fencing manifest applies
/// nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct OffsetRange {
    /// The first position in the range.
    pub from: Offset,
    /// The exclusive end of the range.
    pub to: Offset,
}

impl OffsetRange {
    /// Creates the range `[from, to)`. Returns `None` if `to` is before `from`.
    pub fn new(from: Offset, to: Offset) -> Option<Self> {
        (from <= to).then_some(Self { from, to })
    }

    /// Creates an empty range at `at`.
    pub fn empty_at(at: Offset) -> Self {
        Self { from: at, to: at }
    }

    /// Checks whether the range is empty.
    pub fn is_empty(&self) -> bool {
        self.from == self.to
    }

    /// Checks whether `next` starts where this range ends. This is invariant I3, which holds within
    /// one stream identity and rebuild.
    pub fn is_followed_by(&self, next: &Self) -> bool {
        self.to == next.from
    }
}

impl fmt::Display for OffsetRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[{}, {})", self.from, self.to)
    }
}

/// A point in the change stream: the position that each listed shard must reach.
///
/// A producer returns a token, and `wait_for` accepts it, so that callers can read their own writes
/// (invariant I6). The text form is the generation followed by `shard:position` pairs in shard
/// order, such as `g1.0:42,3:7`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct VersionToken {
    /// The generation that the positions belong to.
    pub generation: Generation,
    /// The position that each shard must reach.
    pub positions: BTreeMap<ShardId, Offset>,
}

impl VersionToken {
    /// Creates an empty token for `generation`.
    pub fn new(generation: Generation) -> Self {
        Self { generation, positions: BTreeMap::new() }
    }

    /// Requires `shard` to reach at least `position`.
    pub fn raise(&mut self, shard: ShardId, position: Offset) {
        let wanted = self.positions.entry(shard).or_default();
        *wanted = (*wanted).max(position);
    }

    /// Raises each position to at least the corresponding position in `other`.
    pub fn merge(&mut self, other: &Self) {
        for (shard, position) in &other.positions {
            self.raise(*shard, *position);
        }
    }
}

impl fmt::Display for VersionToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "g{}.", self.generation)?;
        for (i, (shard, position)) in self.positions.iter().enumerate() {
            let comma = if i == 0 { "" } else { "," };
            write!(f, "{comma}{shard}:{position}")?;
        }
        Ok(())
    }
}

/// The error returned for a malformed version token.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "not a version token: expected `g<generation>.<shard>:<position>,…`, such as `g1.0:42,3:7`"
)]
pub struct InvalidToken;

impl FromStr for VersionToken {
    type Err = InvalidToken;

    fn from_str(text: &str) -> Result<Self, InvalidToken> {
        let (generation, rest) =
            text.strip_prefix('g').and_then(|t| t.split_once('.')).ok_or(InvalidToken)?;
        let mut token = Self::new(Generation(generation.parse().map_err(|_| InvalidToken)?));
        for part in rest.split(',').filter(|part| !part.is_empty()) {
            let (shard, position) = part.split_once(':').ok_or(InvalidToken)?;
            let shard = ShardId(shard.parse().map_err(|_| InvalidToken)?);
            token.raise(shard, Offset(position.parse().map_err(|_| InvalidToken)?));
        }
        Ok(token)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_survives_its_text_form() {
        let mut token = VersionToken::new(Generation(1));
        token.raise(ShardId(3), Offset(7));
        token.raise(ShardId(0), Offset(42));
        token.raise(ShardId(0), Offset(41));
        assert_eq!(token.to_string(), "g1.0:42,3:7");
        assert_eq!("g1.0:42,3:7".parse(), Ok(token));
        assert_eq!("g2.".parse(), Ok(VersionToken::new(Generation(2))));
    }

    #[test]
    fn refuses_other_text() {
        for text in ["", "1.0:1", "g.0:1", "g1", "g1.0", "g1.x:1", "g1.0:-1"] {
            assert_eq!(text.parse::<VersionToken>(), Err(InvalidToken), "{text}");
        }
    }

    #[test]
    fn ranges_do_not_run_backwards() {
        assert_eq!(OffsetRange::new(Offset(2), Offset(1)), None);
        let a = OffsetRange::new(Offset(0), Offset(4)).unwrap();
        assert!(a.is_followed_by(&OffsetRange::empty_at(Offset(4))));
        assert!(!a.is_followed_by(&OffsetRange::empty_at(Offset(5))));
    }
}
