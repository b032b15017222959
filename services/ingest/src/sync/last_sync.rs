//! The last fully emitted state, and cheap checks that nothing has changed since.
//!
//! | fingerprint contains | the check reads | if the state is older than `trust_for` |
//! |---|---|---|
//! | file metadata | the metadata, with the source closed | also the checkpoint |
//! | refs | the refs, from the open source | everything |
//! | neither (remote or plain directory) | everything | everything |

use super::deps::Deps;
use crate::IngestError;
use ax_git::{
    source::{GitFolders, MissingSubmodule, Refs, Source},
    state::RepositoryState,
    watcher::Watcher,
};
use ax_model::RepoName;
use parking_lot::Mutex;
use std::{sync::Arc, time::Instant};

/// A repository state that has been fully emitted.
pub(super) struct LastSync {
    pub(super) state: RepositoryState,
    /// Version token of the last change.
    pub(super) version: String,
    /// Revision of the checkpoint for this state, or `None` if there is no checkpoint.
    pub(super) revision: Option<u64>,
    pub(super) fingerprint: Arc<Fingerprint>,
    /// When the state was last confirmed.
    pub(super) at: Instant,
}

/// A summary of a source, used to detect changes without reading everything.
#[derive(Default)]
pub(super) struct Fingerprint {
    refs: Option<Refs>,
    /// The directories that store the branches, and a hash of their file metadata.
    files: Option<(GitFolders, u64)>,
    /// Directories where a missing submodule may appear.
    missing: Vec<MissingSubmodule>,
}

/// Result of a check that found no change.
pub(super) struct Unchanged {
    /// Whether the OS reports every change from now on.
    pub(super) is_watched: bool,
    pub(super) fingerprint: Arc<Fingerprint>,
}

impl LastSync {
    /// Checks that the checkpoint is unchanged since it was read, and belongs to the current
    /// stream.
    pub(super) async fn is_in_checkpoint(
        &self,
        name: &RepoName,
        deps: &Deps,
    ) -> Result<bool, IngestError> {
        let Some(revision) = self.revision else { return Ok(false) };
        let found = deps.records.load(name).await?.filter(|found| found.revision == revision);
        let Some(found) = found else { return Ok(false) };
        Ok(!found.value.lost && found.value.log_id == deps.log.log_id().await?)
    }
}

impl Fingerprint {
    /// Takes the fingerprint of a source. Must be called before reading the content that it covers.
    /// Blocking.
    pub(super) fn of(source: &Source) -> Result<Self, IngestError> {
        let hashed = source.folders().and_then(|folders| Some((folders, folders.fingerprint()?)));
        let refs = source.refs()?;
        // The target of a symbolic ref may be stored elsewhere.
        let is_all = refs.as_ref().is_some_and(|refs| !refs.has_aliases);
        let files = hashed.filter(|_| is_all).map(|(folders, hash)| (folders.clone(), hash));
        Ok(Self { refs, files, missing: Vec::new() })
    }

    /// Extends the fingerprint to detect a missing submodule appearing in one of these directories.
    pub(super) fn awaits(self, missing: Vec<MissingSubmodule>) -> Self {
        Self { missing, ..self }
    }

    /// Returns true if the next check can run with the source closed. Thousands of open sources
    /// would use a lot of memory.
    pub(super) fn works_closed(&self) -> bool {
        self.files.is_some()
    }

    /// Checks that the source is unchanged. Returns `None` if it has changed, or if a full read is
    /// needed. If `is_old` is set, matching refs are not enough, because objects may have
    /// disappeared. Blocking.
    pub(super) fn check(
        self: &Arc<Self>,
        name: &RepoName,
        source: &Mutex<Option<Source>>,
        watcher: Option<&Watcher>,
        is_old: bool,
    ) -> Result<Option<Unchanged>, IngestError> {
        if self.missing.iter().any(MissingSubmodule::has_changed) {
            return Ok(None);
        }
        let is_complete = self.missing.is_empty(); // only branch directories are watched
        if let Some((folders, before)) = &self.files {
            let is_watched = watcher.is_some_and(|watcher| {
                watcher.is_watched(name.as_str())
                    || watcher.watch(name.as_str(), |renewal| folders.watch(renewal))
            });
            let is_same = folders.fingerprint() == Some(*before);
            return Ok(is_same.then(|| Unchanged {
                is_watched: is_watched && is_complete,
                fingerprint: self.clone(),
            }));
        }
        let mut source = source.lock();
        let Some(open) = source.as_ref().filter(|_| !is_old && self.refs.is_some()) else {
            return Ok(None);
        };
        let is_watched = watch(watcher, name, open);
        let now = Self::of(open)?;
        if now.refs != self.refs {
            return Ok(None);
        }
        if now.works_closed() {
            *source = None;
        }
        let fingerprint = Arc::new(now.awaits(self.missing.clone()));
        Ok(Some(Unchanged { is_watched: is_watched && is_complete, fingerprint }))
    }
}

/// Watches a source, so that the OS reports every change from now on. Returns false if it cannot.
pub(super) fn watch(watcher: Option<&Watcher>, name: &RepoName, source: &Source) -> bool {
    watcher.is_some_and(|watcher| watcher.watch(name.as_str(), |renewal| source.watch(renewal)))
}
