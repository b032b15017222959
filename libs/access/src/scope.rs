//! The operations that a role or an API key allows.

use crate::Globs;
use ax_model::{Code, CodedError};
use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};

/// The role of a user, or the scope of an API key. Each level includes the previous ones.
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
    /// Allows searching and reading. Corresponds to the role `reader`.
    Search,
    /// Also allows adding remote repositories and removing repositories.
    Ingest,
    /// Also allows viewing cluster state and managing drains, rebuilds, snapshots and generations.
    Operator,
    /// Allows all operations.
    #[default]
    Admin,
}

impl Scope {
    /// All scopes, from least to most privileged.
    pub const ALL: [Self; 4] = [Self::Search, Self::Ingest, Self::Operator, Self::Admin];

    /// Returns the name used for a key's scope.
    pub fn name(self) -> &'static str {
        match self {
            Self::Search => "search",
            Self::Ingest => "ingest",
            Self::Operator => "operator",
            Self::Admin => "admin",
        }
    }

    /// Returns the name used for a user's role.
    pub fn role(self) -> &'static str {
        if self == Self::Search { "reader" } else { self.name() }
    }

    /// Checks that the globs are valid, and that a key with this scope can be restricted by them.
    pub fn check_limit(self, repositories: &[String]) -> Result<(), CodedError> {
        if self > Self::Ingest && !repositories.is_empty() {
            let message =
                "only a key with the scope `search` or `ingest` can be limited to `repositories`";
            return Err(CodedError::new(Code::BadRequest, message).in_field("repositories"));
        }
        Globs::new(repositories).map(drop)
    }

    /// Parses a stored scope. An unknown scope from a newer release is treated as the least
    /// privileged.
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
