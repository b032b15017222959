//! What a role or a key allows besides reading.

use crate::Globs;
use ax_model::{Code, Fault};
use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};

/// The role of a person, or the scope of a key. Each includes those before it.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    schemars::JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Scope {
    /// To search and read: the role `reader`.
    Search,
    /// To add remote repositories, and to remove repositories.
    Ingest,
    /// To see the cluster's state; drains, rebuilds, snapshots and generations.
    Operator,
    /// Everything.
    #[default]
    Admin,
}

impl Scope {
    /// All of them, the least first.
    pub const ALL: [Self; 4] = [Self::Search, Self::Ingest, Self::Operator, Self::Admin];

    /// Its name as a scope.
    pub fn name(self) -> &'static str {
        match self {
            Self::Search => "search",
            Self::Ingest => "ingest",
            Self::Operator => "operator",
            Self::Admin => "admin",
        }
    }

    /// Its name as a role.
    pub fn role(self) -> &'static str {
        if self == Self::Search { "reader" } else { self.name() }
    }

    /// Refuses globs that could not limit a key of this scope.
    pub fn check_limit(self, repositories: &[String]) -> Result<(), Fault> {
        if self > Self::Ingest && !repositories.is_empty() {
            let message =
                "only a key with the scope `search` or `ingest` can be limited to `repositories`";
            return Err(Fault::new(Code::BadRequest, message).in_field("repositories"));
        }
        Globs::new(repositories).map(drop)
    }

    /// The scope in a record. One of a later release counts as the least.
    pub fn stored(name: &str) -> Self {
        name.parse().unwrap_or(Self::Search)
    }
}

impl FromStr for Scope {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL.into_iter().find(|it| it.name().eq_ignore_ascii_case(text.trim()));
        found.ok_or("expected `search`, `ingest`, `operator` or `admin`")
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
