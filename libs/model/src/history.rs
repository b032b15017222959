//! The keys of indexed commits, and the number of commits to index.

use crate::{Code, CodedError, DocKey, RepoName};
use std::{fmt, str::FromStr};

/// The start of a commit's path in a [`DocKey`]. No file's path starts like this.
pub const HISTORY_PREFIX: &str = "/history/";

impl DocKey {
    /// Returns the key of a commit, given its ID in hex.
    pub fn for_commit(repo: RepoName, id: impl fmt::Display) -> Self {
        Self { repo, path: format!("{HISTORY_PREFIX}{id}") }
    }

    /// Returns the key under which all of a repository's commits are deleted.
    pub fn for_history(repo: RepoName) -> Self {
        Self { repo, path: HISTORY_PREFIX.to_owned() }
    }

    /// Checks whether the key belongs to the history index.
    pub fn is_history(&self) -> bool {
        self.path.starts_with(HISTORY_PREFIX)
    }
}

/// The number of existing commits that a history index starts with. Later commits are always added.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct HistoryDepth(pub u32);

impl HistoryDepth {
    /// History is not indexed.
    pub const OFF: Self = Self(0);
    /// All commits are indexed.
    pub const ALL: Self = Self(u32::MAX);
}

impl FromStr for HistoryDepth {
    type Err = CodedError;

    fn from_str(text: &str) -> Result<Self, CodedError> {
        match text.trim().to_ascii_lowercase().as_str() {
            "" | "off" => Ok(Self::OFF),
            "all" => Ok(Self::ALL),
            number => number.parse().map(Self).map_err(|_| {
                let message = format!(
                    "history must be `all`, `off` or a number of commits, not `{text:.40}`"
                );
                CodedError::new(Code::BadRequest, message).in_field("history")
            }),
        }
    }
}

impl fmt::Display for HistoryDepth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::OFF => f.write_str("off"),
            Self::ALL => f.write_str("all"),
            Self(number) => number.fmt(f),
        }
    }
}
