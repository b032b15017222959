//! The shared list of reasons why the index may be older than the repositories.

use arc_swap::ArcSwap;
use ax_model::Code;
use ax_proto::search::StaleSource;
use parking_lot::Mutex;
use std::sync::Arc;

/// The current causes of staleness.
#[derive(Default)]
pub struct SourceFreshness {
    pub(crate) stale: ArcSwap<Vec<StaleSource>>,
    pub(crate) unregistered: Mutex<Vec<StaleSource>>,
}

impl SourceFreshness {
    /// Returns the cluster-wide causes, followed by the per-repository causes, oldest first.
    pub fn stale(&self) -> arc_swap::Guard<Arc<Vec<StaleSource>>> {
        self.stale.load()
    }

    /// Returns the names of the repositories that are indexed but not registered.
    pub fn unregistered(&self) -> Vec<String> {
        self.unregistered.lock().iter().map(|source| source.repo.clone()).collect()
    }

    /// Replaces the list of unregistered repositories. Each entry has its last update time in Unix
    /// milliseconds.
    pub fn set_unregistered(&self, repositories: Vec<(String, i64)>) {
        let code = Code::RepositoryUnregistered;
        let sources =
            repositories.into_iter().map(|(name, at_ms)| stale(name, code.as_str(), at_ms));
        *self.unregistered.lock() = sources.collect();
    }
}

pub(crate) fn stale(repo: String, code: &str, since_ms: i64) -> StaleSource {
    StaleSource { repo, code: code.to_owned(), since_ms }
}
