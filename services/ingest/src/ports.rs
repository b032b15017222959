//! What ingest needs from the rest of the cluster, as two small traits: [`Records`] for the coordination store, and
//! [`BlobSink`] for the object store.
//!
//! [`crate::cluster`] implements them on a real cluster, [`crate::memory`] in memory, for tests and measurements.

use crate::{HostReport, IngestError};
use async_trait::async_trait;
use ax_model::{RepoName, ShardId, StoredBlob};
use ax_proto::cluster::{IngestCheckpoint, IngestProgress, Overtaken, Registration};
use bytes::Bytes;
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;

/// Stores the texts that are too large for the change stream.
#[async_trait]
pub trait BlobSink: Send + Sync + 'static {
    /// Stores `bytes` under their hash. Once it returns, they stay as long as the change that names them.
    async fn put(&self, bytes: Bytes) -> Result<StoredBlob, IngestError>;

    /// A sink for one emission; `None` when this one can be used.
    fn of_emission(&self) -> Option<Arc<dyn BlobSink>> {
        None
    }

    /// Checks that the texts are still there. The caller does so after the emission's records are acknowledged, and
    /// before it writes the checkpoint. Fails when the texts may have been collected as garbage: then the emission has
    /// to be repeated.
    async fn confirm(&self) -> Result<(), IngestError> {
        Ok(())
    }
}

/// A checkpoint and its revision.
#[derive(Debug, Clone, PartialEq)]
pub struct StoredCheckpoint {
    /// The checkpoint.
    pub value: IngestCheckpoint,
    /// Its revision.
    pub revision: u64,
}

/// A repository with a checkpoint and without a registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Orphan {
    /// Its name.
    pub name: String,
    /// When its removal was emitted completely, in milliseconds since 1970; `None` while it still has to be removed.
    pub removed_at_ms: Option<i64>,
}

impl From<&IngestCheckpoint> for Orphan {
    fn from(checkpoint: &IngestCheckpoint) -> Self {
        let IngestCheckpoint { name, removed_at_ms, pending, lost, .. } = checkpoint;
        let is_done = *removed_at_ms > 0 && pending.is_empty() && !lost;
        Self { name: name.clone(), removed_at_ms: is_done.then_some(*removed_at_ms) }
    }
}

/// A claim on a repository. While a process holds it, no other ingest process works on the repository. It only avoids
/// double work: [`Records::save`] prevents that two processes lose each other's changes.
pub trait Claim: Send + Sync {
    /// True once the claim counts as lost.
    fn is_lost(&self) -> bool;

    /// True if another process has asked to take the repository over.
    fn is_requested(&self) -> bool {
        false
    }
}

/// Whether this process still holds its claim on a repository.
pub type ClaimCheck = Arc<dyn Fn() -> bool + Send + Sync>;

/// The offset up to which each shard is published. A shard that is being rebuilt counts as published up to its end,
/// since its index does not change until then.
pub type PublishedOffsets = BTreeMap<ShardId, u64>;

/// The records that ingest reads and writes in the coordination store.
#[async_trait]
pub trait Records: Send + Sync + 'static {
    /// All registrations by name.
    async fn registrations(&self) -> Result<BTreeMap<String, Registration>, IngestError>;

    /// Returns after registrations may have changed since the last call. Cancel-safe.
    async fn changed(&self);

    /// Merges facts that a code host sent into the registration. Writes nothing when they are no news.
    async fn save_host_facts(&self, name: &str, report: &HostReport) -> Result<(), IngestError>;

    /// Deletes a registration that asks for its removal, and its progress. A registration that was renewed meanwhile
    /// stays.
    async fn forget(&self, name: &RepoName) -> Result<(), IngestError>;

    /// Claims a repository for this process; `None` when another one holds it.
    async fn claim(&self, name: &RepoName) -> Result<Option<Box<dyn Claim>>, IngestError>;

    /// The checkpoint of a repository.
    async fn load(&self, name: &RepoName) -> Result<Option<StoredCheckpoint>, IngestError>;

    /// All repositories with a checkpoint and without a registration, except those whose registration was lost and is
    /// being restored.
    async fn orphans(&self) -> Result<Vec<Orphan>, IngestError>;

    /// All repositories with a checkpoint, and whether each was ever emitted completely. Includes checkpoints that only
    /// the object store has.
    async fn emitted(&self) -> Result<BTreeMap<String, bool>, IngestError>;

    /// Writes a checkpoint over the one of revision `expected` (`None`: there is none), and returns its revision.
    /// [`IngestError::Superseded`] when there is another one.
    async fn save(
        &self,
        checkpoint: IngestCheckpoint,
        expected: Option<u64>,
    ) -> Result<u64, IngestError>;

    /// Deletes a checkpoint and its progress, if the revision is as expected.
    async fn drop_checkpoint(&self, name: &RepoName, expected: u64) -> Result<(), IngestError>;

    /// Follows how far the indexers have published each shard. `None` when that is unknown: then imports go as fast as
    /// the stream takes them.
    fn published_offsets(&self) -> Option<watch::Receiver<PublishedOffsets>> {
        None
    }

    /// Like [`Self::load`], but `lost` is set only if the checkpoint was saved with it.
    async fn load_as_saved(
        &self,
        name: &RepoName,
    ) -> Result<Option<StoredCheckpoint>, IngestError> {
        self.load(name).await
    }

    /// The filters that the checkpoints of all repositories show.
    async fn used_filters(&self) -> Result<crate::UsedFilters, IngestError> {
        Ok(Default::default())
    }

    /// Asks the process that holds a repository to check it now. `cause` is a `traceparent`.
    async fn forward_check(&self, _name: &str, _cause: Option<String>) -> Result<(), IngestError> {
        Ok(())
    }

    /// Name of this process among all that work on the same repositories.
    fn holder(&self) -> &str {
        "alone"
    }

    /// Notes of repositories whose newest changes in the stream are from a process that had lost them.
    async fn overtaken(&self) -> Result<Vec<Overtaken>, IngestError> {
        Ok(Vec::new())
    }

    /// Deletes such a note, since the repository is emitted again.
    async fn forget_overtaken(&self, _name: &RepoName) -> Result<(), IngestError> {
        Ok(())
    }

    /// Publishes the progress of an import.
    async fn show(&self, progress: IngestProgress) -> Result<(), IngestError>;

    /// The progress of a repository that the store shows now. `None` also while the store has not answered yet.
    fn shown(&self, name: &str) -> Option<IngestProgress>;
}
