//! `plugin.toml`: what a plugin is, and what it asks for.

use crate::{interface, invalid};
use ax_model::Fault;
use globset::{GlobBuilder, GlobSet, GlobSetBuilder};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

/// Every catalogue has the manifests of all releases.
const MAX_BYTES: usize = 16 << 10;

/// Where a plugin is called.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum World {
    /// When files are indexed.
    #[serde(alias = "analyzer")]
    Analyser,
    /// Before texts are stored.
    Filter,
    /// When a search is answered.
    Ranker,
    /// When somebody runs it.
    Command,
}

/// What a plugin can ask of the server.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Capability {
    /// Lines for the log.
    Log,
    /// Its settings.
    Config,
    /// Searches.
    Search,
    /// Requests to the hosts that it names.
    Http,
}

/// A plugin's manifest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    /// Small letters, digits and `-`.
    pub name: String,
    /// By semantic versioning.
    pub version: String,
    /// Where it is called.
    pub world: World,
    /// The version of `ax:plugin` that it is built against.
    pub interface: String,
    /// What it does, in a sentence.
    #[serde(default)]
    pub description: String,
    /// Globs of the paths that an analyser or a filter concerns; none for all.
    #[serde(default)]
    pub files: Vec<String>,
    /// What it asks for.
    #[serde(default)]
    pub capabilities: BTreeSet<Capability>,
    /// What it reaches with `http`, as in `tickets.example.com` or `10.0.0.7:8080`.
    #[serde(default)]
    pub hosts: Vec<String>,
    /// Limits that it sets itself.
    #[serde(default)]
    pub limits: WantedLimits,
    /// Its settings, with their defaults.
    #[serde(default)]
    pub config: BTreeMap<String, String>,
}

/// Limits of one call. Where the policy's is smaller, that counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct WantedLimits {
    /// About one for each instruction.
    pub fuel: Option<u64>,
    /// Time in milliseconds.
    pub call_ms: Option<u64>,
    /// Bytes of all its memories.
    pub memory_bytes: Option<u64>,
    /// Elements of all its tables.
    pub table_elements: Option<u64>,
    /// Bytes of stack.
    pub stack_bytes: Option<u64>,
    /// Bytes of what it returns.
    pub answer_bytes: Option<u64>,
    /// Lines for the log.
    pub log_lines: Option<u64>,
}

impl World {
    /// Every world.
    pub const ALL: [Self; 4] = [Self::Analyser, Self::Filter, Self::Ranker, Self::Command];

    /// Its name in the interface.
    pub fn name(self) -> &'static str {
        match self {
            Self::Analyser => "analyser",
            Self::Filter => "filter",
            Self::Ranker => "ranker",
            Self::Command => "command",
        }
    }

    /// Whether a person waits for its calls.
    pub(crate) fn is_of_queries(self) -> bool {
        matches!(self, Self::Ranker | Self::Command)
    }

    fn imports(self, capability: Capability) -> bool {
        match capability {
            Capability::Log | Capability::Config => true,
            Capability::Search => self == Self::Command,
            Capability::Http => matches!(self, Self::Filter | Self::Command),
        }
    }
}

impl Capability {
    /// Every capability.
    pub const ALL: [Self; 4] = [Self::Log, Self::Config, Self::Search, Self::Http];

    /// Its name in the interface.
    pub fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Config => "config",
            Self::Search => "search",
            Self::Http => "http",
        }
    }

    /// Names with commas between them.
    pub fn list<'a>(all: impl IntoIterator<Item = &'a Self>) -> String {
        all.into_iter().map(|it| it.name()).collect::<Vec<_>>().join(",")
    }
}

impl fmt::Display for Capability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Manifest {
    /// Reads and checks the text of a `plugin.toml`.
    pub fn parse(text: &str) -> Result<Self, Fault> {
        let bad = |why: String| invalid(format!("plugin.toml: {why}"));
        if text.len() > MAX_BYTES {
            return Err(bad(format!("it has {} bytes; the most is {MAX_BYTES}", text.len())));
        }
        let manifest: Self = toml::from_str(text).map_err(|error| {
            let before = text.get(..error.span().map_or(0, |span| span.start)).unwrap_or_default();
            bad(format!("line {}: {}", before.matches('\n').count() + 1, error.message()))
        })?;
        manifest.check().map_err(bad)?;
        Ok(manifest)
    }

    /// Name and version, as in `secrets@1.0.0`.
    pub fn id(&self) -> String {
        format!("{}@{}", self.name, self.version)
    }

    pub(crate) fn semver(&self) -> Option<semver::Version> {
        self.version.parse().ok()
    }

    /// Its `files`. A glob without a slash matches in every folder.
    pub(crate) fn globs(&self) -> Result<GlobSet, globset::Error> {
        let mut set = GlobSetBuilder::new();
        for glob in &self.files {
            let folders = if glob.contains('/') { "" } else { "**/" };
            let glob = format!("{folders}{}", glob.trim_start_matches('/'));
            set.add(GlobBuilder::new(&glob).literal_separator(true).build()?);
        }
        set.build()
    }

    fn check(&self) -> Result<(), String> {
        let is_of_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let is_name = self.name.starts_with(|c: char| c.is_ascii_lowercase())
            && self.name.chars().all(is_of_name);
        if !is_name || self.name.len() > 40 {
            return Err(
                "`name` is a small letter, then at most 39 small letters, digits and `-`".into()
            );
        }
        if self.semver().is_none() || self.version.len() > 64 {
            return Err("`version` is three numbers, as in 0.1.0".into());
        }
        if !interface::VERSIONS.contains(&self.interface.as_str()) {
            let known = interface::VERSIONS.join(", ");
            return Err(format!(
                "it needs the interface {:?}; this release has {known}",
                self.interface
            ));
        }
        if let Some(foreign) = self.capabilities.iter().find(|it| !self.world.imports(**it)) {
            return Err(format!("the world `{}` has no capability `{foreign}`", self.world.name()));
        }
        if self.capabilities.contains(&Capability::Http) == self.hosts.is_empty() {
            return Err("the capability `http` and `hosts` go together".into());
        }
        if let Some(host) = self.hosts.iter().find(|it| !crate::http::is_host(it)) {
            return Err(format!(
                "{host:?} is not a host in small letters, as in example.com or example.com:8080"
            ));
        }
        self.globs().map(drop).map_err(|error| format!("`files`: {error}"))
    }
}
