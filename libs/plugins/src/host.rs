//! Keeps a process's plugins in sync with the catalogue. The old version of a plugin serves calls
//! until the new one has loaded, and then finishes its calls in progress. Nothing changes while the
//! store is unavailable.

use crate::{
    Catalogue, Change, Compiler, Install, Package, Plugin, Policy, Release, Signature, Slot, State,
    World,
    catalogue::config_for,
    refused, registry,
    sandbox::{Compiled, Program},
};
use ax_model::{CodedError, now_ms};
use ax_store::Store;
use ax_telemetry::blocking;
use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};
use tokio::sync::{Mutex, Notify, watch};

/// Interval between attempts to load a plugin.
const RETRY: Duration = Duration::from_secs(20);
/// Number of polls between checks that the store still has the current catalogue.
const CHECK_EVERY: u64 = 15;

/// Settings for running plugins in a process.
#[derive(Debug, Clone)]
pub struct HostSettings {
    /// The operator's plugin policy.
    pub policy: Policy,
    /// Compiles plugins and caches their code.
    pub compiler: Compiler,
    /// The worlds that this process's roles call.
    pub worlds: Vec<World>,
}

/// The plugins of a process. Cheap to clone.
#[derive(Clone)]
pub struct Plugins(Arc<Inner>);

struct Inner {
    store: Store,
    settings: HostSettings,
    /// The current state, or `None` before the first poll of the store.
    state: watch::Sender<Option<Arc<State>>>,
    /// Placeholder state for the first catalogue, with no plugins loaded.
    loading: OnceLock<Arc<State>>,
    /// Locked while the next state is being built.
    sources: Mutex<Sources>,
    /// Notified when this process changes the catalogue.
    changed: Notify,
}

/// The inputs from which a `State` is built.
struct Sources {
    catalogue: Result<Catalogue, CodedError>,
    installed: BTreeMap<String, Slot>,
    on_trial: BTreeMap<String, Slot>,
    loaded_at: Instant,
}

impl Sources {
    fn has_filter(&self, name: &str) -> bool {
        self.installed.get(name).is_some_and(|it| it.manifest.world == World::Filter)
    }
}

impl Plugins {
    /// Creates an empty plugin host. Nothing is loaded until [`Plugins::follow`] runs.
    pub fn new(store: Store, settings: HostSettings) -> Self {
        let unread =
            CodedError::new(ax_model::Code::NotReady, "the plugin catalogue has not been read yet");
        let (installed, on_trial) = Default::default();
        let sources = Mutex::new(Sources {
            catalogue: Err(unread),
            installed,
            on_trial,
            loaded_at: Instant::now(),
        });
        Self(Arc::new(Inner {
            store,
            settings,
            state: watch::Sender::new(None),
            loading: OnceLock::new(),
            sources,
            changed: Notify::new(),
        }))
    }

    /// Returns the current state, or `None` while the initial plugins are loading.
    pub fn now(&self) -> Option<Arc<State>> {
        self.0.state.borrow().clone()
    }

    /// Returns the current state like [`Plugins::now`], for callers that cannot wait. During
    /// startup, it includes the initial plugins, marked as not loaded.
    pub fn now_or_loading(&self) -> Option<Arc<State>> {
        let now = self.now().filter(|it| it.catalogue.is_ok());
        now.or_else(|| self.0.loading.get().cloned())
    }

    /// Subscribes to state changes.
    pub fn watch(&self) -> watch::Receiver<Option<Arc<State>>> {
        self.0.state.subscribe()
    }

    /// Polls the catalogue and applies its changes. Never returns.
    pub async fn follow(self) {
        let every = Duration::from_millis(self.0.settings.policy.poll_ms);
        let (mut last_problem, mut was_changed) = (None, false);
        for look in 0.. {
            let is_checked = look % CHECK_EVERY == 0 || was_changed || last_problem.is_some();
            let problem = self.refresh(is_checked).await.err();
            if let Some(fault) = problem.as_ref().filter(|_| last_problem.is_none()) {
                tracing::warn!(%fault, "cannot read the plugin catalogue; keeping the current plugins");
            }
            let is_unwell = |state: &str| ["throttled", "off", "broken"].contains(&state);
            let used = self.now().map(|it| it.used()).unwrap_or_default();
            let is_damaged =
                problem.as_ref().is_some_and(|it| it.code == ax_model::Code::PluginUnavailable);
            let num_unwell =
                used.iter().filter(|it| is_unwell(&it.state)).count() + usize::from(is_damaged);
            metrics::gauge!("ax_plugins_unwell").set(num_unwell as f64);
            last_problem = problem;
            was_changed = tokio::time::timeout(every, self.0.changed.notified()).await.is_ok();
        }
    }

    /// Reads the newest catalogue from the store.
    pub async fn catalogue(&self) -> Result<Catalogue, CodedError> {
        self.read(true).await
    }

    async fn read(&self, is_checked: bool) -> Result<Catalogue, CodedError> {
        let now = self.now();
        let (store, known) =
            (&self.0.store, now.as_ref().and_then(|it| it.catalogue.as_ref().ok()));
        if is_checked {
            registry::checked(store, known).await
        } else {
            registry::newest(store, known).await
        }
    }

    /// Publishes a release, after checking that it compiles and starts in this process.
    pub async fn publish(
        &self,
        package: Package,
        signature: Signature,
        who: &str,
    ) -> Result<Release, CodedError> {
        let (HostSettings { policy, compiler, .. }, digest) = (&self.0.settings, &package.digest);
        let release = Release::new(&package, signature, (who, now_ms()));
        let known = self.catalogue().await?;
        known.clone().with_bundled().add(release.clone(), policy)?; // fail before compiling
        let compiled = match compiler.cached(digest, &package.manifest).await {
            Some(cached) => cached,
            None => compiler.compile_and_keep(&package).await?,
        };
        let capabilities = package.manifest.capabilities.clone();
        self.start(
            &Slot::new((&package.manifest, digest), capabilities, &BTreeMap::new(), 0),
            compiled,
        )
        .await?;
        self.0.store.put_component(digest, package.bytes.clone()).await?;
        registry::update(&self.0.store, Some(&known), |it| it.add(release.clone(), policy)).await?;
        self.0.changed.notify_one();
        Ok(release)
    }

    /// Applies a change and returns the new catalogue. Other processes pick it up at their next
    /// poll.
    pub async fn change(
        &self,
        name: &str,
        change: &Change,
        who: &str,
    ) -> Result<Catalogue, CodedError> {
        let (known, by) = (self.catalogue().await?, (who, now_ms()));
        let apply = |it: &mut Catalogue| it.apply(name, change, by, &self.0.settings.policy);
        let catalogue = registry::update(&self.0.store, Some(&known), apply).await?;
        self.0.changed.notify_one();
        Ok(catalogue)
    }

    /// Runs a plugin on trial in this process only, with all the capabilities that it requests. It
    /// replaces any plugin with the same name.
    pub async fn begin_trial(
        &self,
        package: Package,
        config: BTreeMap<String, String>,
    ) -> Result<(), CodedError> {
        let (HostSettings { policy, compiler, worlds }, manifest) =
            (&self.0.settings, &package.manifest);
        if worlds.len() < World::ALL.len() || !policy.authors.is_empty() || policy.approved_only {
            let fault = refused(
                "plugin trials require an `ax serve` process whose policy allows any author",
            );
            return Err(fault.hint(
                "start one with `ax serve --repo .`, or use `ax plugin publish` to deploy to a \
                 cluster",
            ));
        }
        let name = &manifest.name;
        let may_replace = |sources: &Sources| {
            let fault = refused(format!("a trial plugin cannot replace the filter `{name}`"));
            let is_filter = policy.required.contains(name) || sources.has_filter(name);
            if is_filter { Err(fault.hint("give the plugin a different name")) } else { Ok(()) }
        };
        may_replace(&*self.0.sources.lock().await)?; // fail before compiling
        policy.allow_grants(manifest, &manifest.capabilities)?;
        let config = config_for(manifest, &Install { config, ..Install::default() }, None)?;
        let slot =
            Slot::new((manifest, &package.digest), manifest.capabilities.clone(), &config, 0);
        let compiled = compiler.clone().incremental().compile(&package).await?;
        let plugin = self.start(&slot, compiled).await?;
        let (mut slot, mut sources) = (slot, self.0.sources.lock().await);
        may_replace(&sources)?;
        (slot.is_on_trial, slot.loaded) = (true, Some(Ok(Arc::new(plugin.on_trial()))));
        sources.on_trial.insert(manifest.name.clone(), slot);
        self.put_in_force(&sources);
        Ok(())
    }

    /// Ends a plugin's trial. Returns false if the plugin is not on trial.
    pub async fn end_trial(&self, name: &str) -> bool {
        let mut sources = self.0.sources.lock().await;
        let was_on_trial = sources.on_trial.remove(name).is_some();
        if was_on_trial {
            self.put_in_force(&sources);
        }
        was_on_trial
    }

    async fn refresh(&self, is_checked: bool) -> Result<(), CodedError> {
        let read = self.read(is_checked).await;
        let mut sources = self.0.sources.lock().await;
        let catalogue = match read {
            Ok(catalogue) => catalogue,
            Err(fault) if self.now().is_some() => return Err(fault),
            Err(fault) => {
                sources.catalogue = Err(fault.clone());
                self.put_in_force(&sources);
                return Err(fault);
            }
        };
        // Reject an older catalogue, for example from a rolled-back bucket: it could lack a filter.
        if let Some(known) = sources.catalogue.iter().find(|it| it.number > catalogue.number) {
            let how = if catalogue.number == 0 {
                "is missing, along with all earlier versions"
            } else {
                "is missing"
            };
            return Err(registry::damaged(known.number, how));
        }
        let is_broken = sources.installed.values().any(|it| matches!(it.loaded, Some(Err(_))));
        let is_known = sources.catalogue.as_ref().is_ok_and(|it| *it == catalogue);
        if is_known && !(is_broken && sources.loaded_at.elapsed() > RETRY) {
            return Ok(());
        }
        self.0.loading.get_or_init(|| Arc::new(loading(&catalogue)));
        let mut installed = BTreeMap::new();
        for (name, release, mut slot) in enabled(&catalogue) {
            if self.0.settings.worlds.contains(&release.manifest.world) {
                slot.loaded = Some(self.load(&slot, release, sources.installed.get(name)).await);
            }
            if let Some(same) = sources.installed.get(name).filter(|it| it.id == slot.id) {
                slot.searches = same.searches.clone();
            }
            installed.insert(name.clone(), slot);
        }
        (sources.catalogue, sources.installed, sources.loaded_at) =
            (Ok(catalogue), installed, Instant::now());
        let mut on_trial = std::mem::take(&mut sources.on_trial);
        on_trial.retain(|name, _| !sources.has_filter(name));
        sources.on_trial = on_trial;
        self.put_in_force(&sources);
        Ok(())
    }

    /// Loads a plugin. If it is unchanged, reuses the one in `before`, with its budget and
    /// counters.
    async fn load(
        &self,
        slot: &Slot,
        release: &Release,
        before: Option<&Slot>,
    ) -> Result<Arc<Plugin>, CodedError> {
        let HostSettings { policy, compiler, .. } = &self.0.settings;
        let same = before.filter(|it| it.id == slot.id && it.manifest == slot.manifest);
        let (plugin, same) = (release.manifest.id(), same.and_then(|it| it.loaded.as_ref()));
        let loading = async {
            policy.allow(release, &slot.grants.capabilities)?;
            if let Some(Ok(same)) = same {
                return Ok(same.clone());
            }
            let compiled = match compiler.cached(&release.digest, &release.manifest).await {
                Some(cached) => cached,
                None => {
                    let package = registry::package(&self.0.store, &release.digest).await?;
                    if package.manifest != release.manifest {
                        return Err(refused(
                            "the manifest in the catalogue differs from the signed manifest",
                        ));
                    }
                    compiler.compile_and_keep(&package).await?
                }
            };
            let started = self.start(slot, compiled).await?;
            tracing::info!(plugin, "loaded a plugin");
            Ok(Arc::new(started))
        };
        loading.await.inspect_err(|fault: &CodedError| {
            if !matches!(same, Some(Err(_))) {
                tracing::error!(plugin, %fault, "failed to load a plugin");
            }
        })
    }

    async fn start(&self, slot: &Slot, compiled: Compiled) -> Result<Plugin, CodedError> {
        let (policy, grants) = (&self.0.settings.policy, slot.grants.clone());
        let (limits, world) = (policy.limits(&slot.manifest), slot.manifest.world);
        let load = move || {
            Program::load(&compiled, limits).and_then(|it| it.check(world, grants).map(|()| it))
        };
        Ok(Plugin::new(
            (*slot.manifest).clone(),
            blocking(load).await??,
            slot.grants.clone(),
            policy,
        ))
    }

    fn put_in_force(&self, sources: &Sources) {
        let slots = sources.installed.clone().into_iter().chain(sources.on_trial.clone()).collect();
        let (catalogue, required) =
            (sources.catalogue.clone(), self.0.settings.policy.required.clone());
        self.0.state.send_replace(Some(Arc::new(State { catalogue, slots, required })));
    }
}

/// Returns the name, release and an unloaded slot for each enabled plugin.
fn enabled(catalogue: &Catalogue) -> impl Iterator<Item = (&String, &Release, Slot)> {
    catalogue.installed.iter().filter(|(_, it)| it.enabled).filter_map(|(name, it)| {
        let release = catalogue.release(name, &it.version)?;
        let package = (&release.manifest, &*release.digest);
        Some((name, release, Slot::new(package, it.grants.clone(), &it.config, it.attempt)))
    })
}

fn loading(catalogue: &Catalogue) -> State {
    let not_yet = CodedError::new(ax_model::Code::NotReady, "this process is still starting");
    let slots = enabled(catalogue).map(|(name, _, mut slot)| {
        slot.loaded = Some(Err(not_yet.clone()));
        (name.clone(), slot)
    });
    State { catalogue: Ok(catalogue.clone()), slots: slots.collect(), required: Vec::new() }
}

impl std::fmt::Debug for Plugins {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.settings.fmt(f)
    }
}
