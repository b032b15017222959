//! Ingest's interfaces to the rest of the cluster: [`Records`] for the coordination store, and
//! [`BlobSink`] for the object store.
//!
//! [`crate::cluster`] implements them for a real cluster, and the `memory` module implements them
//! for tests and benchmarks (feature `test-support`).

use crate::{HostReport, IngestError};
use async_trait::async_trait;
use ax_model::{RepoName, ShardId, StoredBlob};
use ax_proto::cluster::{IngestCheckpoint, IngestProgress, Overtaken, Registration};
use bytes::Bytes;
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;

/// Stores texts that are too large for the change stream.
#[async_trait]
pub trait BlobSink: Send + Sync + 'static {
    /// Stores `bytes` under their hash. They are then retained as long as the change that refers to
    /// them.
    async fn put(&self, bytes: Bytes) -> Result<StoredBlob, IngestError>;

    /// Returns a dedicated sink for one emission, or `None` if this sink can be used.
    fn for_emission(&self) -> Option<Arc<dyn BlobSink>> {
        None
    }

    /// Checks that the stored texts still exist. Call this after the emission's records are
    /// acknowledged and before writing the checkpoint. Fails if the texts may have been
    /// garbage-collected, in which case the emission must be repeated.
    async fn confirm(&self) -> Result<(), IngestError> {
        Ok(())
    }
}

/// A checkpoint and its revision.
#[derive(Debug, Clone, PartialEq)]
pub struct StoredCheckpoint {
    /// The checkpoint.
    pub value: IngestCheckpoint,
    /// Revision, for compare-and-set.
    pub revision: u64,
}

/// A repository that has a checkpoint but no registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Orphan {
    /// Repository name.
    pub name: String,
    /// When the removal was fully emitted, in milliseconds since 1970. `None` if it is still
    /// pending.
    pub removed_at_ms: Option<i64>,
}

impl From<&IngestCheckpoint> for Orphan {
    fn from(checkpoint: &IngestCheckpoint) -> Self {
        let IngestCheckpoint { name, removed_at_ms, pending, lost, .. } = checkpoint;
        let is_done = *removed_at_ms > 0 && pending.is_empty() && !lost;
        Self { name: name.clone(), removed_at_ms: is_done.then_some(*removed_at_ms) }
    }
}

/// A claim on a repository, which stops other ingest processes from working on it. Claims only
/// avoid duplicate work. [`Records::save`] prevents processes from losing each other's changes.
pub trait Claim: Send + Sync {
    /// Checks whether the claim has been lost.
    fn is_lost(&self) -> bool;

    /// Checks whether another process has requested the repository.
    fn is_requested(&self) -> bool {
        false
    }
}

/// Callback that checks whether this process still holds its claim on a repository.
pub type ClaimCheck = Arc<dyn Fn() -> bool + Send + Sync>;

/// The published offset of each shard. A shard that is being rebuilt is treated as fully published,
/// because its index does not change until the rebuild finishes.
pub type PublishedOffsets = BTreeMap<ShardId, u64>;

/// The records that ingest reads and writes in the coordination store.
#[async_trait]
pub trait Records: Send + Sync + 'static {
    /// Returns all registrations, by name.
    async fn registrations(&self) -> Result<Arc<BTreeMap<String, Registration>>, IngestError>;

    /// Waits until the registrations may have changed since the last call. Cancel-safe.
    async fn changed(&self);

    /// Merges metadata from a code host into the registration. Writes nothing if it is unchanged.
    async fn save_host_facts(&self, name: &str, report: &HostReport) -> Result<(), IngestError>;

    /// Deletes a registration that is marked for removal, along with its progress. Does nothing if
    /// the repository has since been registered again.
    async fn forget(&self, name: &RepoName) -> Result<(), IngestError>;

    /// Claims a repository for this process. Returns `None` if another process holds it.
    async fn claim(&self, name: &RepoName) -> Result<Option<Box<dyn Claim>>, IngestError>;

    /// Loads the checkpoint of a repository.
    async fn load(&self, name: &RepoName) -> Result<Option<StoredCheckpoint>, IngestError>;

    /// Returns all repositories that have a checkpoint but no registration, except those whose
    /// registration was lost and is being restored.
    async fn orphans(&self) -> Result<Vec<Orphan>, IngestError>;

    /// Returns all repositories that have a checkpoint, and whether each was ever fully emitted.
    /// Includes checkpoints that exist only in the object store.
    async fn emitted(&self) -> Result<BTreeMap<String, bool>, IngestError>;

    /// Writes a checkpoint if the current revision is `expected` (`None` for no checkpoint), and
    /// returns the new revision. Fails with [`IngestError::Superseded`] otherwise.
    async fn save(
        &self,
        checkpoint: IngestCheckpoint,
        expected: Option<u64>,
    ) -> Result<u64, IngestError>;

    /// Deletes a checkpoint and its progress, if the revision matches `expected`.
    async fn drop_checkpoint(&self, name: &RepoName, expected: u64) -> Result<(), IngestError>;

    /// Subscribes to the published offset of each shard. Returns `None` if the offsets are unknown,
    /// in which case imports run as fast as the stream accepts them.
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

    /// Returns the filter usage recorded in the checkpoints of all repositories.
    async fn used_filters(&self) -> Result<ax_content::UsedFilters, IngestError> {
        Ok(Default::default())
    }

    /// Asks the process that holds a repository to check it now. `cause` is a `traceparent`.
    async fn forward_check(&self, _name: &str, _cause: Option<String>) -> Result<(), IngestError> {
        Ok(())
    }

    /// Returns the copies of the mirrors, or `None` if this process does not replicate them.
    fn replicas(&self) -> Option<&crate::replicas::Replicas> {
        None
    }

    /// Returns the name that distinguishes this process from other ingest processes.
    fn holder(&self) -> &str {
        "alone"
    }

    /// Returns the repositories whose newest changes in the stream came from a process that had
    /// lost its claim.
    async fn overtaken(&self) -> Result<Vec<Overtaken>, IngestError> {
        Ok(Vec::new())
    }

    /// Deletes a repository's `Overtaken` record once it has been marked for re-emission.
    async fn forget_overtaken(&self, _name: &RepoName) -> Result<(), IngestError> {
        Ok(())
    }

    /// Fails if a member of the cluster is too old to read indexed commits.
    async fn require_history(&self) -> Result<(), ax_model::CodedError> {
        Ok(())
    }

    /// Returns the monitors that are not paused.
    async fn monitors(&self) -> Result<crate::monitors::ActiveMonitors, IngestError> {
        Ok(Default::default())
    }

    /// Stores the events of those monitors durably, for delivery.
    async fn submit_events(
        &self,
        _events: &[ax_proto::monitors::Event],
    ) -> Result<(), IngestError> {
        Ok(())
    }

    /// Publishes the progress of an import.
    async fn show(&self, progress: IngestProgress) -> Result<(), IngestError>;

    /// Returns a repository's stored progress, or `None` if there is none or it has not loaded yet.
    fn shown(&self, name: &str) -> Option<IngestProgress>;
}
