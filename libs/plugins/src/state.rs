//! The plugins that are in force in a process at one moment.

use crate::{Capability, Catalogue, Manifest, Plugin, World, package::digest_of, sandbox::Grants};
use ax_model::{Code, Fault};
use ax_proto::plugins::PluginUse;
use globset::GlobSet;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

/// What a process knows and runs. It never changes; [`crate::Plugins`] replaces it.
pub struct State {
    /// What is published and installed, or why that is not known.
    pub catalogue: Result<Catalogue, Fault>,
    /// The plugins that are enabled or on trial, by name.
    pub slots: BTreeMap<String, Slot>,
    /// Filters without which nothing is emitted.
    pub(crate) required: Vec<String>,
}

/// A plugin that is in force, whether it could be loaded or not. Cheap to clone.
#[derive(Clone)]
pub struct Slot {
    /// What it says of itself.
    pub manifest: Arc<Manifest>,
    /// Its name, its digest, and a hash of all else that its output depends on.
    pub id: String,
    /// `ax plugin dev` has put it here, and no catalogue.
    pub is_on_trial: bool,
    pub(crate) grants: Arc<Grants>,
    files: Arc<GlobSet>,
    /// Counted where searches are, also for an analyser.
    pub(crate) searches: Arc<AtomicU64>,
    /// `None` where its world is not called.
    pub(crate) loaded: Option<Result<Arc<Plugin>, Fault>>,
}

impl State {
    /// The plugins of a world, in the order of their names.
    pub fn of(&self, world: World) -> impl Iterator<Item = &Slot> {
        self.slots.values().filter(move |it| it.manifest.world == world)
    }

    /// Names the plugins of a world, with all that their output depends on. Zero for none, else at least two; odd
    /// if all are on trial.
    pub fn stamp(&self, world: World) -> u64 {
        let ids: Vec<_> = self.of(world).map(|it| it.id.as_str()).collect();
        let hash = u64::from_str_radix(&digest_of(ids.join(" ").as_bytes())[..16], 16).unwrap_or(0);
        let is_odd = self.of(world).all(|it| it.is_on_trial);
        if ids.is_empty() { 0 } else { hash.max(2) & !1 | u64::from(is_odd) }
    }

    /// How each has fared here. One that this process does not run has no state.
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
    /// One that is not loaded yet. `config` comes over the manifest's.
    pub(crate) fn new(
        (manifest, digest): (&Manifest, &str),
        capabilities: BTreeSet<Capability>,
        config: &BTreeMap<String, String>,
        attempt: u64,
    ) -> Self {
        let config: BTreeMap<_, _> =
            manifest.config.clone().into_iter().chain(config.clone()).collect();
        let settings = digest_of(
            serde_json::json!([capabilities, Vec::from_iter(&config), attempt])
                .to_string()
                .as_bytes(),
        );
        Self {
            id: format!("{}@sha256:{digest}+{settings:.16}", manifest.name),
            is_on_trial: false,
            grants: Arc::new(Grants { capabilities, hosts: manifest.hosts.clone(), config }),
            files: Arc::new(manifest.globs().unwrap_or_default()), // checked when it was read
            manifest: Arc::new(manifest.clone()),
            searches: Arc::default(),
            loaded: None,
        }
    }

    /// Whether it wants to see the file of this path.
    pub fn concerns(&self, path: &str) -> bool {
        self.files.is_empty() || self.files.is_match(path)
    }

    /// Counts a search that it has a part in.
    pub fn count_search(&self) {
        self.searches.fetch_add(1, Ordering::Relaxed);
    }

    /// Its last calls as fixtures, oldest first, if it is on trial.
    pub fn last_calls(&self) -> Option<Vec<serde_json::Value>> {
        self.loaded.as_ref()?.as_ref().ok()?.last_calls()
    }

    /// The plugin, unless it is not loaded or is switched off.
    pub fn plugin(&self) -> Result<&Arc<Plugin>, Fault> {
        let why = match &self.loaded {
            Some(Ok(plugin)) => match plugin.why_off() {
                None => return Ok(plugin),
                Some(why) => why,
            },
            Some(Err(fault)) => format!("not loaded: {}", fault.message),
            None => "not run by this process".to_owned(),
        };
        let Manifest { name, world, .. } = &*self.manifest;
        let fault =
            Fault::new(Code::PluginUnavailable, format!("the {} `{name}` is {why}", world.name()));
        Err(fault
            .hint("`ax plugin` shows how it fares; `ax plugin enable` gives it another chance"))
    }
}
