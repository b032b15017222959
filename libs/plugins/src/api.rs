//! Types and endpoints of the HTTP API for plugins. They are defined here rather than in `ax-api`,
//! because they contain this crate's manifest and release types.

use crate::{Change, Installation, Manifest, Release, Review, Signature};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// The plugin catalogue, with the status of each plugin.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CatalogueBody {
    /// Version number of the catalogue.
    pub catalogue: u64,
    /// The plugins, sorted by name.
    pub plugins: Vec<PluginBody>,
    /// Ids of the members that have not yet reported loading this catalogue. Null if the
    /// coordination store is unavailable.
    pub waiting: Option<Vec<String>>,
}

/// A plugin, with its releases, state and usage.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct PluginBody {
    /// Manifest of the installed or trial version, or otherwise of the newest available version.
    pub manifest: Manifest,
    /// `available`, `disabled`, `on-trial` or `loading`, or else the worst state in any process:
    /// `running`, `warned`, `throttled`, `off` or `broken`.
    pub state: String,
    /// The reason for the state, or otherwise the plugin's last error.
    pub reason: String,
    /// The plugin's installation. Null if it is not installed.
    pub installation: Option<Installation>,
    /// The plugin's releases, in order of publication.
    pub releases: Vec<Release>,
    /// Number of installations, across all releases.
    pub installs: u64,
    /// The processes that run the plugin.
    pub processes: Vec<String>,
    /// Number of calls. All usage figures cover the time since each process loaded the plugin.
    pub calls: u64,
    /// Number of failed calls.
    pub failures: u64,
    /// Number of searches that the plugin has ranked or issued. For an analyser, the number of
    /// searches for any tag or field.
    pub searches: u64,
    /// Total duration of all calls, in seconds.
    pub seconds: f64,
    /// Total WebAssembly fuel consumed by all calls.
    pub fuel: u64,
    /// Peak memory use of a single call, in bytes.
    pub memory_bytes: u64,
}

/// A request to publish a plugin release.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRelease {
    /// The plugin package, encoded in base64.
    pub package: String,
    /// The author's signature of the package digest.
    pub signature: Signature,
}

/// A request to try a plugin without publishing it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTrial {
    /// The plugin package, encoded in base64.
    pub package: String,
    /// Settings that override the defaults in the plugin's manifest.
    #[serde(default)]
    pub config: BTreeMap<String, String>,
}

/// The result of a change to a plugin.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ChangedBody {
    /// Version number of the catalogue. The change takes effect as each process loads this version.
    pub catalogue: u64,
    /// The plugin's installation after the change. Null if it is not installed.
    pub installation: Option<Installation>,
}

/// The recorded calls of a plugin on trial.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct TrialBody {
    /// The most recent calls, oldest first, in the fixture format of `ax plugin test`.
    pub calls: Vec<Value>,
}

/// A request to run a plugin's command.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CommandRequest {
    /// Command-line arguments for the plugin's command.
    #[serde(default)]
    pub arguments: Vec<String>,
}

/// The result of a plugin's command.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct OutputBody {
    /// The command's output. It comes from the plugin, and must be treated as plain text.
    pub output: String,
    /// The parts that the command's searches did not examine, and why.
    pub coverage: ax_api::coverage::Coverage,
}

impl PluginBody {
    /// Returns the review status of the version in `manifest`, or `yanked` if it was yanked.
    pub fn review(&self) -> &'static str {
        let release = self.releases.iter().find(|it| it.manifest.version == self.manifest.version);
        match release {
            Some(release) if release.yanked => "yanked",
            _ => release.map_or(Review::Unreviewed, |it| it.review).name(),
        }
    }
}

ax_api::endpoints! {
    /// List the plugins in the registry, with their installation status and health
    LIST_PLUGINS: "listPlugins", Get "/api/v1/plugins", () => CatalogueBody;
    /// Add a signed release to the registry
    PUBLISH_PLUGIN: "publishPlugin", Post "/api/v1/plugins", NewRelease => Release;
    /// Install, upgrade, disable, enable, remove, yank or review a plugin
    CHANGE_PLUGIN: "changePlugin", Post "/api/v1/plugins/{plugin}", Change => ChangedBody;
    /// Try a plugin on a standalone server without publishing it
    TRY_PLUGIN: "tryPlugin", Post "/api/v1/plugins/{plugin}/trial", NewTrial => TrialBody;
    /// Get the most recent calls to a plugin on trial
    GET_TRIAL: "getTrial", Get "/api/v1/plugins/{plugin}/trial", () => TrialBody;
    /// End the trial of a plugin
    END_TRIAL: "endTrial", Delete "/api/v1/plugins/{plugin}/trial", () => TrialBody;
    /// Run a plugin's command
    RUN_COMMAND: "runCommand", Post "/api/v1/x/{plugin}", CommandRequest => OutputBody;
}
