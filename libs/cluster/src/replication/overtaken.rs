//! Notes that a repository has to be emitted again, because changes of a process that had lost it came late, or because
//! the object store has lost one of its large texts.
//!
//! An indexer writes such a note before it applies the changes. Nobody reads their positions again, so that a lost note
//! would leave the index wrong for good. Therefore the note goes to the object store first, which the indexer needs for
//! publishing anyway, and coordination gets a copy for ingest. While coordination is unavailable or full, the leader
//! copies the note later.

use super::{Replicated, ReplicationError, Replicator};
use ax_coordination::Expect;
use ax_model::now_ms;
use ax_proto::cluster::{IngestCheckpoint, Overtaken};
use ax_store::RecordId;

impl Replicated for Overtaken {
    const KIND: &'static str = "overtaken";
    fn number(&self) -> u64 {
        self.number
    }
}

impl Replicator {
    /// Writes a note. `takeover` is the greatest takeover number that the repository's changes had. Returns whether
    /// coordination has the note already.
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
            // One number stays free, for the deletion of the previous note.
            let number = at_ms.max(previous + 2);
            let at_ms = i64::try_from(at_ms).unwrap_or(i64::MAX);
            let note = Overtaken { name: name.to_owned(), at_ms, takeover, number };
            if self.write_version(&note).await? {
                break note;
            }
        };
        let copied = self.cluster.put(&note, Expect::Any, None).await;
        if let Err(error) = &copied {
            tracing::debug!(%error, "ingest hears later that a repository was overtaken");
        }
        Ok(copied.is_ok())
    }

    /// Deletes the note of a repository, if coordination has one. A later note stays.
    pub async fn forget_overtaken(&self, name: &str) -> Result<(), ReplicationError> {
        let Some(current) = self.cluster.get::<Overtaken>(name).await? else { return Ok(()) };
        let number = current.value.number + 1;
        self.store.create_record_version(Overtaken::KIND, RecordId::of(name), number, None).await?;
        self.cluster.delete::<Overtaken>(name, Expect::At(current.revision)).await?;
        Ok(())
    }

    /// A checkpoint for reading only: the copy in coordination, or the newest version in the object store when
    /// coordination has none or `is_away`.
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
