//! Warns that a result may be empty because a searched repository is not fully indexed yet.

use super::{Root, branches::may_search};
use ax_cluster::{IngestProgress, Registration, Rows};
use ax_model::{RepoName, Sharding, VersionToken};
use ax_proto::search::Advice;
use ax_query::Query;
use futures::future::join_all;
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

/// Maximum number of repositories to look up in the index, to distinguish a first import from a
/// routine update.
const MOST_LOOKED_UP: usize = 16;

/// Caches an [`ImportSummary`] until the registrations or the progress change.
#[derive(Default)]
pub(super) struct ImportCache(Mutex<Option<Arc<ImportSummary>>>);

/// The state of all imports, condensed so that a search does not have to visit every repository.
struct ImportSummary {
    /// The rows that were summarised. Strong references would make the tables copy their rows.
    registrations: Weak<BTreeMap<String, Registration>>,
    progress: Weak<BTreeMap<String, IngestProgress>>,
    /// Sorted names of the repositories whose last step is not done.
    unfinished: Vec<String>,
    /// The highest positions that any of the other repositories has emitted.
    emitted: VersionToken,
}

impl Root {
    /// Returns a notice if a repository that `query` searches is incomplete at version `read`.
    pub async fn about_imports(&self, query: &Query, read: &str) -> Option<Advice> {
        let cluster = self.inner.cluster.as_ref()?;
        let read: VersionToken = read.parse().ok().or_else(|| self.opened(read))?;
        let (registrations, progress) = (cluster.registrations.rows(), cluster.progress.rows());
        let summary = self.inner.imports.summary(&registrations, &progress, self.sharding());
        let (mut behind, mut unsure) = (Vec::new(), Vec::new());
        for name in summary.candidates(&registrations, &read) {
            let list = match progress.get(name) {
                Some(progress) if is_ahead(progress, self.sharding(), &read) => &mut behind,
                Some(progress) if progress.phase == "done" => continue,
                _ => &mut unsure,
            };
            // Checked last, because it is the slowest test and few repositories get this far.
            if list.len() < MOST_LOOKED_UP && may_search(&query.expr, name) && self.may_read(name) {
                list.push(name);
            }
        }
        let absent = unsure.into_iter().map(|name| self.if_absent(name));
        let absent: Vec<_> = join_all(absent).await.into_iter().flatten().collect();
        let first = absent.first().copied().or(behind.first().map(|name| name.as_str()))?;
        let state = match progress.get(first) {
            Some(progress) if !progress.failure.is_empty() => "could not be imported",
            _ => "is still being indexed",
        };
        let others = if absent.len() + behind.len() > 1 {
            ", and other repositories are also incomplete"
        } else {
            ""
        };
        let text = format!("The repository {first} {state}{others}. Run `ax repos` for details.");
        Some(Advice { text, query: String::new() })
    }

    async fn if_absent<'a>(&self, name: &'a str) -> Option<&'a str> {
        self.repository(&RepoName::new(name).ok()?).await.ok()?.is_none().then_some(name)
    }
}

impl ImportCache {
    fn summary(
        &self,
        registrations: &Rows<Registration>,
        progress: &Rows<IngestProgress>,
        sharding: Sharding,
    ) -> Arc<ImportSummary> {
        let cached = self.0.lock().clone();
        if let Some(cached) = cached
            && cached.registrations.ptr_eq(&Arc::downgrade(registrations))
            && cached.progress.ptr_eq(&Arc::downgrade(progress))
        {
            return cached;
        }
        let summary = Arc::new(ImportSummary::new(registrations, progress, sharding));
        *self.0.lock() = Some(summary.clone());
        summary
    }
}

impl ImportSummary {
    fn new(
        registrations: &Rows<Registration>,
        progress: &Rows<IngestProgress>,
        sharding: Sharding,
    ) -> Self {
        let (mut unfinished, mut emitted) = (Vec::new(), VersionToken::new(sharding.generation));
        for name in active_names(registrations) {
            let Some(done) = progress.get(name).filter(|it| it.phase == "done") else {
                unfinished.push(name.clone());
                continue;
            };
            if let Ok(version) = done.version.parse::<VersionToken>() {
                emitted.merge(&sharding.translate(version));
            }
        }
        Self {
            registrations: Arc::downgrade(registrations),
            progress: Arc::downgrade(progress),
            unfinished,
            emitted,
        }
    }

    /// Returns the sorted names of the repositories that may be incomplete at version `read`.
    fn candidates<'a>(
        &'a self,
        registrations: &'a BTreeMap<String, Registration>,
        read: &VersionToken,
    ) -> Vec<&'a String> {
        if is_beyond(&self.emitted, read) {
            active_names(registrations).collect()
        } else {
            self.unfinished.iter().collect()
        }
    }
}

fn active_names(registrations: &BTreeMap<String, Registration>) -> impl Iterator<Item = &String> {
    registrations.iter().filter(|(_, it)| !it.removed).map(|(name, _)| name)
}

/// Checks whether `emitted` has a position that version `read` does not include.
fn is_beyond(emitted: &VersionToken, read: &VersionToken) -> bool {
    let at = |shard| read.positions.get(shard).map_or(0, |offset| offset.0);
    emitted.positions.iter().any(|(shard, offset)| offset.0 > at(shard))
}

/// Checks whether ingest has emitted, or is emitting, changes that version `read` does not include.
fn is_ahead(progress: &IngestProgress, sharding: Sharding, read: &VersionToken) -> bool {
    let is_unread = |emitted: VersionToken| is_beyond(&sharding.translate(emitted), read);
    progress.phase == "emitting" || progress.version.parse().is_ok_and(is_unread)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::Generation;

    const SHARDING: Sharding = Sharding { generation: Generation::FIRST, shards: 2, partitions: 2 };

    fn tables() -> (Rows<Registration>, Rows<IngestProgress>) {
        let (mut registrations, mut progress) = (BTreeMap::new(), BTreeMap::new());
        for name in ["done", "failed", "new", "removed"] {
            let row = Registration { removed: name == "removed", ..Default::default() };
            registrations.insert(name.to_owned(), row);
        }
        for phase in ["done", "failed"] {
            let version = "g1.0:5,1:7".to_owned();
            let row = IngestProgress { phase: phase.to_owned(), version, ..Default::default() };
            progress.insert(phase.to_owned(), row);
        }
        (Arc::new(registrations), Arc::new(progress))
    }

    #[test]
    fn finished_repositories_are_candidates_only_while_the_index_lags() {
        let (registrations, progress) = tables();
        let summary = ImportSummary::new(&registrations, &progress, SHARDING);
        let candidates = |read: &str| -> Vec<String> {
            let read: VersionToken = read.parse().unwrap();
            summary.candidates(&registrations, &read).into_iter().cloned().collect()
        };
        assert_eq!(candidates("g1.0:5,1:7"), ["failed", "new"]);
        assert_eq!(candidates("g1.0:9,1:6"), ["done", "failed", "new"]);
    }

    #[test]
    fn summary_is_reused_until_a_table_changes() {
        let (mut registrations, mut progress) = tables();
        let cache = ImportCache::default();
        let first = cache.summary(&registrations, &progress, SHARDING);
        assert!(Arc::ptr_eq(&first, &cache.summary(&registrations, &progress, SHARDING)));
        Arc::make_mut(&mut registrations).remove("new");
        assert_eq!(cache.summary(&registrations, &progress, SHARDING).unfinished, ["failed"]);
        Arc::make_mut(&mut progress).remove("done");
        let last = cache.summary(&registrations, &progress, SHARDING);
        assert_eq!(last.unfinished, ["done", "failed"]);
    }
}
