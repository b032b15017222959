//! Detects that the object store has lost a shard's newest manifests, for example because it was restored from a backup.
//!
//! The evidence is a newer version in this process's memory, or in the indexer's hint. The indexer then rebuilds the shard, and
//! reuses version numbers. Until the rebuild is complete, this node keeps its own view and marks it as stale.

use super::{ShardError, ShardView, Shards, Slot};
use ax_cluster::Published;
use ax_model::{ManifestVersion, Offset};
use ax_store::{Link, StoreError};
use parking_lot::Mutex;
use std::sync::Arc;

/// The evidence about one shard.
#[derive(Default)]
pub(super) struct RollbackDetector(Mutex<State>);

#[derive(Default, Clone, Copy)]
struct State {
    hinted_version: ManifestVersion,
    hinted_position: Offset,
    /// The open view belongs to a chain of manifests that the store has lost.
    is_view_orphaned: bool,
}

impl RollbackDetector {
    pub fn note_hint(&self, hint: &Published) {
        let mut state = self.0.lock();
        state.hinted_version = ManifestVersion(hint.version);
        // During a rebuild, the hint has the position of the rebuild.
        state.hinted_position = Offset(if hint.rebuild.is_none() { hint.position } else { 0 });
    }

    /// Records that a view of the store's current chain is open.
    pub fn end(&self) {
        self.0.lock().is_view_orphaned = false;
    }
}

impl Shards {
    /// Returns the shard's newest manifest, and whether it replaces the open view regardless of its version.
    pub(super) async fn checked_head(
        &self,
        slot: &Slot,
    ) -> Result<(Option<Arc<Link>>, bool), ShardError> {
        // A hint is written after its manifest, so the head that is read after the hint cannot be older.
        let before = *slot.rollback.0.lock();
        let view = slot.view.load_full().filter(|view| !view.is_unconfirmed());
        let is_version_reused = view.as_ref().is_some_and(|view| {
            view.version() == before.hinted_version && view.position() < before.hinted_position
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
        let found = head.as_ref().map_or_else(ManifestVersion::default, |link| link.version());
        let shown = match view {
            Some(view) if is_lost && !has_caught_up(head.as_deref(), &view) => view.version(),
            _ if found < before.hinted_version => before.hinted_version,
            _ => return Ok((head, is_lost || is_version_reused)),
        };
        Err(ShardError::Backwards { shard: slot.store.shard(), shown, found })
    }
}

/// Whether a manifest of the new chain has all the changes of a view of the lost chain.
fn has_caught_up(head: Option<&Link>, view: &ShardView) -> bool {
    let Some(old) = view.head().map(|link| &link.manifest) else { return true };
    head.map(|link| &link.manifest).is_some_and(|new| {
        // Positions cannot be compared if the stream was replaced or has lost records.
        let is_other_stream =
            !new.log_id.is_empty() && new.log_id != old.log_id || new.resumptions > old.resumptions;
        let is_rebuilt = new.rebuilt > old.rebuilt;
        new.rebuild.is_none() && (is_rebuilt || is_other_stream || new.position() >= old.position())
    })
}
