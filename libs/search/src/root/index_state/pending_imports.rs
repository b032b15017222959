//! Tracks the repositories whose files may not all be in the index yet. Only changed rows are read,
//! so that a search does not have to visit every repository, even after a push.

use crate::cluster_view::ClusterView;
use ax_cluster::{Cursor, IngestProgress, Registration, selection_hash};
use ax_model::{Sharding, VersionToken};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    time::{Duration, Instant},
};

/// How long a repository counts as absent from the index, unless ingest reports its import earlier.
const RECHECK_AFTER: Duration = Duration::from_secs(1);

pub(crate) struct PendingImports {
    sharding: Sharding,
    registrations: Cursor,
    progress: Cursor,
    /// The repositories for which ingest has not reported a first import. The value is true if that
    /// import has failed.
    unreported: BTreeMap<String, bool>,
    /// When `unreported` was last looked up in the index. `None` if it has gained names since.
    checked_at: Option<Instant>,
    /// The repositories that are known to have completed a first import.
    imported: HashSet<String>,
    /// The repositories with files or submodules that ingest could not read in its last finished step.
    partly_read: BTreeSet<String>,
    /// The first import that was reported for each registration, with the registration's number. This
    /// outlives a loss of the coordination store, after which ingest reports every import as the first.
    earliest: HashMap<String, (u64, VersionToken)>,
    /// The repositories whose last changes no search has seen yet.
    unread: BTreeMap<String, Emitted>,
    /// The highest positions that any of the other repositories has emitted.
    settled: VersionToken,
}

struct Emitted {
    first_import: VersionToken,
    /// The entry in `earliest`. The repository is searchable once either import has been applied.
    earliest: Option<VersionToken>,
    files: VersionToken,
    is_emitting: bool,
    /// Other branches or paths have been selected, and ingest is still importing them.
    is_reselected: bool,
}

/// The reason why the index lacks files of a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pending {
    Import,
    FailedImport,
    UnreadableFiles,
    Push,
}

impl PendingImports {
    pub(crate) fn new(sharding: Sharding) -> Self {
        Self {
            sharding,
            registrations: Cursor::default(),
            progress: Cursor::default(),
            unreported: BTreeMap::new(),
            checked_at: None,
            imported: HashSet::new(),
            partly_read: BTreeSet::new(),
            earliest: HashMap::new(),
            unread: BTreeMap::new(),
            settled: VersionToken::new(sharding.generation),
        }
    }

    /// Reads the rows that have changed. A search of a lagging replica can `read` an older version
    /// than an earlier search did, and then all rows are read again.
    pub(crate) fn follow(&mut self, cluster: &ClusterView, read: Option<&VersionToken>) {
        let (registrations, registered) = cluster.registrations.changes(&mut self.registrations);
        let (progress, progressed) = cluster.progress.changes(&mut self.progress);
        // A repository can be removed and added again between two searches. Its report then starts afresh.
        for name in registered.iter().flatten() {
            if progress.get(name).is_none_or(|row| row.emitted.is_none() && row.phase != "done") {
                self.imported.remove(name);
            }
        }
        let is_lagging = read.is_some_and(|read| is_beyond(&self.settled, read));
        let changed = match registered.zip(progressed).filter(|_| !is_lagging) {
            Some((registered, progressed)) => [registered, progressed].concat(),
            None => {
                self.settled = VersionToken::new(self.sharding.generation);
                let known = self.imported.iter().chain(self.unreported.keys());
                known
                    .filter(|name| !registrations.contains_key(*name))
                    .chain(registrations.keys())
                    .cloned()
                    .collect()
            }
        };
        for name in &changed {
            self.update(name, registrations.get(name), progress.get(name));
        }
    }

    fn update(
        &mut self,
        name: &str,
        registration: Option<&Registration>,
        progress: Option<&IngestProgress>,
    ) {
        self.unread.remove(name);
        let was_unreported = self.unreported.remove(name).is_some();
        let Some(registration) = registration.filter(|row| !row.removed) else {
            self.imported.remove(name);
            self.partly_read.remove(name);
            if registration.is_some() {
                self.earliest.remove(name);
            }
            return;
        };
        let earliest = self.earliest.get(name).filter(|(number, _)| *number == registration.number);
        let earliest = earliest.map(|(_, version)| version.clone());
        let none = IngestProgress::default();
        let progress = progress.unwrap_or(&none);
        let emitted = progress.emitted.clone().unwrap_or_default();
        // A report for another number may be about a removed repository with the same name.
        let is_current =
            progress.registration_number.is_none_or(|number| number == registration.number);
        if is_current && (progress.phase == "done" || !emitted.files.is_empty()) {
            self.imported.insert(name.to_owned());
        } else if !self.imported.contains(name) && earliest.is_none() {
            self.unreported.insert(
                name.to_owned(),
                progress.phase == "failed" || progress.failing_since_ms > 0,
            );
            self.checked_at = self.checked_at.filter(|_| was_unreported);
            return;
        }
        if progress.phase == "done" {
            if progress.failure.is_empty() {
                self.partly_read.remove(name);
            } else {
                self.partly_read.insert(name.to_owned());
            }
        }
        // An older release reports only one version, for files and commits.
        let files = if progress.emitted.is_some() { &emitted.files } else { &progress.version };
        let [first_import, files] = [&emitted.first_import, files]
            .map(|text| self.sharding.translate(text.parse().unwrap_or_default()));
        let is_reported =
            registration.number > 0 && progress.registration_number == Some(registration.number);
        if earliest.is_none() && is_reported && progress.phase == "done" {
            self.earliest.insert(name.to_owned(), (registration.number, first_import.clone()));
        }
        // If that import fails, the repository is reported as stale instead.
        let is_reselected = ![0, selection_hash(registration)].contains(&emitted.selection)
            && progress.phase != "failed"
            && progress.failing_since_ms == 0;
        let is_emitting = progress.phase == "emitting";
        let emitted = Emitted { first_import, earliest, files, is_emitting, is_reselected };
        self.unread.insert(name.to_owned(), emitted);
    }

    /// Returns the names to look up in the index, which may have them from a restore or from before
    /// the coordination store lost their reports.
    pub(crate) fn names_to_check(&mut self) -> Vec<String> {
        match &mut self.checked_at {
            Some(at) if self.unreported.is_empty() || at.elapsed() < RECHECK_AFTER => {
                return Vec::new();
            }
            Some(at) => *at = Instant::now(), // concurrent searches need not repeat the lookup
            None => {}
        }
        self.unreported.keys().cloned().collect()
    }

    /// Records the result of that lookup.
    pub(crate) fn found(&mut self, names: impl Iterator<Item = String>) {
        self.imported.extend(names.filter(|name| self.unreported.remove(name).is_some()));
        self.checked_at = Some(Instant::now());
    }

    /// Checks whether `at` could list an import or a push of a repository that `is_wanted`, at any version.
    pub(crate) fn has_any(&self, is_wanted: impl Fn(&str) -> bool) -> bool {
        self.unreported.keys().chain(self.unread.keys()).any(|name| is_wanted(name))
    }

    /// Lists the repositories that are incomplete at version `read`.
    pub(crate) fn at<'a>(
        &'a mut self,
        read: &'a VersionToken,
    ) -> impl Iterator<Item = (&'a str, Pending)> {
        self.unread.retain(
            |_, Emitted { first_import, files, is_emitting, is_reselected, .. }| {
                let is_unread = *is_emitting
                    || *is_reselected
                    || is_beyond(first_import, read)
                    || is_beyond(files, read);
                if !is_unread {
                    self.settled.merge(first_import);
                    self.settled.merge(files);
                }
                is_unread
            },
        );
        let unreported = self.unreported.iter().map(|(name, has_failed)| {
            (name.as_str(), if *has_failed { Pending::FailedImport } else { Pending::Import })
        });
        let partly_read =
            self.partly_read.iter().map(|name| (name.as_str(), Pending::UnreadableFiles));
        unreported.chain(partly_read).chain(self.unread.iter().map(|(name, emitted)| {
            let mut imports = emitted.earliest.iter().chain([&emitted.first_import]);
            let is_absent =
                emitted.is_reselected || imports.all(|version| is_beyond(version, read));
            (name.as_str(), if is_absent { Pending::Import } else { Pending::Push })
        }))
    }
}

/// Checks whether `emitted` has a position that version `read` does not include. A shard that did
/// not respond is ignored, because it has its own gap.
pub(crate) fn is_beyond(emitted: &VersionToken, read: &VersionToken) -> bool {
    emitted
        .positions
        .iter()
        .any(|(shard, offset)| read.positions.get(shard).is_some_and(|at| offset > at))
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_proto::cluster::EmittedVersions;

    fn tracker() -> PendingImports {
        PendingImports::new(Sharding {
            generation: ax_model::Generation::FIRST,
            shards: 2,
            partitions: 2,
        })
    }

    fn report(pending: &mut PendingImports, phase: &str, [first_import, files]: [&str; 2]) {
        let emitted = Some(EmittedVersions {
            first_import: first_import.into(),
            files: files.into(),
            ..Default::default()
        });
        // Commits have advanced the version far beyond the files.
        let row = IngestProgress {
            phase: phase.into(),
            version: "g1.0:900".into(),
            emitted,
            registration_number: Some(1),
            ..Default::default()
        };
        pending.update("shop", Some(&registration(1)), Some(&row));
    }

    fn registration(number: u64) -> Registration {
        Registration { number, ..Default::default() }
    }

    fn state(pending: &mut PendingImports, read: &str) -> Option<Pending> {
        pending.at(&read.parse().unwrap()).next().map(|(_, state)| state)
    }

    #[test]
    fn import_is_pending_until_every_shard_has_applied_it() {
        let mut pending = tracker();
        report(&mut pending, "emitting", ["", ""]);
        assert_eq!(state(&mut pending, "g1.0:9,1:9"), Some(Pending::Import));
        report(&mut pending, "done", ["g1.0:5,1:7", "g1.0:12"]);
        assert_eq!(state(&mut pending, "g1.0:12,1:6"), Some(Pending::Import));
        assert_eq!(state(&mut pending, "g1.0:9,1:7"), Some(Pending::Push));
        assert_eq!(state(&mut pending, "g1.0:12,1:7"), None);
        assert!(!pending.has_any(|_| true), "a settled repository is not visited again");
    }

    #[test]
    fn newly_selected_branches_are_an_import() {
        let mut pending = tracker();
        let row = |registration: &Registration, version: &str| IngestProgress {
            phase: "done".into(),
            registration_number: Some(registration.number),
            emitted: Some(EmittedVersions {
                first_import: version.into(),
                files: version.into(),
                selection: selection_hash(registration),
                ..Default::default()
            }),
            ..Default::default()
        };
        let before = row(&registration(1), "g1.0:5");
        pending.update("shop", Some(&registration(1)), Some(&before));
        pending.update("shop", Some(&registration(2)), Some(&before));
        assert_eq!(state(&mut pending, "g1.0:5"), None, "another setting has changed");
        let wider = Registration { branches: vec!["*".into()], ..registration(3) };
        pending.update("shop", Some(&wider), Some(&before));
        assert_eq!(state(&mut pending, "g1.0:5"), Some(Pending::Import));
        pending.update("shop", Some(&wider), Some(&row(&wider, "g1.0:9")));
        assert_eq!(state(&mut pending, "g1.0:8"), Some(Pending::Import));
        assert_eq!(state(&mut pending, "g1.0:9"), None);
    }

    #[test]
    fn failure_counts_only_if_the_index_lacks_the_repository() {
        let mut pending = tracker();
        report(&mut pending, "failed", ["", ""]);
        assert_eq!(state(&mut pending, "g1.0:9,1:9"), Some(Pending::FailedImport));
        let names = pending.names_to_check();
        pending.found(names.into_iter());
        report(&mut pending, "failed", ["", ""]);
        assert_eq!(state(&mut pending, "g1.0:9,1:9"), None);
    }

    #[test]
    fn repository_stays_imported_when_the_coordination_store_is_lost() {
        let mut pending = tracker();
        report(&mut pending, "done", ["g1.0:5", "g1.0:5"]);
        pending.update("shop", None, None);
        pending.update("shop", Some(&registration(1)), None);
        assert_eq!(state(&mut pending, "g1.0:5"), None);
        report(&mut pending, "done", ["g1.0:10", "g1.0:10"]);
        assert_eq!(state(&mut pending, "g1.0:5"), Some(Pending::Push));
        assert_eq!(state(&mut pending, "g1.0:4"), Some(Pending::Import));
    }

    #[test]
    fn repository_that_is_added_again_is_a_new_import() {
        let mut pending = tracker();
        report(&mut pending, "done", ["g1.0:5", "g1.0:5"]);
        pending.update("shop", None, None);
        assert_eq!(state(&mut pending, "g1.0:1,1:1"), None);
        pending.update("shop", Some(&registration(2)), None);
        assert_eq!(state(&mut pending, "g1.0:9,1:9"), Some(Pending::Import));
    }
}
