//! Reading and writing records.

use crate::{Record, Shape};
use ax_coordination::{
    CasOutcome, Coordination, CoordinationError, Expect, Guard, LeaseId, Revision, UsageWatch,
    Write, WriteOp,
};
use ax_model::{CodedError, Generation};
use bytes::Bytes;
use std::sync::Arc;

/// An error from reading or writing a record.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// The coordination store failed.
    #[error(transparent)]
    Coordination(#[from] CoordinationError),
    /// The stored value is not a valid record of this type.
    #[error("cannot decode the value of `{key}`: {reason}")]
    Malformed {
        /// The key.
        key: String,
        /// The decoding error.
        reason: String,
    },
    /// The cluster was initialised with a different number of shards.
    #[error(
        "this cluster was initialised with {found} shards in generation {generation}, but the \
         configuration specifies {wanted}"
    )]
    OtherShape {
        /// The cluster's shard count.
        found: u32,
        /// The generation that has this shard count.
        generation: u32,
        /// The configured shard count.
        wanted: u32,
    },
}

impl ClusterError {
    /// Checks whether the call may succeed if retried.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::Coordination(error) if error.is_retryable())
    }

    /// Returns the stable error code.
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

impl From<ClusterError> for CodedError {
    fn from(error: ClusterError) -> Self {
        Self::new(error.code(), error.to_string())
    }
}

/// A record and the revision of its last write, for a later compare-and-set.
#[derive(Debug, Clone, PartialEq)]
pub struct Stored<R> {
    /// The record.
    pub value: R,
    /// The revision of the last write.
    pub revision: Revision,
}

/// The outcome of a conditional write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PutOutcome {
    /// The write succeeded at this revision.
    Done(Revision),
    /// Another writer changed the record. Read it again before retrying.
    Conflict,
}

/// A typed view of the coordination store. Cheap to clone.
#[derive(Clone)]
pub struct Cluster {
    store: Arc<dyn Coordination>,
    generation: Generation,
}

impl Cluster {
    /// Creates a view of `store`, scoped to the first generation.
    pub fn new(store: Arc<dyn Coordination>) -> Self {
        Self { store, generation: Generation::FIRST }
    }

    /// Returns a view of another generation's assignments, publish notifications and rebuild
    /// requests.
    pub fn for_generation(&self, generation: Generation) -> Self {
        Self { store: self.store.clone(), generation }
    }

    /// Returns the generation to include in the keys of this record type. Keys of the first
    /// generation omit it, so that older releases can read them.
    pub(crate) fn scope<R: Record>(&self) -> Option<Generation> {
        Some(self.generation).filter(|it| R::IS_OF_GENERATION && *it != Generation::FIRST)
    }

    pub(crate) fn key<R: Record>(&self, id: &str) -> String {
        match self.scope::<R>() {
            Some(generation) => format!("g{generation}/{}{id}", R::PREFIX),
            None => [R::PREFIX, id].concat(),
        }
    }

    /// Returns the underlying store.
    pub fn store(&self) -> &Arc<dyn Coordination> {
        &self.store
    }

    /// Initialises the cluster, or joins the existing one if the shard count matches.
    pub async fn form(&self, wanted: Shape) -> Result<Shape, ClusterError> {
        // Read first, because a full store rejects even a write that would change nothing.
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

    /// Returns the cluster's shape, or `None` if the cluster has not been initialised.
    pub async fn shape(&self) -> Result<Option<Shape>, ClusterError> {
        Ok(self.get::<Shape>("shape").await?.map(|stored| stored.value))
    }

    /// Reads one record.
    pub async fn get<R: Record>(&self, id: &str) -> Result<Option<Stored<R>>, ClusterError> {
        let key = self.key::<R>(id);
        let Some(entry) = self.store.get(&key).await? else { return Ok(None) };
        Ok(Some(Stored { value: decode(&key, &entry.value)?, revision: entry.modified }))
    }

    /// Lists all records of a type, in key order.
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

    /// Lists the ids of all records of a type, in order. Cheaper than [`Self::list`], because it
    /// decodes nothing.
    pub async fn ids<R: Record>(&self) -> Result<Vec<String>, ClusterError> {
        let prefix = self.key::<R>("");
        let entries = self.store.list(&prefix).await?.entries.into_iter();
        Ok(entries.map(|entry| entry.key[prefix.len()..].to_owned()).collect())
    }

    /// Writes a record if its key matches `expect`.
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

    /// Applies `change` to a record and writes the result, unless it is `None`. Retries on
    /// conflict.
    pub async fn update<R: Record>(
        &self,
        id: &str,
        change: impl Fn(Option<R>) -> Result<Option<R>, CodedError>,
    ) -> Result<Option<Stored<R>>, CodedError> {
        loop {
            let there = self.get::<R>(id).await?;
            let expect = there.as_ref().map_or(Expect::Absent, |it| Expect::At(it.revision));
            let Some(value) = change(there.map(|it| it.value))? else { return Ok(None) };
            if let PutOutcome::Done(revision) = self.put(&value, expect, None).await? {
                return Ok(Some(Stored { value, revision }));
            }
        }
    }

    /// Writes a record if its key matches `expect` and `guard` shows that the caller is still
    /// leader.
    pub async fn put_guarded<R: Record>(
        &self,
        record: &R,
        expect: Expect,
        guard: Guard,
    ) -> Result<PutOutcome, ClusterError> {
        let op = WriteOp::Put { value: Bytes::from(record.encode_to_vec()), lease: None };
        let write = Write { key: self.key::<R>(&record.id()), op, expect, guard: Some(guard) };
        Ok(match self.store.write(write).await? {
            CasOutcome::Done(revision) => PutOutcome::Done(revision),
            CasOutcome::Conflict(_) => PutOutcome::Conflict,
        })
    }

    /// Deletes a record if its key matches `expect`.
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

    /// Starts polling the store's space usage in the background.
    pub fn usage(&self) -> UsageWatch {
        UsageWatch::follow(self.store.clone())
    }
}

/// Decodes the record stored under `key`.
pub(crate) fn decode<R: Record>(key: &str, value: &Bytes) -> Result<R, ClusterError> {
    R::decode(value.clone())
        .map_err(|error| ClusterError::Malformed { key: key.to_owned(), reason: error.to_string() })
}
