//! Types and endpoints of the HTTP API for plugins. They are here, and not in `ax-api`, because they
//! contain this crate's manifests and releases.

use crate::{Change, Installation, Manifest, Release, Review, Signature};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CatalogueBody {
    /// The number of the catalogue.
    pub catalogue: u64,
    /// By name.
    pub plugins: Vec<PluginBody>,
    /// Processes that have not said yet that they have loaded it; `null` if coordination does not answer.
    pub waiting: Option<Vec<String>>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct PluginBody {
    /// Of the version that is in force, else of the newest that is offered.
    pub manifest: Manifest,
    /// `available`, `disabled`, `on-trial`, `loading`, or the worst of the processes: `running`, `warned`, `throttled`,
    /// `off`, `broken`.
    pub state: String,
    /// Why it is in that state, or else its last failure.
    pub reason: String,
    pub installation: Option<Installation>,
    /// In the order in which they were published.
    pub releases: Vec<Release>,
    /// Of all its releases.
    pub installs: u64,
    /// The processes that run it.
    pub processes: Vec<String>,
    /// Since each of them has loaded it, as are the following.
    pub calls: u64,
    pub failures: u64,
    /// Searches that it has ranked or made; for an analyser, those for any tag or field.
    pub searches: u64,
    pub seconds: f64,
    pub fuel: u64,
    /// The most of one call.
    pub memory_bytes: u64,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRelease {
    /// The plugin's file, in base64.
    pub package: String,
    pub signature: Signature,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTrial {
    /// The plugin's file, in base64.
    pub package: String,
    /// Settings over those of its manifest.
    #[serde(default)]
    pub config: BTreeMap<String, String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ChangedBody {
    /// The number of the catalogue. The change is in force in each process that has loaded it.
    pub catalogue: u64,
    /// How the plugin is installed now.
    pub installation: Option<Installation>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct TrialBody {
    /// The last calls, oldest first, each as a fixture of `ax plugin test`.
    pub calls: Vec<Value>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CommandRequest {
    /// As on a command line.
    #[serde(default)]
    pub arguments: Vec<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct OutputBody {
    /// What the command prints. It is the plugin's text, and no markup.
    pub output: String,
}

impl PluginBody {
    /// That of the version in its manifest.
    pub fn review(&self) -> &'static str {
        let release = self.releases.iter().find(|it| it.manifest.version == self.manifest.version);
        match release {
            Some(release) if release.yanked => "yanked",
            _ => release.map_or(Review::Unreviewed, |it| it.review).name(),
        }
    }
}

ax_api::endpoints! {
    /// The registry, with what is installed and how it fares
    LIST_PLUGINS: "listPlugins", Get "/api/v1/plugins", () => CatalogueBody;
    /// Add a signed release to the registry
    PUBLISH_PLUGIN: "publishPlugin", Post "/api/v1/plugins", NewRelease => Release;
    /// Install, upgrade, disable, enable, remove, yank or review
    CHANGE_PLUGIN: "changePlugin", Post "/api/v1/plugins/{plugin}", Change => ChangedBody;
    /// Run a plugin in a standalone server, without the registry
    TRY_PLUGIN: "tryPlugin", Post "/api/v1/plugins/{plugin}/trial", NewTrial => TrialBody;
    /// The last calls of a plugin that is tried
    GET_TRIAL: "getTrial", Get "/api/v1/plugins/{plugin}/trial", () => TrialBody;
    /// End the trial of a plugin
    END_TRIAL: "endTrial", Delete "/api/v1/plugins/{plugin}/trial", () => TrialBody;
    /// Run a plugin's command
    RUN_COMMAND: "runCommand", Post "/api/v1/x/{plugin}", CommandRequest => OutputBody;
}
