//! Reading and writing records.

use crate::{Record, Shape, Table};
use ax_coordination::{
    CasOutcome, Coordination, CoordinationError, Expect, Guard, LeaseId, Revision, UsageWatch,
    Write, WriteOp,
};
use ax_model::{Fault, Generation};
use bytes::Bytes;
use std::sync::Arc;

/// Why a record could not be read or written.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// The coordination store failed.
    #[error(transparent)]
    Coordination(#[from] CoordinationError),
    /// The value of the key is no record of this kind.
    #[error("the value of `{key}` is not what this version expects: {reason}")]
    Malformed {
        /// The key.
        key: String,
        /// Why.
        reason: String,
    },
    /// The cluster was formed with another shape.
    #[error(
        "this cluster was formed with {found} shards in generation {generation}; the configuration says {wanted}"
    )]
    OtherShape {
        /// Shards of the cluster.
        found: u32,
        /// Its generation.
        generation: u32,
        /// Shards configured.
        wanted: u32,
    },
}

impl ClusterError {
    /// True when the same call may succeed later.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::Coordination(error) if error.is_retryable())
    }

    /// The stable code.
    pub fn code(&self) -> ax_model::Code {
        match self {
            Self::Coordination(CoordinationError::LeaseGone(_)) => ax_model::Code::LeaseLost,
            Self::Coordination(CoordinationError::Full) => ax_model::Code::CoordinationFull,
            Self::Coordination(CoordinationError::TooLarge { .. }) => ax_model::Code::TooLarge,
            Self::Coordination(_) => ax_model::Code::CoordinationUnavailable,
            Self::Malformed { .. } => ax_model::Code::Internal,
            Self::OtherShape { .. } => ax_model::Code::ConfigBadValue,
        }
    }
}

impl From<ClusterError> for Fault {
    fn from(error: ClusterError) -> Self {
        Self::new(error.code(), error.to_string())
    }
}

/// A record and the revision of its last write, for a later compare-and-set.
#[derive(Debug, Clone, PartialEq)]
pub struct Stored<R> {
    /// The record.
    pub value: R,
    /// Its revision.
    pub revision: Revision,
}

/// How a conditional write ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PutOutcome {
    /// Written, at this revision.
    Done(Revision),
    /// Somebody else wrote in between: read again, and decide again.
    Conflict,
}

/// A typed view of the coordination store. Cheap to clone.
#[derive(Clone)]
pub struct Cluster {
    store: Arc<dyn Coordination>,
    generation: Generation,
}

impl Cluster {
    /// A view of `store`, with the records of the first generation.
    pub fn new(store: Arc<dyn Coordination>) -> Self {
        Self { store, generation: Generation::FIRST }
    }

    /// The same view with the assignments, hints and requests for rebuilds of another generation.
    pub fn of_generation(&self, generation: Generation) -> Self {
        Self { store: self.store.clone(), generation }
    }

    /// The generation that the names of such records have in them. The first one's have none: older releases read them.
    pub(crate) fn scope<R: Record>(&self) -> Option<Generation> {
        Some(self.generation).filter(|it| R::IS_OF_GENERATION && *it != Generation::FIRST)
    }

    fn key<R: Record>(&self, id: &str) -> String {
        match self.scope::<R>() {
            Some(generation) => format!("g{generation}/{}{id}", R::PREFIX),
            None => [R::PREFIX, id].concat(),
        }
    }

    /// The store under it.
    pub fn store(&self) -> &Arc<dyn Coordination> {
        &self.store
    }

    /// Forms the cluster, or joins the one that is there if it has as many shards.
    pub async fn form(&self, wanted: Shape) -> Result<Shape, ClusterError> {
        // Read first: a full store refuses a write that would change nothing, too.
        if self.shape().await?.is_none()
            && let PutOutcome::Done(_) = self.put(&wanted, Expect::Absent, None).await?
        {
            return Ok(wanted);
        }
        let found = self.shape().await?.unwrap_or_else(|| wanted.clone());
        if found.shards != wanted.shards {
            return Err(ClusterError::OtherShape {
                found: found.shards,
                generation: found.generation,
                wanted: wanted.shards,
            });
        }
        Ok(found)
    }

    /// The cluster's shape, once it is formed.
    pub async fn shape(&self) -> Result<Option<Shape>, ClusterError> {
        Ok(self.get::<Shape>("shape").await?.map(|stored| stored.value))
    }

    /// One record.
    pub async fn get<R: Record>(&self, id: &str) -> Result<Option<Stored<R>>, ClusterError> {
        let key = self.key::<R>(id);
        let Some(entry) = self.store.get(&key).await? else { return Ok(None) };
        Ok(Some(Stored { value: decode(&key, &entry.value)?, revision: entry.modified }))
    }

    /// Every record of a kind, in key order.
    pub async fn list<R: Record>(&self) -> Result<Vec<Stored<R>>, ClusterError> {
        let listing = self.store.list(&self.key::<R>("")).await?;
        listing
            .entries
            .iter()
            .map(|entry| {
                Ok(Stored { value: decode(&entry.key, &entry.value)?, revision: entry.modified })
            })
            .collect()
    }

    /// The ids of every record of a kind, in order. Costs less than [`Self::list`]: none is decoded.
    pub async fn ids<R: Record>(&self) -> Result<Vec<String>, ClusterError> {
        let prefix = self.key::<R>("");
        let entries = self.store.list(&prefix).await?.entries.into_iter();
        Ok(entries.map(|entry| entry.key[prefix.len()..].to_owned()).collect())
    }

    /// Writes a record if its key is as expected.
    pub async fn put<R: Record>(
        &self,
        record: &R,
        expect: Expect,
        lease: Option<LeaseId>,
    ) -> Result<PutOutcome, ClusterError> {
        let value = Bytes::from(record.encode_to_vec());
        Ok(match self.store.put(&self.key::<R>(&record.id()), value, expect, lease).await? {
            CasOutcome::Done(revision) => PutOutcome::Done(revision),
            CasOutcome::Conflict(_) => PutOutcome::Conflict,
        })
    }

    /// Writes what `change` makes of a record, unless that is `None`, and begins again after a conflict.
    pub async fn update<R: Record>(
        &self,
        id: &str,
        change: impl Fn(Option<R>) -> Result<Option<R>, Fault>,
    ) -> Result<Option<Stored<R>>, Fault> {
        loop {
            let there = self.get::<R>(id).await?;
            let expect = there.as_ref().map_or(Expect::Absent, |it| Expect::At(it.revision));
            let Some(value) = change(there.map(|it| it.value))? else { return Ok(None) };
            if let PutOutcome::Done(revision) = self.put(&value, expect, None).await? {
                return Ok(Some(Stored { value, revision }));
            }
        }
    }

    /// Writes a record as a leader: if its key is as expected, and the guard's key is still the leader's.
    pub async fn put_guarded<R: Record>(
        &self,
        record: &R,
        expect: Expect,
        guard: Guard,
    ) -> Result<PutOutcome, ClusterError> {
        let op = WriteOp::Put { value: Bytes::from(record.encode_to_vec()), lease: None };
        let write = Write {
            key: self.key::<R>(&record.id()),
            op,
            expect,
            guard: (!ax_planted::bug("term-unchecked")).then_some(guard),
        };
        Ok(match self.store.write(write).await? {
            CasOutcome::Done(revision) => PutOutcome::Done(revision),
            CasOutcome::Conflict(_) => PutOutcome::Conflict,
        })
    }

    /// Deletes a record if it is as expected.
    pub async fn delete<R: Record>(
        &self,
        id: &str,
        expect: Expect,
    ) -> Result<PutOutcome, ClusterError> {
        let key = self.key::<R>(id);
        Ok(match self.store.delete(&key, expect).await? {
            CasOutcome::Done(revision) => PutOutcome::Done(revision),
            CasOutcome::Conflict(_) => PutOutcome::Conflict,
        })
    }

    /// How full the store is, polled in the background.
    pub fn usage(&self) -> UsageWatch {
        UsageWatch::follow(self.store.clone())
    }

    /// A live copy of every record of a kind.
    pub fn table<R: Record>(&self) -> Table<R> {
        Table::follow(self.store.clone(), self.key::<R>(""))
    }
}

/// Decodes the record of `key`.
pub(crate) fn decode<R: Record>(key: &str, value: &Bytes) -> Result<R, ClusterError> {
    R::decode(value.clone())
        .map_err(|error| ClusterError::Malformed { key: key.to_owned(), reason: error.to_string() })
}
