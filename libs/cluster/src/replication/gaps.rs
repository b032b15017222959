//! Tracks repositories that were emitted while the coordination store was too full for their
//! checkpoints.
//!
//! Those checkpoints exist only in the object store, where a rollback can destroy them without a
//! trace. Emitting from an older checkpoint would then leave stale files. A full coordination store
//! still accepts deletes, so a gap is recorded by deleting a marker:
//!
//! | `tracked` | `complete` | meaning |
//! |---|---|---|
//! | absent | absent | the repository is new, or the coordination store has lost its data |
//! | present | present | the coordination store has received every checkpoint |
//! | present | absent | there is a gap. Only the process that wrote the last checkpoint may trust it |

use super::{ReplicationError, Replicator};
use crate::Record;
use ax_coordination::Expect;
use ax_model::Code;
use ax_proto::cluster::{CheckpointMark, IngestCheckpoint};
use parking_lot::Mutex;
use std::collections::BTreeMap;

const TRACKED: &str = "tracked";
const COMPLETE: &str = "complete";

/// The repositories with a gap, each with the random id of the last checkpoint that this process wrote for it, if any.
#[derive(Default)]
pub(super) struct Gaps(Mutex<BTreeMap<String, Option<u64>>>);

fn mark(kind: &str, name: &str) -> CheckpointMark {
    CheckpointMark { name: name.to_owned(), kind: kind.to_owned() }
}

fn unless_full(result: Result<(), ReplicationError>) -> Result<(), ReplicationError> {
    result.or_else(|error| if error.code() == Code::CoordinationFull { Ok(()) } else { Err(error) })
}

impl Replicator {
    /// Loads the checkpoint that the next emission starts from. Marks it as `lost` if newer ones
    /// may have existed.
    pub async fn load_checkpoint_to_emit(
        &self,
        name: &str,
    ) -> Result<Option<IngestCheckpoint>, ReplicationError> {
        let mut checkpoint = self.load_checkpoint(name).await?;
        // Read the markers in the reverse of their write order, so that a half-written pair is
        // never mistaken for a gap.
        let is_tracked = self.has_mark(TRACKED, name).await?;
        let is_complete = self.has_mark(COMPLETE, name).await?;
        if is_tracked && !is_complete {
            let own = *self.gaps.0.lock().entry(name.to_owned()).or_default();
            if let Some(checkpoint) = &mut checkpoint {
                checkpoint.lost |= own != Some(checkpoint.write);
            }
        } else {
            self.gaps.0.lock().remove(name);
            if !is_tracked {
                let marked = self.start_tracking(name).await;
                // A new repository must wait until its markers can be written. A repository from an
                // earlier release must keep working without them.
                if checkpoint.is_none() { marked? } else { unless_full(marked)? }
            }
        }
        Ok(checkpoint)
    }

    /// Records that the coordination store was too full for a checkpoint that this process wrote.
    pub(super) async fn open_gap(&self, saved: &IngestCheckpoint) -> Result<(), ReplicationError> {
        self.gaps.0.lock().insert(saved.name.clone(), Some(saved.write));
        self.delete_mark(COMPLETE, &saved.name).await
    }

    /// Records that the coordination store has received a checkpoint that this process wrote. The
    /// checkpoint either covers the gap or is marked as `lost`.
    pub(super) async fn close_gap(&self, saved: &IngestCheckpoint) -> Result<(), ReplicationError> {
        let has_gap = self.gaps.0.lock().get_mut(&saved.name).map(|own| *own = Some(saved.write));
        if has_gap.is_some() {
            unless_full(self.put_mark(COMPLETE, &saved.name).await)?;
        }
        Ok(())
    }

    /// Deletes the markers of a removed repository.
    pub(super) async fn forget_gaps(&self, name: &str) -> Result<(), ReplicationError> {
        self.gaps.0.lock().remove(name);
        self.delete_mark(TRACKED, name).await?;
        self.delete_mark(COMPLETE, name).await
    }

    async fn has_mark(&self, kind: &str, name: &str) -> Result<bool, ReplicationError> {
        Ok(self.cluster.get::<CheckpointMark>(&mark(kind, name).id()).await?.is_some())
    }

    async fn start_tracking(&self, name: &str) -> Result<(), ReplicationError> {
        self.put_mark(COMPLETE, name).await?;
        self.put_mark(TRACKED, name).await
    }

    async fn put_mark(&self, kind: &str, name: &str) -> Result<(), ReplicationError> {
        self.cluster.put(&mark(kind, name), Expect::Any, None).await?;
        Ok(())
    }

    async fn delete_mark(&self, kind: &str, name: &str) -> Result<(), ReplicationError> {
        self.cluster.delete::<CheckpointMark>(&mark(kind, name).id(), Expect::Any).await?;
        Ok(())
    }
}
