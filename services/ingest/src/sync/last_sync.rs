//! The last state in which the stream had everything, and cheap checks that nothing has changed since.
//!
//! | what the fingerprint has | the check reads | when the state is older than `trust_for` |
//! |---|---|---|
//! | its files | those, with the source closed | also the checkpoint |
//! | its refs | the refs, in the open source | everything |
//! | neither: a remote, a plain directory | everything | everything |

use super::deps::Deps;
use crate::{
    IngestError,
    plan::RepositoryState,
    source::{GitFolders, MissingSubmodule, Refs, Source},
    watcher::Watcher,
};
use ax_model::RepoName;
use parking_lot::Mutex;
use std::{sync::Arc, time::Instant};

/// A state of the repository that the stream has completely.
pub(super) struct LastSync {
    pub(super) state: RepositoryState,
    /// Version token of the last change.
    pub(super) version: String,
    /// Revision of the checkpoint with this state; `None` after an emission, until the checkpoint was read again.
    pub(super) revision: Option<u64>,
    pub(super) fingerprint: Arc<Fingerprint>,
    /// When it was last confirmed.
    pub(super) at: Instant,
}

/// Shows that a source is unchanged, without reading everything.
#[derive(Default)]
pub(super) struct Fingerprint {
    refs: Option<Refs>,
    /// The folders in which its branches are written, and a hash of them.
    files: Option<(GitFolders, u64)>,
    /// Folders in which a missing submodule may appear.
    missing: Vec<MissingSubmodule>,
}

/// Result of a check that found no change.
pub(super) struct Unchanged {
    /// The system reports every change from now on.
    pub(super) is_watched: bool,
    pub(super) fingerprint: Arc<Fingerprint>,
}

impl LastSync {
    /// Whether the checkpoint is still the one that was read, and is about the current stream.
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
    /// The fingerprint of a source now. It has to be taken before the content that it stands for is read. Blocking.
    pub(super) fn of(source: &Source) -> Result<Self, IngestError> {
        let hashed = source.folders().and_then(|folders| Some((folders, folders.fingerprint()?)));
        let refs = source.refs()?;
        // The target of an alias may be written in another place.
        let is_all = refs.as_ref().is_some_and(|refs| !refs.has_aliases);
        let files = hashed.filter(|_| is_all).map(|(folders, hash)| (folders.clone(), hash));
        Ok(Self { refs, files, missing: Vec::new() })
    }

    /// The same for a source that also changes when a missing submodule appears in one of these folders.
    pub(super) fn awaits(self, missing: Vec<MissingSubmodule>) -> Self {
        Self { missing, ..self }
    }

    /// Whether the next check works with the source closed. Thousands of open sources take much memory.
    pub(super) fn works_closed(&self) -> bool {
        self.files.is_some()
    }

    /// Checks that the source is unchanged. `None` when it has changed, or when only reading everything can tell. When
    /// the last state `is_old`, refs do not suffice, since objects may be gone. Blocking.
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
        let is_complete = self.missing.is_empty(); // only the folders of branches are watched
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

/// Watches a source, so that the system reports every change from now on; false when it cannot.
pub(super) fn watch(watcher: Option<&Watcher>, name: &RepoName, source: &Source) -> bool {
    watcher.is_some_and(|watcher| watcher.watch(name.as_str(), |renewal| source.watch(renewal)))
}
