//! Warns that a result may be empty because a searched repository is not fully indexed yet.

use super::{Root, branches::may_search};
use ax_cluster::{Cursor, IngestProgress, Registration};
use ax_model::{RepoName, Sharding, VersionToken};
use ax_proto::search::Advice;
use ax_query::Query;
use futures::future::join_all;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of repositories to look up in the index, to distinguish a first import from a
/// routine update.
const MOST_LOOKED_UP: usize = 16;

/// The repositories that may be incomplete. Only changed rows are read, so that a search does not
/// have to visit every repository, even after a push.
pub(super) struct PendingImports {
    registrations: Cursor,
    progress: Cursor,
    /// The repositories that are unfinished, or whose last changes no search has seen yet.
    names: BTreeSet<String>,
    /// The highest positions that any of the other repositories has emitted.
    settled: VersionToken,
}

impl Root {
    /// Returns a notice if a repository that `query` searches is incomplete at version `read`.
    pub async fn about_imports(&self, query: &Query, read: &str) -> Option<Advice> {
        let cluster = self.inner.cluster.as_ref()?;
        let read: VersionToken = read.parse().ok().or_else(|| self.opened(read))?;
        let (names, progress) = {
            let mut pending = self.inner.imports.lock();
            let (registrations, registered) =
                cluster.registrations.changes(&mut pending.registrations);
            let (progress, progressed) = cluster.progress.changes(&mut pending.progress);
            let changed = registered.zip(progressed).map(|(a, b)| [a, b].concat());
            pending.update((&registrations, &progress), changed, self.sharding(), &read);
            (pending.names.clone(), progress)
        };
        let (mut behind, mut unsure) = (Vec::new(), Vec::new());
        for name in &names {
            let list = match progress.get(name) {
                Some(progress) if is_ahead(progress, self.sharding(), &read) => &mut behind,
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

impl PendingImports {
    pub(super) fn new(sharding: Sharding) -> Self {
        Self {
            registrations: Cursor::default(),
            progress: Cursor::default(),
            names: BTreeSet::new(),
            settled: VersionToken::new(sharding.generation),
        }
    }

    /// Leaves in `names` the repositories that may be incomplete at version `read`. `changed` is
    /// `None` if any repository may have changed.
    fn update(
        &mut self,
        (registrations, progress): (
            &BTreeMap<String, Registration>,
            &BTreeMap<String, IngestProgress>,
        ),
        changed: Option<Vec<String>>,
        sharding: Sharding,
        read: &VersionToken,
    ) {
        // A search of a lagging replica can read an older version than an earlier search did.
        if let Some(changed) = changed.filter(|_| !is_beyond(&self.settled, read)) {
            self.names.extend(changed);
        } else {
            self.names = registrations.keys().cloned().collect();
            self.settled = VersionToken::new(sharding.generation);
        }
        self.names.retain(|name| {
            if registrations.get(name).is_none_or(|it| it.removed) {
                return false;
            }
            let Some(done) = progress.get(name).filter(|it| it.phase == "done") else {
                return true;
            };
            let Ok(emitted) = done.version.parse() else { return false };
            let emitted = sharding.translate(emitted);
            let is_unread = is_beyond(&emitted, read);
            if !is_unread {
                self.settled.merge(&emitted);
            }
            is_unread
        });
    }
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

    struct Tables {
        registrations: BTreeMap<String, Registration>,
        progress: BTreeMap<String, IngestProgress>,
        pending: PendingImports,
    }

    impl Tables {
        fn new() -> Self {
            let row =
                |name: &str| Registration { removed: name == "removed", ..Default::default() };
            let names = ["done", "failed", "new", "removed"];
            let mut tables = Self {
                registrations: names.map(|name| (name.to_owned(), row(name))).into(),
                progress: BTreeMap::new(),
                pending: PendingImports::new(SHARDING),
            };
            tables.report("done", "done", "g1.0:5,1:7");
            tables.report("failed", "failed", "g1.0:5,1:7");
            assert_eq!(tables.pending_at("g1.0:5,1:7", None), ["failed", "new"]);
            tables
        }

        fn report(&mut self, name: &str, phase: &str, version: &str) {
            let (phase, version) = (phase.to_owned(), version.to_owned());
            let row = IngestProgress { phase, version, ..Default::default() };
            self.progress.insert(name.to_owned(), row);
        }

        fn pending_at(&mut self, read: &str, changed: Option<&[&str]>) -> Vec<String> {
            let changed = changed.map(|names| names.iter().map(ToString::to_string).collect());
            let rows = (&self.registrations, &self.progress);
            self.pending.update(rows, changed, SHARDING, &read.parse().unwrap());
            self.pending.names.iter().cloned().collect()
        }
    }

    #[test]
    fn finished_repository_is_pending_while_the_index_lags() {
        let mut tables = Tables::new();
        assert_eq!(tables.pending_at("g1.0:9,1:6", Some(&[])), ["done", "failed", "new"]);
        assert_eq!(tables.pending_at("g1.0:9,1:7", Some(&[])), ["failed", "new"]);

        tables.report("done", "done", "g1.0:12,1:7");
        assert_eq!(tables.pending_at("g1.0:9,1:7", Some(&["done"])), ["done", "failed", "new"]);
        assert_eq!(tables.pending_at("g1.0:12,1:7", Some(&[])), ["failed", "new"]);
    }

    #[test]
    fn settled_repository_is_visited_only_after_it_has_changed() {
        let mut tables = Tables::new();
        tables.report("done", "emitting", "");
        tables.report("new", "done", "g1.0:6,1:7");
        tables.registrations.remove("failed");
        assert!(tables.pending_at("g1.0:6,1:7", Some(&["new", "failed"])).is_empty());
        assert_eq!(tables.pending_at("g1.0:6,1:7", Some(&["done"])), ["done"]);
    }
}
