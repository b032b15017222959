//! Records that the object store has a copy of: registrations, checkpoints of ingest, the cluster's shape and
//! requests for rebuilds. A coordination store that lost its data is filled from there without anybody's help.
//!
//! Every such record has a number that grows with each change. The greater number is the later state, in whichever
//! place it is. **A missing record has no meaning**: a deletion leaves a version in the object store that records it,
//! and is written there first. From these two rules, the numbers alone decide what to do with a record ([`decide`]):
//!
//! | coordination | object store | action | happens after |
//! |---|---|---|---|
//! | n | nothing, or less | back up | a registration; the first start of a release that replicates; a lost bucket |
//! | nothing, or less than n | n | restore | lost data; an old backup; ingest killed between its two writes |
//! | n | n | none | |
//! | n, or less | deleted at n | delete | a removal killed between its two writes; a backup from before it |
//! | more than n | deleted at n | back up | another registration of the same name |
//! | nothing | deleted | none | a removal |
//! | without a number | | assign a number | a write by a release that knows no numbers |
//!
//! A registration without a number counts as zero when coordination lost its data since the last comparison: it then
//! comes from a backup that is older than such numbers. A checkpoint without a number is joined with the copy in the
//! object store: either may be the later, and ingest compares with both.
//!
//! Who writes what:
//!
//! - **Checkpoints** decide which changes are emitted, so that an old one would leave files stale. Ingest writes each to
//!   the object store first, with one more than the number it knows, and only one writer can have that number.
//!   Coordination has the copy that is read. Where it has none, the object store is read.
//! - **Registrations** are written by query nodes, which may only read the object store, and by ingest. Their number is
//!   the time. The coordinator's leader copies them to the object store within a second; until then only coordination
//!   has them. Coordination also records their deletions, so that a bucket that is rolled back does not undo a removal.
//! - **Connections** are written as registrations are. Ingest copies and restores them; a removed one keeps its record.
//! - **Grants, keys and people** are written as registrations are. Every coordinator copies and restores them.
//! - **The generations** are written by the leader, to the object store first.
//! - **Notes of overtaken changes** are written by indexers, to the object store first.
//!
//! Registrations and checkpoints may be restored in any order: ingest takes neither's absence for a removal before the
//! object store confirms it. The leader may be killed at any moment: the next one compares again, and does the rest.

mod checkpoints;
mod gaps;
mod generations;
mod overtaken;
mod reconcile;
mod registrations;

pub use reconcile::Differences;
pub use registrations::Found;

use crate::{Cluster, ClusterError, RebuildRequest, Record, Registration, Shape, Stored};
use ax_model::{Code, Fault};
use ax_proto::cluster::IngestCheckpoint;
use ax_store::{RecordId, RecordVersion, Store, StoreError};
use parking_lot::Mutex;
use std::{collections::BTreeSet, future::Future, sync::Arc};

/// Reads and writes records that are both in coordination and in the object store. Cheap to clone.
#[derive(Clone)]
pub struct Replicator {
    cluster: Cluster,
    store: Store,
    /// Repositories whose newest checkpoint is known to be in coordination.
    copied: Arc<Mutex<BTreeSet<String>>>,
    gaps: Arc<gaps::Gaps>,
}

/// A record that the object store has a copy of.
pub trait Replicated: Record {
    /// The folder in the object store.
    const KIND: &'static str;

    /// The greater number is the later state. Zero when a release without numbers wrote it.
    fn number(&self) -> u64;

    /// The record's name in the object store.
    fn object_id(&self) -> RecordId {
        RecordId::of(&self.id())
    }

    /// Assigns a number to a record in coordination that has none.
    fn assign_number(
        _replicator: &Replicator,
        _current: &Stored<Self>,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send {
        async { Ok(()) }
    }

    /// Whether this copy from the object store is older than a deletion that the object store has lost.
    fn is_deleted(
        &self,
        _replicator: &Replicator,
    ) -> impl Future<Output = Result<bool, ReplicationError>> + Send {
        async { Ok(false) }
    }
}

/// The number of the state that follows a record: the time, or more if a clock is behind.
pub fn next_number<R: Replicated>(previous: Option<&R>) -> u64 {
    ax_model::now_ms().cast_unsigned().max(previous.map_or(0, R::number) + 1)
}

impl Replicated for Registration {
    const KIND: &'static str = "registrations";
    fn number(&self) -> u64 {
        self.number
    }
    async fn assign_number(
        replicator: &Replicator,
        current: &Stored<Self>,
    ) -> Result<(), ReplicationError> {
        replicator.number_registration(current).await
    }
    async fn is_deleted(&self, replicator: &Replicator) -> Result<bool, ReplicationError> {
        replicator.repeat_lost_deletion(self).await
    }
}

impl Replicated for IngestCheckpoint {
    const KIND: &'static str = "checkpoints";
    fn number(&self) -> u64 {
        self.number
    }
    async fn assign_number(
        replicator: &Replicator,
        current: &Stored<Self>,
    ) -> Result<(), ReplicationError> {
        replicator.back_up_unnumbered(&current.value).await
    }
}

impl Replicated for RebuildRequest {
    const KIND: &'static str = "rebuilds";
    fn number(&self) -> u64 {
        self.number
    }
}

impl Replicated for Shape {
    const KIND: &'static str = "shape";
    fn number(&self) -> u64 {
        self.generation.into()
    }
}

/// Why a record could not be read or written in one of its two places.
#[derive(Debug, thiserror::Error)]
pub enum ReplicationError {
    /// Coordination failed.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// The object store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// This version cannot read a record in the object store.
    #[error(
        "what the object store keeps as {kind} {id} is not what this version expects: {reason}"
    )]
    Malformed {
        /// The folder.
        kind: &'static str,
        /// The name's hash.
        id: String,
        /// Why.
        reason: String,
    },
}

impl ReplicationError {
    /// True when the same call may succeed later.
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Cluster(error) => error.is_retryable(),
            Self::Store(error) => error.is_retryable(),
            Self::Malformed { .. } => false,
        }
    }

    /// The stable code.
    pub fn code(&self) -> Code {
        match self {
            Self::Cluster(error) => error.code(),
            Self::Store(error) => error.code(),
            Self::Malformed { .. } => Code::ManifestCorrupt,
        }
    }
}

impl From<ReplicationError> for Fault {
    fn from(error: ReplicationError) -> Self {
        Self::new(error.code(), error.to_string())
    }
}

/// What makes a record the same in both places.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Nothing: it is the same.
    None,
    /// Copy it to the object store.
    BackUp,
    /// Copy it to coordination.
    Restore,
    /// Delete it from coordination.
    Delete,
    /// Assign a number: the release that wrote it knows none.
    AssignNumber,
}

/// Decides by the number of a record in coordination, and by its newest version in the object store. A record without
/// a number counts as the later state, unless it `is_older`.
pub fn decide(current: Option<u64>, backup: Option<RecordVersion>, is_older: bool) -> Action {
    match (current, backup) {
        (None, None) => Action::None,
        (Some(0), backup) if backup.is_none() || !is_older => Action::AssignNumber,
        (Some(_), None) => Action::BackUp,
        (None, Some(backup)) if backup.is_gone => Action::None,
        (None, Some(_)) if ax_planted::bug("nothing-restored") => Action::None,
        (None, Some(_)) => Action::Restore,
        (Some(current), Some(backup)) if current > backup.number => Action::BackUp,
        (Some(_), Some(backup)) if backup.is_gone => Action::Delete,
        (Some(current), Some(backup)) if current == backup.number => Action::None,
        (Some(_), Some(_)) => Action::Restore,
    }
}

impl Replicator {
    /// A replicator between a cluster's coordination and its object store.
    pub fn new(cluster: Cluster, store: Store) -> Self {
        Self { cluster, store, copied: Arc::default(), gaps: Arc::default() }
    }

    /// The records in coordination.
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Restores the cluster's shape when coordination has none. Otherwise whoever starts next would form another
    /// cluster.
    pub async fn restore_shape(&self) -> Result<(), ReplicationError> {
        if self.cluster.shape().await?.is_some() {
            return Ok(());
        }
        if let Some(shape) = self.shape_backup().await? {
            self.cluster.put(&shape, ax_coordination::Expect::Absent, None).await?;
        }
        Ok(())
    }

    /// The cluster's shape in the object store; `None` when it was never written there.
    pub async fn shape_backup(&self) -> Result<Option<Shape>, ReplicationError> {
        let newest = self.newest_version::<Shape>(Shape::default().object_id()).await?;
        Ok(newest.and_then(|(_, shape)| shape))
    }

    /// The newest version in the object store with its number; without a record when that was deleted.
    async fn newest_version<R: Replicated>(
        &self,
        id: RecordId,
    ) -> Result<Option<(u64, Option<R>)>, ReplicationError> {
        newest_in(&self.store, &self.kind::<R>(), id).await
    }

    async fn write_version<R: Replicated>(&self, record: &R) -> Result<bool, ReplicationError> {
        write_to(&self.store, &self.kind::<R>(), record).await
    }

    /// The folder of such records, which each generation may have for itself.
    fn kind<R: Replicated>(&self) -> String {
        self.cluster
            .scope::<R>()
            .map_or_else(|| R::KIND.to_owned(), |generation| format!("{}-g{generation}", R::KIND))
    }
}

/// Every record of a kind in an object store, each in its newest version whose number is at most `max_number`.
pub async fn read_all<R: Replicated>(
    store: &Store,
    max_number: u64,
) -> Result<Vec<R>, ReplicationError> {
    let values = store.records_up_to(R::KIND, max_number).await?;
    values.into_iter().map(|value| decode(value, "record")).collect()
}

/// Writes the version of the record's number into the folder `kind`. False when another writer has that number.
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
