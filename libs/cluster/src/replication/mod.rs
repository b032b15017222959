//! Records that are backed up in the object store: registrations, ingest checkpoints, the cluster's
//! shape and rebuild requests. If the coordination store loses its data, they are restored
//! automatically.
//!
//! Each record has a version number that increases with every change. The higher number wins,
//! whichever store it is in. **A missing record does not imply a deletion**: a deletion first
//! writes a tombstone version to the object store. Given these two rules, the numbers alone
//! determine what to do with a record ([`decide`]):
//!
//! | coordination | object store | action | typical cause |
//! |---|---|---|---|
//! | n | missing, or below n | back up | a registration; the first start of a release with replication; a lost bucket |
//! | missing, or below n | n | restore | data loss; an old backup; ingest killed between its two writes |
//! | n | n | none | |
//! | n or below | deleted at n | delete | a removal interrupted between its two writes; a backup that predates it |
//! | above n | deleted at n | back up | the same name was registered again |
//! | missing | deleted | none | a removal |
//! | unnumbered | | assign a number | a write by a release that predates version numbers |
//!
//! If the coordination store has lost its data since the last reconciliation, an unnumbered
//! registration is treated as number zero, because it comes from a backup that predates version
//! numbers. An unnumbered checkpoint is merged with the copy in the object store: either may be
//! newer, so ingest diffs against both.
//!
//! The writers of each record type are:
//!
//! - **Checkpoints** determine which changes are emitted, so an outdated one would leave stale
//!   files. Ingest writes each checkpoint to the object store first, with the next number, which
//!   only one writer can claim. Reads use the copy in the coordination store, and fall back to the
//!   object store.
//! - **Registrations** are written by ingest and by query nodes, which have read-only access to the
//!   object store. Their number is a timestamp. The leading coordinator backs them up within a
//!   second. Until then, they exist only in the coordination store. That store also records
//!   deletions, so that rolling back the bucket does not undo a removal.
//! - **Connections** are written like registrations. Ingest backs them up and restores them. A
//!   removed connection keeps its record.
//! - **Grants, keys, people and repository sets** are written like registrations. Every coordinator
//!   backs them up and restores them.
//! - **The generations** are written by the leader, to the object store first.
//! - **Stale-writer notices** (`Overtaken`) are written by indexers, to the object store first.
//!
//! Registrations and checkpoints can be restored in any order, because ingest treats a missing
//! record as removed only if the object store confirms it. The leader can be killed at any point:
//! the next leader compares the stores again and finishes the work.

mod automatic;
mod checkpoints;
mod gaps;
mod generations;
mod reconcile;
mod registrations;
mod stale_writer;

pub use reconcile::Differences;
pub use registrations::Found;

use crate::{Cluster, ClusterError, Record, Shape, Stored};
use ax_model::{Code, CodedError};
use ax_store::{RecordId, RecordVersion, Store, StoreError};
use parking_lot::Mutex;
use std::{collections::BTreeSet, future::Future, sync::Arc};

/// Reads and writes records that are held in both the coordination store and the object store.
/// Cheap to clone.
#[derive(Clone)]
pub struct Replicator {
    cluster: Cluster,
    store: Store,
    /// Repositories whose newest checkpoint is known to be in the coordination store.
    copied: Arc<Mutex<BTreeSet<String>>>,
    gaps: Arc<gaps::Gaps>,
}

/// A record that is backed up in the object store.
pub trait Replicated: Record {
    /// The directory in the object store.
    const KIND: &'static str;

    /// Returns the version number. Higher is newer. Zero if the writer predates version numbers.
    fn number(&self) -> u64;

    /// Returns the record's name in the object store.
    fn object_id(&self) -> RecordId {
        RecordId::of(&self.id())
    }

    /// Assigns a version number to an unnumbered record in the coordination store.
    fn assign_number(
        _replicator: &Replicator,
        _current: &Stored<Self>,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send {
        async { Ok(()) }
    }

    /// Checks whether this copy from the object store predates a deletion that the object store has
    /// lost.
    fn is_deleted(
        &self,
        _replicator: &Replicator,
    ) -> impl Future<Output = Result<bool, ReplicationError>> + Send {
        async { Ok(false) }
    }
}

/// Returns the next version number: the current time, or the previous number plus one if that is
/// higher.
pub fn next_number<R: Replicated>(previous: Option<&R>) -> u64 {
    ax_model::now_ms().cast_unsigned().max(previous.map_or(0, R::number) + 1)
}

/// An error from reading or writing a record in either store.
#[derive(Debug, thiserror::Error)]
pub enum ReplicationError {
    /// The coordination store failed.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// The object store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// This release cannot decode a record in the object store.
    #[error("cannot decode {kind} {id} from the object store: {reason}")]
    Malformed {
        /// The directory in the object store.
        kind: &'static str,
        /// The hash of the record's name.
        id: String,
        /// The decoding error.
        reason: String,
    },
}

impl ReplicationError {
    /// Checks whether the call may succeed if retried.
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Cluster(error) => error.is_retryable(),
            Self::Store(error) => error.is_retryable(),
            Self::Malformed { .. } => false,
        }
    }

    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::Cluster(error) => error.code(),
            Self::Store(error) => error.code(),
            Self::Malformed { .. } => Code::ManifestCorrupt,
        }
    }
}

impl From<ReplicationError> for CodedError {
    fn from(error: ReplicationError) -> Self {
        Self::new(error.code(), error.to_string())
    }
}

/// The action that reconciles a record between the two stores.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// The record is already in sync.
    None,
    /// Copy the record to the object store.
    BackUp,
    /// Copy the record to the coordination store.
    Restore,
    /// Delete the record from the coordination store.
    Delete,
    /// Assign a number, because the record's writer predates version numbers.
    AssignNumber,
}

/// Chooses an action from a record's number in the coordination store and its newest version in the
/// object store. An unnumbered record is treated as newer, unless `is_older` is set.
pub fn decide(current: Option<u64>, backup: Option<RecordVersion>, is_older: bool) -> Action {
    match (current, backup) {
        (None, None) => Action::None,
        (Some(0), backup) if backup.is_none() || !is_older => Action::AssignNumber,
        (Some(_), None) => Action::BackUp,
        (None, Some(backup)) if backup.is_gone => Action::None,
        (None, Some(_)) => Action::Restore,
        (Some(current), Some(backup)) if current > backup.number => Action::BackUp,
        (Some(_), Some(backup)) if backup.is_gone => Action::Delete,
        (Some(current), Some(backup)) if current == backup.number => Action::None,
        (Some(_), Some(_)) => Action::Restore,
    }
}

impl Replicator {
    /// Creates a replicator between a cluster's coordination store and its object store.
    pub fn new(cluster: Cluster, store: Store) -> Self {
        Self { cluster, store, copied: Arc::default(), gaps: Arc::default() }
    }

    /// Returns the view of the coordination store.
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Restores the cluster's shape if the coordination store has none. Otherwise, the next process
    /// to start would initialise a new cluster.
    pub async fn restore_shape(&self) -> Result<(), ReplicationError> {
        if self.cluster.shape().await?.is_some() {
            return Ok(());
        }
        if let Some(shape) = self.shape_backup().await? {
            self.cluster.put(&shape, ax_coordination::Expect::Absent, None).await?;
        }
        Ok(())
    }

    /// Reads the cluster's shape from the object store. Returns `None` if it was never backed up.
    pub async fn shape_backup(&self) -> Result<Option<Shape>, ReplicationError> {
        let newest = self.newest_version::<Shape>(Shape::default().object_id()).await?;
        Ok(newest.and_then(|(_, shape)| shape))
    }

    /// Reads the newest version and its number from the object store. The record is `None` if it
    /// was deleted.
    async fn newest_version<R: Replicated>(
        &self,
        id: RecordId,
    ) -> Result<Option<(u64, Option<R>)>, ReplicationError> {
        newest_in(&self.store, &self.kind::<R>(), id).await
    }

    async fn write_version<R: Replicated>(&self, record: &R) -> Result<bool, ReplicationError> {
        write_to(&self.store, &self.kind::<R>(), record).await
    }

    /// Returns the directory for this record type, which may be specific to the generation.
    fn kind<R: Replicated>(&self) -> String {
        self.cluster
            .scope::<R>()
            .map_or_else(|| R::KIND.to_owned(), |generation| format!("{}-g{generation}", R::KIND))
    }
}

/// Reads all records of a type from an object store, each at its newest version up to `max_number`.
pub async fn read_all<R: Replicated>(
    store: &Store,
    max_number: u64,
) -> Result<Vec<R>, ReplicationError> {
    let values = store.records_up_to(R::KIND, max_number).await?;
    values.into_iter().map(|value| decode(value, "record")).collect()
}

/// Writes the record to the directory `kind` under its version number. Returns false if another
/// writer has claimed that number.
pub async fn write_to<R: Replicated>(
    store: &Store,
    kind: &str,
    record: &R,
) -> Result<bool, ReplicationError> {
    let (id, bytes) = (record.object_id(), record.encode_to_vec());
    Ok(store.create_record_version(kind, id, record.number(), Some(&bytes)).await?)
}

async fn newest_in<R: Replicated>(
    store: &Store,
    kind: &str,
    id: RecordId,
) -> Result<Option<(u64, Option<R>)>, ReplicationError> {
    let Some(newest) = store.newest_record(kind, id).await? else { return Ok(None) };
    Ok(Some((newest.number, newest.value.map(|value| decode(value, id)).transpose()?)))
}

fn decode<R: Replicated>(value: bytes::Bytes, id: impl ToString) -> Result<R, ReplicationError> {
    R::decode(value).map_err(|error| ReplicationError::Malformed {
        kind: R::KIND,
        id: id.to_string(),
        reason: error.to_string(),
    })
}

#[cfg(test)]
mod tests;
