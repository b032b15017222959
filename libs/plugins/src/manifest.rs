//! The `plugin.toml` manifest, which describes a plugin and the capabilities that it requests.

use crate::{
    interface, invalid,
    world::{Capability, World},
};
use ax_model::CodedError;
use globset::{GlobBuilder, GlobSet, GlobSetBuilder};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum manifest size. Every catalogue contains the manifests of all releases.
const MAX_BYTES: usize = 16 << 10;

/// A plugin's manifest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    /// Plugin name, consisting of lowercase letters, digits and `-`.
    pub name: String,
    /// Semantic version.
    pub version: String,
    /// The kind of plugin.
    pub world: World,
    /// The version of `ax:plugin` that the plugin is built against.
    pub interface: String,
    /// One-sentence description.
    #[serde(default)]
    pub description: String,
    /// Globs for the paths that an analyser or filter applies to. Empty means all paths.
    #[serde(default)]
    pub files: Vec<String>,
    /// The capabilities that the plugin requests.
    #[serde(default)]
    pub capabilities: BTreeSet<Capability>,
    /// Hosts that the plugin contacts with `http`, such as `tickets.example.com` or
    /// `10.0.0.7:8080`.
    #[serde(default)]
    pub hosts: Vec<String>,
    /// The plugin's own resource limits.
    #[serde(default)]
    pub limits: WantedLimits,
    /// The plugin's settings and their default values.
    #[serde(default)]
    pub config: BTreeMap<String, String>,
}

/// Per-call limits. If the policy has a lower limit, that limit applies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct WantedLimits {
    /// Maximum fuel. An instruction costs about one unit.
    pub fuel: Option<u64>,
    /// Timeout in milliseconds.
    pub call_ms: Option<u64>,
    /// Maximum total size of all memories, in bytes.
    pub memory_bytes: Option<u64>,
    /// Maximum total number of table elements.
    pub table_elements: Option<u64>,
    /// Maximum stack size, in bytes.
    pub stack_bytes: Option<u64>,
    /// Maximum output size, in bytes.
    pub answer_bytes: Option<u64>,
    /// Maximum number of log lines.
    pub log_lines: Option<u64>,
}

impl Manifest {
    /// Parses and validates the contents of a `plugin.toml`.
    pub fn parse(text: &str) -> Result<Self, CodedError> {
        let bad = |why: String| invalid(format!("plugin.toml: {why}"));
        if text.len() > MAX_BYTES {
            return Err(bad(format!(
                "the file is {} bytes, but the limit is {MAX_BYTES}",
                text.len()
            )));
        }
        let manifest: Self = toml::from_str(text).map_err(|error| {
            let before = text.get(..error.span().map_or(0, |span| span.start)).unwrap_or_default();
            bad(format!("line {}: {}", before.matches('\n').count() + 1, error.message()))
        })?;
        manifest.check().map_err(bad)?;
        Ok(manifest)
    }

    /// Returns the name and version, such as `secrets@1.0.0`.
    pub fn id(&self) -> String {
        format!("{}@{}", self.name, self.version)
    }

    pub(crate) fn semver(&self) -> Option<semver::Version> {
        self.version.parse().ok()
    }

    /// Compiles the `files` globs. A glob without a slash matches in any directory.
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
                "`name` must start with a lowercase letter, followed by at most 39 lowercase \
                 letters, digits or `-`"
                    .into(),
            );
        }
        if self.semver().is_none() || self.version.len() > 64 {
            return Err("`version` must be a semantic version, such as 0.1.0".into());
        }
        if !interface::VERSIONS.contains(&self.interface.as_str()) {
            let known = interface::VERSIONS.join(", ");
            return Err(format!(
                "the plugin requires interface version {:?}, but this release supports {known}",
                self.interface
            ));
        }
        if let Some(foreign) = self.capabilities.iter().find(|it| !self.world.imports(**it)) {
            return Err(format!(
                "the `{}` world does not support the `{foreign}` capability",
                self.world.name()
            ));
        }
        if self.capabilities.contains(&Capability::Http) == self.hosts.is_empty() {
            return Err("the `http` capability and `hosts` must be set together".into());
        }
        if let Some(host) = self.hosts.iter().find(|it| !crate::http::is_host(it)) {
            return Err(format!(
                "{host:?} is not a valid lowercase host, such as example.com or example.com:8080"
            ));
        }
        self.globs().map(drop).map_err(|error| format!("`files`: {error}"))
    }
}
