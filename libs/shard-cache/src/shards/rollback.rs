//! Detects that the object store has lost a shard's newest manifests, for example because it was
//! restored from a backup.
//!
//! The evidence is a later manifest in this process's memory, on the local disk, or in the
//! indexer's publish notification. The indexer then rebuilds the shard, and may reuse version
//! numbers. Until the rebuild is complete, this node keeps its own view and marks it as stale.

use super::{ShardError, Shards, Slot};
use ax_cluster::Published;
use ax_model::{Manifest, ManifestVersion};
use ax_store::{Link, StoreError};
use parking_lot::Mutex;
use std::sync::Arc;

/// The rollback detection state of one shard.
#[derive(Default)]
pub(super) struct RollbackDetector(Mutex<State>);

#[derive(Default, Clone, Copy)]
struct State {
    hinted_version: ManifestVersion,
    hinted: Progress,
    /// Whether the indexer reports that `hinted_version` includes the whole stream.
    is_hint_current: bool,
    /// Whether the open view belongs to a manifest chain that the store has lost.
    is_view_orphaned: bool,
}

/// A manifest's progress through the change stream.
#[derive(Default, Clone, Copy)]
struct Progress {
    rebuilt: u64,
    resumptions: u64,
    position: u64,
}

impl Progress {
    fn of(manifest: &Manifest) -> Self {
        let (rebuilt, resumptions) = (manifest.rebuilt.0, manifest.resumptions);
        Self { rebuilt, resumptions, position: manifest.position().0 }
    }

    /// Checks for an unexplained regression. A position may decrease only after a rebuild, or after
    /// the stream has lost records.
    fn is_behind(self, earlier: Self) -> bool {
        self.position < earlier.position
            && self.rebuilt <= earlier.rebuilt
            && self.resumptions <= earlier.resumptions
    }
}

impl RollbackDetector {
    pub fn note_hint(&self, hint: &Published) {
        let Published { rebuilt, resumptions, position, .. } = *hint;
        let mut state = self.0.lock();
        state.hinted_version = ManifestVersion(hint.version);
        state.hinted = Progress { rebuilt, resumptions, position };
        state.is_hint_current = hint.caught_up && hint.failure.is_empty() && hint.rebuild.is_none();
    }

    pub fn hinted_version(&self) -> ManifestVersion {
        self.0.lock().hinted_version
    }

    /// Checks whether a healthy indexer has announced exactly this manifest.
    pub fn agrees_with(&self, manifest: &Manifest) -> bool {
        let state = self.0.lock();
        state.is_hint_current
            && !state.is_view_orphaned
            && (state.hinted_version, state.hinted.position)
                == (manifest.version, manifest.position().0)
    }

    /// Records that a view of the store's current chain is open.
    pub fn end(&self) {
        self.0.lock().is_view_orphaned = false;
    }
}

impl State {
    /// Checks whether the store's newest manifest lacks changes that this node has already served.
    fn is_rolled_back(&self, head: Option<&Manifest>, served: &Manifest) -> bool {
        let Some(head) = head else { return served.position().0 > 0 };
        let is_other_stream = !head.log_id.is_empty() && head.log_id != served.log_id;
        // If the stream was restored together with the store, the old position may never be reached again.
        let has_whole_stream = self.is_hint_current
            && self.hinted_version == head.version
            && head.created_at_ms > served.created_at_ms;
        Progress::of(head).is_behind(Progress::of(served)) && !is_other_stream && !has_whole_stream
    }
}

impl Shards {
    /// Returns the shard's newest manifest, and whether it replaces the open view regardless of its version.
    pub(super) async fn checked_head(
        &self,
        slot: &Slot,
    ) -> Result<(Option<Arc<Link>>, bool), ShardError> {
        let view = slot.view.load_full();
        let saved = match &view {
            Some(_) => None,
            None => self.manifests.load(slot.store.generation(), slot.store.shard()).await,
        };
        let served = view.as_ref().map_or(saved.as_deref(), |view| view.head());
        // A notification is written after its manifest, so a head that is read afterwards cannot be
        // older.
        let before = *slot.rollback.0.lock();
        let is_version_reused = served.is_some_and(|served| {
            served.version() == before.hinted_version
                && served.manifest.position().0 != before.hinted.position
        });
        if is_version_reused {
            slot.store.forget_head();
        }
        let (head, is_lost) = match self.head(slot).await {
            Err(ShardError::Store(StoreError::ManifestCorrupt { .. }))
                if slot.store.accept_rollback().await? =>
            {
                slot.rollback.0.lock().is_view_orphaned = true;
                (self.head(slot).await?, true)
            }
            head => (head?, before.is_view_orphaned),
        };
        let manifest = head.as_ref().map(|link| &link.manifest);
        let found = manifest.map_or_else(ManifestVersion::default, |manifest| manifest.version);
        let is_behind_hint = found < before.hinted_version
            || manifest.is_some_and(|manifest| Progress::of(manifest).is_behind(before.hinted));
        let shown = match served {
            Some(served) if before.is_rolled_back(manifest, &served.manifest) => served.version(),
            _ if is_behind_hint => before.hinted_version,
            _ => return Ok((head, is_lost || is_version_reused)),
        };
        Err(ShardError::Backwards { shard: slot.store.shard(), shown, found })
    }
}
