//! Connects plugins to the roles, which use analysers and filters only through their own traits.

mod analyser;
mod report;

use ax_cluster::Cluster;
use ax_config::Config;
use ax_content::{Filter, Filtered, TextFilter};
use ax_engine::Analysers;
use ax_model::CodedError;
use ax_plugins::{Compiler, HostSettings, Plugins, State, World};
use ax_store::Store;
use bytes::Bytes;
use futures::FutureExt as _;
use std::sync::Arc;
use tokio::sync::watch;

/// Starts watching the catalogue for plugins in `worlds`, and reports their status to the cluster.
pub fn start(config: &Config, store: &Store, cluster: &Cluster, worlds: &[World]) -> Plugins {
    let policy = config.plugins.clone();
    // Leave half of the cores for searches and imports.
    let threads = std::thread::available_parallelism().map_or(1, usize::from) / 2;
    let compiler = Compiler::new(config.cluster.data.join("compiled"), &policy, threads);
    let plugins =
        Plugins::new(store.clone(), HostSettings { policy, compiler, worlds: worlds.to_vec() });
    tokio::spawn(plugins.clone().follow().boxed());
    tokio::spawn(report::run(plugins.clone(), cluster.clone()).boxed());
    plugins
}

/// Returns a channel with the active analysers, for an indexer.
pub fn analysers(plugins: &Plugins) -> watch::Receiver<Option<Analysers>> {
    let of =
        |state: &Arc<State>| state.catalogue.is_ok().then(|| analyser::plugin_analysers(state));
    follow(plugins, of, |state| {
        (
            state.stamp(World::Analyser),
            state.catalogue.is_ok(),
            analyser::plugin_analysers(state).are_ready(),
        )
    })
}

/// Returns a channel with the active filters, for ingest.
pub fn filters(plugins: &Plugins) -> watch::Receiver<Option<Filter>> {
    follow(
        plugins,
        |state| Some(current_filter(state)),
        |state| {
            (state.stamp(World::Filter), state.require_filters(), state.filters_ever_installed())
        },
    )
}

/// Returns the filters in `state`.
pub fn current_filter(state: &Arc<State>) -> Filter {
    let plugins = state.has_filters().then(|| Arc::new(Filters(state.clone())) as _);
    Filter { plugins, ever_installed: Arc::new(state.filters_ever_installed()) }
}

/// Sends `of(state)` for the first state, and again whenever `key(state)` changes.
fn follow<T: Send + Sync + 'static, K: PartialEq + Send + 'static>(
    plugins: &Plugins,
    of: fn(&Arc<State>) -> Option<T>,
    key: fn(&Arc<State>) -> K,
) -> watch::Receiver<Option<T>> {
    let ((sender, receiver), mut states) = (watch::channel(None), plugins.watch());
    states.mark_changed();
    tokio::spawn(async move {
        let mut last = None;
        while states.changed().await.is_ok() {
            let Some(state) = states.borrow_and_update().clone() else { continue };
            let now = Some(key(&state));
            if now != last {
                last = now;
                sender.send_replace(of(&state));
            }
        }
    });
    receiver
}

struct Filters(Arc<State>);

impl TextFilter for Filters {
    fn stamp(&self) -> u64 {
        self.0.stamp(World::Filter)
    }

    fn require_ready(&self) -> Result<(), CodedError> {
        self.0.require_filters()
    }

    fn apply(&self, repo: &str, files: Vec<(String, Bytes)>) -> Result<Vec<Filtered>, CodedError> {
        self.0.filter(repo, files)
    }
}
