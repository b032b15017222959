//! The manifests of a standby region, whose shards follow those of another cluster.
//!
//! A standby has its own chain, because it skips most of the primary's versions. Its manifests list
//! the primary's segments, so the rules about new segments in [`chain`](crate::chain) do not apply.
//! The conditional create still fences a replaced leader.

use crate::{Link, ShardStore, StoreError};
use ax_model::{ContentHash, Epoch, Manifest, ManifestVersion, Offset, OffsetRange, RebuildNumber};
use std::sync::Arc;

/// The writer of a copied manifest.
const FOLLOWER: &str = "standby";
/// The writer of the manifest that ends the copying.
const PROMOTION: &str = "promotion";

impl ShardStore {
    /// Publishes a manifest that serves the same data as the primary's `source`. The segments must
    /// already be in this shard. Fails with [`StoreError::Fenced`] after a promotion.
    pub async fn publish_copy(
        &self,
        previous: Option<&Link>,
        source: &Manifest,
        now_ms: i64,
    ) -> Result<Arc<Link>, StoreError> {
        if let Some(other) = previous.filter(|link| link.manifest.writer != FOLLOWER) {
            return Err(self.fenced_by(other));
        }
        let before = previous.map(|link| &link.manifest);
        let (resumptions, from) = lineage(before, source);
        self.store_link(Manifest {
            generation: self.generation(),
            version: ManifestVersion(before.map_or(0, |before| before.version.0) + 1),
            // The collector deletes an abandoned copy only if the epoch in its name is lower.
            epoch: Epoch(
                before.map_or(source.epoch, |before| before.epoch.max(source.epoch)).0 + 1,
            ),
            writer: FOLLOWER.to_owned(),
            previous: previous.map_or_else(ContentHash::default, |link| link.hash),
            applied: OffsetRange { from, to: source.position() },
            created_at_ms: now_ms,
            rebuilt: RebuildNumber(0),
            resumptions,
            rebuild: None,
            ..source.clone()
        })
        .await
    }

    /// Moves the shard to the start of the empty stream `log_id`. It keeps its segments, as it does
    /// when a stream loses records. A second call with the same stream changes nothing.
    pub async fn adopt_stream(&self, log_id: &str, now_ms: i64) -> Result<Arc<Link>, StoreError> {
        let missing = || StoreError::NotFound { path: self.layout.manifests().to_string() };
        let head = self.head().await?.ok_or_else(missing)?;
        if head.manifest.log_id == log_id {
            return Ok(head);
        }
        self.store_link(Manifest {
            epoch: Epoch(head.manifest.epoch.0 + 1),
            writer: PROMOTION.to_owned(),
            log_id: log_id.to_owned(),
            complete_at_ms: now_ms,
            leader_epoch: None,
            ..head.resume(Offset(0), now_ms)
        })
        .await
    }
}

/// Returns the number of resumptions of a copy of `source`, and the start of its applied range.
/// Readers compare positions only while that number stays the same, so a rebuild or any other
/// jump in the primary counts as a resumption.
fn lineage(before: Option<&Manifest>, source: &Manifest) -> (u64, Offset) {
    let num_jumps = source.resumptions.saturating_add(source.rebuilt.0);
    let Some(before) = before else { return (num_jumps, source.position()) };
    let is_same_stream = before.log_id.is_empty() || before.log_id == source.log_id;
    if is_same_stream && num_jumps <= before.resumptions && before.position() <= source.position() {
        (before.resumptions, before.position())
    } else {
        (num_jumps.max(before.resumptions + 1), source.position())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{RetryPolicy, Store, chain};
    use ax_model::{Generation, ShardId};
    use object_store::memory::InMemory;

    fn source(position: u64, rebuilt: u64) -> Manifest {
        Manifest {
            log_id: "primary".into(),
            applied: OffsetRange::empty_at(Offset(position)),
            rebuilt: RebuildNumber(rebuilt),
            ..chain::first(ShardId(0), Generation(1), Epoch(5), "indexer", 0)
        }
    }

    #[tokio::test]
    async fn copies_keep_the_invariants_through_a_rebuild_and_a_rollback_and_stop_at_a_promotion() {
        let store = Store::over(Arc::new(InMemory::new()), RetryPolicy::without_waits(1));
        let shard = store.shard(Generation(2), ShardId(0));
        let mut head = shard.publish_copy(None, &source(10, 0), 0).await.unwrap();
        for (next, resumptions) in [(source(30, 0), 0), (source(40, 1), 1), (source(20, 1), 2)] {
            let link = shard.publish_copy(Some(&head), &next, 0).await.unwrap();
            ax_invariants::check_order(&head.manifest, &link.manifest).unwrap();
            assert_eq!(link.manifest.position(), next.position());
            assert_eq!(link.manifest.resumptions, resumptions);
            head = link;
        }

        let promoted = shard.adopt_stream("own", 0).await.unwrap();
        ax_invariants::check_order(&head.manifest, &promoted.manifest).unwrap();
        assert_eq!(promoted.manifest.position(), Offset(0));
        assert_eq!(shard.adopt_stream("own", 1).await.unwrap(), promoted);
        for known in [&head, &promoted] {
            assert!(shard.publish_copy(Some(known), &source(50, 1), 0).await.is_err());
        }
        assert_eq!(shard.head().await.unwrap().unwrap(), promoted);
    }
}
