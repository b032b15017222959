//! Repository metadata, supplied at registration or by the code host.
//!
//! To add a metadata field (paths are relative to the repository root):
//!
//! 1. Add it to the three messages that hold metadata: `RepositoryInfo` in
//!    `proto/ax/changes/v1/changes.proto` (change stream), `RepositoryFacts` in
//!    `proto/ax/cluster/v1/cluster.proto` (registrations and checkpoints), and `Repository` in
//!    `proto/ax/search/v1/search.proto` (segments and responses).
//! 2. Add it to both structs in this file, to [`copy_facts`](crate::copy_facts), and to
//!    [`RepositoryFacts::names`] if it is a flag.
//! 3. Add it to the registration request body, `RegisterBody` in
//!    `libs/api/src/repos.rs`.
//!
//! The API then accepts and stores the field, and both the API and `ax repos` show it. You may also
//! need to:
//!
//! - add an option to `ax repos add`, in `libs/cli/src/repos/mod.rs`;
//! - detect the value, in `libs/git/src/source/git_config_facts.rs` and
//!   `libs/hosts/src/webhook/push.rs`;
//! - add a query filter, in `libs/query/src/fact_filter.rs` (`libs/query/src/filter.rs` lists the
//!   other steps for a new filter);
//! - use it for ranking, in `libs/engine/src/rank/prior.rs`;
//! - update `docs/reference/api.md`, `docs/reference/query.md` and `docs/guides/webhooks.md`.

use serde::{Deserialize, Serialize};

/// Metadata used to filter and rank repositories. An unknown flag is false, and an unknown rank
/// is 0. A field is also unknown in records and segments written before it was introduced.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RepositoryFacts {
    /// Whether the repository is no longer maintained.
    pub archived: bool,
    /// Whether the repository is a fork of another.
    pub fork: bool,
    /// Whether the repository is public on its code host. This grants no permissions: only the
    /// `public:` filter uses it.
    pub public: bool,
    /// The repository's ranking weight, usually its number of stars on the code host.
    pub rank: u32,
}

impl RepositoryFacts {
    /// Returns the names of the flags that are set.
    pub fn names(self) -> impl Iterator<Item = &'static str> {
        let flags = [(self.archived, "archived"), (self.fork, "fork"), (self.public, "public")];
        flags.into_iter().filter_map(|(holds, name)| holds.then_some(name))
    }

    /// Returns only the values that differ from their defaults.
    pub fn without_defaults(self) -> PartialFacts {
        let known = |holds: bool| holds.then_some(true);
        PartialFacts {
            archived: known(self.archived),
            fork: known(self.fork),
            public: known(self.public),
            rank: (self.rank > 0).then_some(self.rank),
        }
    }
}

/// Repository metadata in which each field may be unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct PartialFacts {
    /// See [`RepositoryFacts::archived`].
    pub archived: Option<bool>,
    /// See [`RepositoryFacts::fork`].
    pub fork: Option<bool>,
    /// See [`RepositoryFacts::public`].
    pub public: Option<bool>,
    /// See [`RepositoryFacts::rank`].
    pub rank: Option<u32>,
}

impl PartialFacts {
    /// Fills in unknown values from `other`.
    pub fn or(self, other: Self) -> Self {
        Self {
            archived: self.archived.or(other.archived),
            fork: self.fork.or(other.fork),
            public: self.public.or(other.public),
            rank: self.rank.or(other.rank),
        }
    }

    /// Fills in unknown values with their defaults.
    pub fn with_defaults(self) -> RepositoryFacts {
        RepositoryFacts {
            archived: self.archived.unwrap_or_default(),
            fork: self.fork.unwrap_or_default(),
            public: self.public.unwrap_or_default(),
            rank: self.rank.unwrap_or_default(),
        }
    }
}

/// Copies every metadata field between values with the same field names:
/// `copy_facts!(message => facts)`. This is a macro because the message types are defined outside
/// this crate.
#[macro_export]
macro_rules! copy_facts {
    ($from:expr => $to:expr) => {
        $to.archived = $from.archived;
        $to.fork = $from.fork;
        $to.public = $from.public;
        $to.rank = $from.rank;
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_fact_is_copied() {
        let all = RepositoryFacts { archived: true, fork: true, public: true, rank: 7 };
        let mut copy = RepositoryFacts::default();
        copy_facts!(all => copy);
        assert_eq!(copy, all);
    }

    #[test]
    fn the_first_source_of_a_fact_decides_it() {
        let typed =
            PartialFacts { archived: Some(false), rank: Some(7), ..PartialFacts::default() };
        let of_host = PartialFacts {
            archived: Some(true),
            fork: Some(true),
            rank: Some(9),
            ..PartialFacts::default()
        };
        let both = RepositoryFacts { archived: false, fork: true, public: false, rank: 7 };
        assert_eq!(typed.or(of_host).with_defaults(), both);
        assert_eq!(PartialFacts::default().with_defaults(), RepositoryFacts::default());
    }
}
