//! A snapshot of the plugins that are active in a process.

use crate::{Capability, Catalogue, Manifest, Plugin, World, package::sha256_hex, sandbox::Grants};
use ax_model::{Code, CodedError};
use ax_proto::plugins::PluginUse;
use globset::GlobSet;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

/// An immutable snapshot of the catalogue and active plugins. [`crate::Plugins`] replaces it on
/// each change.
pub struct State {
    /// The catalogue, or the error that prevented reading it.
    pub catalogue: Result<Catalogue, CodedError>,
    /// The plugins that are enabled or on trial, by name.
    pub slots: BTreeMap<String, Slot>,
    /// Filters that must be running before any changes are emitted.
    pub(crate) required: Vec<String>,
}

/// An active plugin, which may or may not have loaded successfully. Cheap to clone.
#[derive(Clone)]
pub struct Slot {
    /// The plugin's manifest.
    pub manifest: Arc<Manifest>,
    /// The plugin's name and digest, plus a hash of everything else that affects its output.
    pub id: String,
    /// Whether the plugin comes from `ax plugin dev` rather than the catalogue.
    pub is_on_trial: bool,
    pub(crate) grants: Arc<Grants>,
    files: Arc<GlobSet>,
    /// Number of searches involving the plugin. Counted on query nodes, even for analysers.
    pub(crate) searches: Arc<AtomicU64>,
    /// The result of loading the plugin, or `None` if this process does not call its world.
    pub(crate) loaded: Option<Result<Arc<Plugin>, CodedError>>,
}

impl State {
    /// Returns the plugins of a world, sorted by name.
    pub fn of(&self, world: World) -> impl Iterator<Item = &Slot> {
        self.slots.values().filter(move |it| it.manifest.world == world)
    }

    /// Returns a fingerprint of a world's plugins and everything that affects their output. It is
    /// zero if there are none, and otherwise at least two. It is odd if all of them are on trial.
    pub fn stamp(&self, world: World) -> u64 {
        let ids: Vec<_> = self.of(world).map(|it| it.id.as_str()).collect();
        let hash =
            u64::from_str_radix(&sha256_hex(ids.join(" ").as_bytes())[..16], 16).unwrap_or(0);
        let is_odd = self.of(world).all(|it| it.is_on_trial);
        if ids.is_empty() { 0 } else { hash.max(2) & !1 | u64::from(is_odd) }
    }

    /// Returns each plugin's usage in this process. The state is empty for plugins not run here.
    pub fn used(&self) -> Vec<PluginUse> {
        let used = |slot: &Slot| {
            let used = match &slot.loaded {
                Some(Ok(plugin)) => plugin.used(),
                Some(Err(fault)) => PluginUse {
                    state: "broken".to_owned(),
                    reason: fault.message.clone(),
                    ..PluginUse::default()
                },
                None => PluginUse::default(),
            };
            PluginUse {
                name: slot.manifest.name.clone(),
                searches: slot.searches.load(Ordering::Relaxed),
                ..used
            }
        };
        self.slots.values().map(used).collect()
    }
}

impl Slot {
    /// Creates a slot that is not loaded yet. `config` overrides the manifest's defaults.
    pub(crate) fn new(
        (manifest, digest): (&Manifest, &str),
        capabilities: BTreeSet<Capability>,
        config: &BTreeMap<String, String>,
        attempt: u64,
    ) -> Self {
        let config: BTreeMap<_, _> =
            manifest.config.clone().into_iter().chain(config.clone()).collect();
        let settings = sha256_hex(
            serde_json::json!([capabilities, Vec::from_iter(&config), attempt])
                .to_string()
                .as_bytes(),
        );
        Self {
            id: format!("{}@sha256:{digest}+{settings:.16}", manifest.name),
            is_on_trial: false,
            grants: Arc::new(Grants { capabilities, hosts: manifest.hosts.clone(), config }),
            files: Arc::new(manifest.globs().unwrap_or_default()), // already validated
            manifest: Arc::new(manifest.clone()),
            searches: Arc::default(),
            loaded: None,
        }
    }

    /// Checks whether the plugin applies to the file at `path`.
    pub fn concerns(&self, path: &str) -> bool {
        self.files.is_empty() || self.files.is_match(path)
    }

    /// Counts a search that involves this plugin.
    pub fn count_search(&self) {
        self.searches.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the recent calls as fixtures, oldest first, if the plugin is on trial.
    pub fn last_calls(&self) -> Option<Vec<serde_json::Value>> {
        self.loaded.as_ref()?.as_ref().ok()?.last_calls()
    }

    /// Returns the plugin, or an error if it is not loaded or is switched off.
    pub fn plugin(&self) -> Result<&Arc<Plugin>, CodedError> {
        let why = match &self.loaded {
            Some(Ok(plugin)) => match plugin.why_off() {
                None => return Ok(plugin),
                Some(why) => why,
            },
            Some(Err(fault)) => format!("not loaded: {}", fault.message),
            None => "not run by this process".to_owned(),
        };
        let Manifest { name, world, .. } = &*self.manifest;
        let fault = CodedError::new(
            Code::PluginUnavailable,
            format!("the {} `{name}` is {why}", world.name()),
        );
        Err(fault.hint("run `ax plugin` to see its status, or `ax plugin enable` to restart it"))
    }
}
