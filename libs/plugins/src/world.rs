//! The kinds of plugin, and the capabilities that each kind can import.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The kind of plugin, which determines when it is called.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum World {
    /// Called when files are indexed.
    #[serde(alias = "analyzer")]
    Analyser,
    /// Called before file contents are stored.
    Filter,
    /// Called to rank search results.
    Ranker,
    /// Called when a user runs the command.
    Command,
}

/// A host feature that a plugin can request.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Capability {
    /// Writing to the log.
    Log,
    /// Reading the plugin's settings.
    Config,
    /// Running searches.
    Search,
    /// Sending HTTP requests to the hosts listed in the manifest.
    Http,
}

impl World {
    /// All worlds.
    pub const ALL: [Self; 4] = [Self::Analyser, Self::Filter, Self::Ranker, Self::Command];

    /// Returns the world's name in the interface.
    pub fn name(self) -> &'static str {
        match self {
            Self::Analyser => "analyser",
            Self::Filter => "filter",
            Self::Ranker => "ranker",
            Self::Command => "command",
        }
    }

    /// Checks whether this world is called on the query path, while a user is waiting.
    pub(crate) fn is_of_queries(self) -> bool {
        matches!(self, Self::Ranker | Self::Command)
    }

    pub(crate) fn imports(self, capability: Capability) -> bool {
        match capability {
            Capability::Log | Capability::Config => true,
            Capability::Search => self == Self::Command,
            Capability::Http => matches!(self, Self::Filter | Self::Command),
        }
    }
}

impl Capability {
    /// All capabilities.
    pub const ALL: [Self; 4] = [Self::Log, Self::Config, Self::Search, Self::Http];

    /// Returns the capability's name in the interface.
    pub fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Config => "config",
            Self::Search => "search",
            Self::Http => "http",
        }
    }

    /// Formats capabilities as a comma-separated list.
    pub fn list<'a>(all: impl IntoIterator<Item = &'a Self>) -> String {
        all.into_iter().map(|it| it.name()).collect::<Vec<_>>().join(",")
    }
}

impl fmt::Display for Capability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
