//! Notices that a repository must be emitted again, either because changes arrived late from a
//! process that no longer owned it, or because the object store has lost one of its large texts.
//!
//! An indexer writes the notice before it applies the changes. Those stream positions are never
//! read again, so losing the notice would leave the index permanently wrong. The notice therefore
//! goes first to the object store, which the indexer needs for publishing anyway. It is then copied
//! to the coordination store for ingest. If that store is unavailable or full, the leader copies
//! the notice later.

use super::{Replicated, ReplicationError, Replicator};
use ax_coordination::Expect;
use ax_model::now_ms;
use ax_proto::cluster::{IngestCheckpoint, Overtaken};
use ax_store::RecordId;

impl Replicator {
    /// Writes a notice. `takeover` is the highest takeover number among the repository's changes.
    /// Returns whether the notice also reached the coordination store.
    pub async fn note_overtaken(
        &self,
        name: &str,
        takeover: u64,
    ) -> Result<bool, ReplicationError> {
        let note = loop {
            let newest = self.newest_version::<Overtaken>(RecordId::of(name)).await?;
            let (previous, pending) = newest.unwrap_or_default();
            let takeover = takeover.max(pending.map_or(0, |pending| pending.takeover));
            let at_ms = now_ms().cast_unsigned();
            // Leave one number free for the previous notice's tombstone.
            let number = at_ms.max(previous + 2);
            let at_ms = i64::try_from(at_ms).unwrap_or(i64::MAX);
            let note = Overtaken { name: name.to_owned(), at_ms, takeover, number };
            if self.write_version(&note).await? {
                break note;
            }
        };
        let copied = self.cluster.put(&note, Expect::Any, None).await;
        if let Err(error) = &copied {
            tracing::debug!(%error, "cannot notify ingest of a stale writer yet; the leader will do so later");
        }
        Ok(copied.is_ok())
    }

    /// Deletes a repository's notice, if the coordination store has one. A newer notice is
    /// preserved.
    pub async fn forget_overtaken(&self, name: &str) -> Result<(), ReplicationError> {
        let Some(current) = self.cluster.get::<Overtaken>(name).await? else {
            return Ok(());
        };
        let number = current.value.number + 1;
        self.store.create_record_version(Overtaken::KIND, RecordId::of(name), number, None).await?;
        self.cluster.delete::<Overtaken>(name, Expect::At(current.revision)).await?;
        Ok(())
    }

    /// Returns a checkpoint for read-only use. Uses the copy in the coordination store, or the
    /// newest version in the object store if there is no copy or `is_away` is set.
    pub async fn find_checkpoint(
        &self,
        name: &str,
        is_away: bool,
    ) -> Result<Option<IngestCheckpoint>, ReplicationError> {
        if !is_away && let Some(current) = self.cluster.get::<IngestCheckpoint>(name).await? {
            return Ok(Some(current.value));
        }
        let newest = self.newest_version::<IngestCheckpoint>(RecordId::of(name)).await?;
        Ok(newest.and_then(|(_, checkpoint)| checkpoint))
    }
}
