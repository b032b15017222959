//! Refreshes a shard that has not changed, without listing its manifests.

use super::{ShardView, Shards, Slot};
use ax_model::{ManifestVersion, ShardId};
use std::sync::Arc;

impl Shards {
    /// Returns the version in the shard's publish notification, if there is one.
    pub fn announced_version(&self, shard: ShardId) -> Option<ManifestVersion> {
        Some(self.slot(shard).ok()?.rollback.hinted_version()).filter(|version| version.0 > 0)
    }

    /// Confirms the open view if the publish notification agrees with it, and with `checks_store`,
    /// the store too. Returns `None` if the shard needs a full refresh.
    pub(super) async fn confirm_idle(
        &self,
        shard: ShardId,
        checks_store: bool,
    ) -> Option<Arc<ShardView>> {
        let slot = self.slot(shard).ok()?;
        let failure = slot.refreshing.lock().await;
        let (view, head) = (slot.view.load_full()?, slot.store.known_head()?);
        let is_idle = failure.is_none()
            && view.is_at_least(Some(&head))
            && slot.rollback.agrees_with(&head.manifest);
        if !is_idle || checks_store && !slot.store.is_still_head(&head).await.ok()? {
            return None;
        }
        slot.freshness.confirm();
        self.maintain(slot, &view).await;
        Some(view)
    }

    /// Reports unreadable segments of a current view, and trims the cache.
    pub(super) async fn maintain(&self, slot: &Slot, view: &ShardView) {
        let fault = view.segments().iter().find_map(|open| open.partial()?.lasting_fault());
        slot.freshness.update_load_fault(fault, true);
        if let Some(head) = view.head() {
            self.cache.remove_replaced(&slot.store, &head.manifest.segments).await;
        }
        self.cache.rebalance().await;
    }
}
