//! Filters on repository metadata: `archived:`, `fork:`, `public:` and `visibility:`.
//!
//! Nothing is excluded by default, so `archived:yes` ("include these") has no effect. Sourcegraph
//! excludes archived repositories and forks by default, so its users often type this. In Zoekt it
//! means "only these". With our meaning, Zoekt users get too many results, which they notice. With
//! Zoekt's meaning, Sourcegraph users would get too few results without noticing.

use std::fmt::{self, Display, Formatter};

use ax_model::RepositoryFacts;

use crate::{
    QueryError,
    choice::{ValueSpans, choose},
    filter::Filter,
};

/// A condition on one attribute of a file's repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct FactFilter {
    /// The attribute to test.
    pub fact: Fact,
    /// The required value. `None` accepts both values, so the condition is always true.
    pub wanted: Option<bool>,
}

/// A repository attribute that a query can filter on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Fact {
    /// The repository is archived.
    Archived,
    /// The repository is a fork.
    Fork,
    /// The repository is public on its code host.
    Public,
}

/// The attribute that a filter tests, and the filter's accepted values. `None` matches either
/// state.
pub(crate) type FactValues = (Fact, &'static [(&'static str, Option<bool>)]);

/// The attribute and values of `archived:`.
pub(crate) const ARCHIVED: FactValues = (Fact::Archived, INCLUSIVE);
/// The attribute and values of `fork:`.
pub(crate) const FORK: FactValues = (Fact::Fork, INCLUSIVE);
/// The attribute and values of `public:`.
pub(crate) const PUBLIC: FactValues = (Fact::Public, EXCLUSIVE);
/// The attribute and values of `visibility:`.
pub(crate) const VISIBILITY: FactValues = (Fact::Public, VISIBILITIES);

/// Values of `archived:` and `fork:`. Here `yes` means "include these".
const INCLUSIVE: &[(&str, Option<bool>)] = &[
    ("yes", None),
    ("no", Some(false)),
    ("only", Some(true)),
    ("true", None),
    ("false", Some(false)),
];
/// Values of `public:`. Here `yes` means "only these".
const EXCLUSIVE: &[(&str, Option<bool>)] = &[
    ("yes", Some(true)),
    ("no", Some(false)),
    ("only", Some(true)),
    ("true", Some(true)),
    ("false", Some(false)),
];
/// Values of `visibility:`.
const VISIBILITIES: &[(&str, Option<bool>)] =
    &[("public", Some(true)), ("private", Some(false)), ("any", None)];

impl FactFilter {
    /// Parses the value of a filter that accepts the values in `known`.
    pub(crate) fn parse(
        filter: Filter,
        (fact, known): FactValues,
        value: &str,
        at: &ValueSpans,
    ) -> Result<Self, QueryError> {
        Ok(Self { fact, wanted: choose(filter, value, at, known)? })
    }

    /// Checks whether a repository satisfies the filter.
    pub fn holds(self, facts: &RepositoryFacts) -> bool {
        let is_so = match self.fact {
            Fact::Archived => facts.archived,
            Fact::Fork => facts.fork,
            Fact::Public => facts.public,
        };
        self.wanted.is_none_or(|wanted| wanted == is_so)
    }
}

impl Display for FactFilter {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let value = match self.wanted {
            None => "yes",
            Some(true) => "only",
            Some(false) => "no",
        };
        match (self.fact, self.wanted) {
            (Fact::Archived, _) => write!(f, "archived:{value}"),
            (Fact::Fork, _) => write!(f, "fork:{value}"),
            (Fact::Public, None) => f.write_str("visibility:any"),
            (Fact::Public, Some(true)) => f.write_str("public:yes"),
            (Fact::Public, Some(false)) => f.write_str("public:no"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_metadata_is_treated_as_false() {
        let unknown = RepositoryFacts::default();
        for fact in [Fact::Archived, Fact::Fork, Fact::Public] {
            let holds = |wanted| FactFilter { fact, wanted }.holds(&unknown);
            assert_eq!([None, Some(false), Some(true)].map(holds), [true, true, false], "{fact:?}");
        }
    }
}
