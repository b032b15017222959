//! The trait that both back ends implement. `tests/contract/` verifies its guarantees.

use ax_model::Code;
use bytes::Bytes;
use std::{path::PathBuf, time::Duration};

/// Maximum value size in bytes. By default, etcd rejects requests over 1.5 MiB.
pub const MAX_VALUE_BYTES: usize = 1 << 20;

/// Maximum key size in bytes.
pub const MAX_KEY_BYTES: usize = 4 << 10;

/// A store-wide version number. It increases by at least one whenever any key changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Revision(pub u64);

/// A lease id. Keys that are attached to a lease are deleted if it is not renewed in time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct LeaseId(pub i64);

/// A key and its value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The key, as `/`-separated text.
    pub key: String,
    /// The value.
    pub value: Bytes,
    /// The key's creation revision. It increases each time the key is recreated, so it can fence
    /// writers.
    pub created: Revision,
    /// Revision of the last change.
    pub modified: Revision,
    /// The lease that the key is attached to.
    pub lease: Option<LeaseId>,
}

/// Keys under a prefix, in key order, as of one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listing {
    /// The entries, in key order.
    pub entries: Vec<Entry>,
    /// The revision of the listing. A watch that starts at the next revision misses nothing.
    pub revision: Revision,
}

/// The condition of a compare-and-set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expect {
    /// No condition: the key may or may not exist.
    Any,
    /// The key does not exist.
    Absent,
    /// The key was last modified at this revision. Revisions of keys start above zero, so
    /// `At(Revision(0))` means [`Expect::Absent`].
    At(Revision),
}

/// A write condition that another key has not been deleted or recreated. This stops a former leader
/// from writing once it has been replaced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Guard {
    /// The key.
    pub key: String,
    /// The required creation revision.
    pub created: Revision,
    /// The required lease. It distinguishes two keys with the same creation revision, one from
    /// before a restore from backup and one from after.
    pub lease: Option<LeaseId>,
}

impl Guard {
    /// Checks whether an entry satisfies this guard.
    pub fn holds(&self, standing: &Entry) -> bool {
        standing.created == self.created && standing.lease == self.lease
    }
}

/// The effect of a write on its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WriteOp {
    /// Sets the value, and attaches the key to the lease, if any.
    Put {
        /// The value.
        value: Bytes,
        /// The lease to attach the key to.
        lease: Option<LeaseId>,
    },
    /// Removes the key.
    Delete,
}

/// One atomic write with its conditions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Write {
    /// The key.
    pub key: String,
    /// The operation.
    pub op: WriteOp,
    /// Condition on this key.
    pub expect: Expect,
    /// Condition on another key, checked before `expect`.
    pub guard: Option<Guard>,
}

impl Write {
    /// Fails if the key or value exceeds the size limits, which are the same for every back end.
    pub fn check_size(&self) -> Result<(), CoordinationError> {
        check(self.key.len(), MAX_KEY_BYTES)?;
        match &self.op {
            WriteOp::Put { value, .. } => check(value.len(), MAX_VALUE_BYTES),
            WriteOp::Delete => Ok(()),
        }
    }
}

fn check(num_bytes: usize, max_bytes: usize) -> Result<(), CoordinationError> {
    if num_bytes > max_bytes {
        return Err(CoordinationError::TooLarge { num_bytes, max_bytes });
    }
    Ok(())
}

/// The outcome of a compare-and-set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CasOutcome {
    /// The write succeeded at this revision.
    Done(Revision),
    /// The condition failed. Contains the key's current entry.
    Conflict(Option<Entry>),
}

/// A change seen by a watch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The key was created or updated.
    Put(Entry),
    /// The key was deleted, either explicitly or because its lease ended.
    Deleted {
        /// The key.
        key: String,
        /// The revision of the deletion.
        revision: Revision,
    },
}

impl Event {
    /// Returns the key that changed.
    pub fn key(&self) -> &str {
        match self {
            Self::Put(entry) => &entry.key,
            Self::Deleted { key, .. } => key,
        }
    }

    /// Returns the revision of the change.
    pub fn revision(&self) -> Revision {
        match self {
            Self::Put(entry) => entry.modified,
            Self::Deleted { revision, .. } => *revision,
        }
    }
}

/// The space usage of a store that has a quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Usage {
    /// Size on disk, in bytes.
    pub num_bytes: u64,
    /// Bytes actually in use. The store reuses the remainder before it grows.
    pub used_bytes: u64,
    /// The size on disk at which the store rejects writes, or `None` if unknown.
    pub quota_bytes: Option<u64>,
    /// Whether the store is out of space. If so, it rejects writes until an operator frees space
    /// and clears the alarm.
    pub is_full: bool,
    /// The newest revision.
    pub revision: Revision,
}

/// An error from the coordination store.
#[derive(Debug, thiserror::Error)]
pub enum CoordinationError {
    /// The store is unreachable, has no quorum, or timed out. **A write may or may not have been
    /// applied**: read before retrying, or make the write idempotent.
    #[error("the coordination store is unavailable: {0}")]
    Unavailable(String),
    /// The store is out of space and rejected the write. It still serves reads, lease renewals and
    /// deletes.
    #[error("the coordination store is full and is rejecting writes")]
    Full,
    /// The lease no longer exists.
    #[error("lease {0:?} has expired or was revoked")]
    LeaseGone(LeaseId),
    /// The write's guard key was deleted or recreated, so the caller is no longer the leader.
    #[error("the guard key {key} is no longer held by this process")]
    GuardLost {
        /// The guard key.
        key: String,
    },
    /// The store no longer retains the revisions that a watch requested. List again, then watch
    /// from there.
    #[error("revision {asked:?} has been compacted; the oldest available is {oldest:?}")]
    Compacted {
        /// The first requested revision.
        asked: Revision,
        /// The oldest available revision.
        oldest: Revision,
    },
    /// A watch lost its connection, and the store's history may have diverged, as after a restore
    /// from backup. List again, then watch from there.
    #[error("the watch was interrupted; the history before revision {next:?} may have changed")]
    Interrupted {
        /// First revision that the watch had not seen.
        next: Revision,
    },
    /// A key or value exceeds the store's size limit.
    #[error("a size of {num_bytes} bytes exceeds the store's limit of {max_bytes}")]
    TooLarge {
        /// The actual size in bytes.
        num_bytes: usize,
        /// The limit in bytes.
        max_bytes: usize,
    },
    /// Another process has the embedded store's directory open.
    #[error("another process is using the data directory {}", .0.display())]
    DataLocked(PathBuf),
    /// The store's disk or data is corrupt, or the store rejects this client outright.
    #[error("the coordination store is unusable: {0}")]
    Broken(String),
}

impl CoordinationError {
    /// Checks whether the call may succeed if retried.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::Unavailable(_) | Self::Full)
    }

    /// Checks whether a watch cannot continue, so that the caller must list again.
    pub fn must_list(&self) -> bool {
        matches!(self, Self::Compacted { .. } | Self::Interrupted { .. })
    }

    /// Returns the stable error code to report outside this crate.
    pub fn code(&self) -> Code {
        match self {
            Self::Unavailable(_) => Code::CoordinationUnavailable,
            Self::Full => Code::CoordinationFull,
            Self::LeaseGone(_) | Self::GuardLost { .. } => Code::LeaseLost,
            Self::Compacted { .. } | Self::Interrupted { .. } => Code::RevisionCompacted,
            Self::TooLarge { .. } => Code::TooLarge,
            Self::DataLocked(_) => Code::DataLocked,
            Self::Broken(_) => Code::CoordinationBroken,
        }
    }
}

/// A stream of changes to keys under a prefix. Each change is delivered exactly once, in revision
/// order. The changes of one revision are delivered together.
#[async_trait::async_trait]
pub trait Watch: Send {
    /// Waits for at least one change, and returns the next batch. Cancel-safe.
    ///
    /// After a lost connection, the watch resumes after the last change that it returned. If those
    /// changes are no longer retained, or the history may have diverged, it fails with an error for
    /// which the caller [must list](CoordinationError::must_list) again. It also fails on permanent
    /// errors.
    async fn next(&mut self) -> Result<Vec<Event>, CoordinationError>;
}

/// A strongly consistent key-value store. Reads are linearizable, and acknowledged writes are
/// durable.
#[async_trait::async_trait]
pub trait Coordination: Send + Sync + 'static {
    /// Reads one key.
    async fn get(&self, key: &str) -> Result<Option<Entry>, CoordinationError>;

    /// Lists all keys that start with `prefix`.
    async fn list(&self, prefix: &str) -> Result<Listing, CoordinationError>;

    /// Performs a write if its conditions hold. Fails with [`CoordinationError::GuardLost`] if the
    /// guard does not hold.
    async fn write(&self, write: Write) -> Result<CasOutcome, CoordinationError>;

    /// Writes `value` if the key matches `expect`, and attaches it to `lease` if one is given.
    async fn put(
        &self,
        key: &str,
        value: Bytes,
        expect: Expect,
        lease: Option<LeaseId>,
    ) -> Result<CasOutcome, CoordinationError> {
        let op = WriteOp::Put { value, lease };
        self.write(Write { key: key.to_owned(), op, expect, guard: None }).await
    }

    /// Deletes the key if it matches `expect`. Deleting a missing key with [`Expect::Any`] or
    /// [`Expect::Absent`] succeeds without changing the revision.
    async fn delete(&self, key: &str, expect: Expect) -> Result<CasOutcome, CoordinationError> {
        let write = Write { key: key.to_owned(), op: WriteOp::Delete, expect, guard: None };
        self.write(write).await
    }

    /// Grants a lease of `ttl`, rounded up as the store requires (for etcd, to whole seconds, at
    /// least 2).
    async fn grant(&self, ttl: Duration) -> Result<LeaseId, CoordinationError>;

    /// Renews a lease, and returns its remaining time. Fails with [`CoordinationError::LeaseGone`]
    /// if it has already ended.
    async fn renew(&self, lease: LeaseId) -> Result<Duration, CoordinationError>;

    /// Revokes a lease and deletes its keys. Succeeds if the lease does not exist.
    async fn revoke(&self, lease: LeaseId) -> Result<(), CoordinationError>;

    /// Watches changes under `prefix`, starting at revision `from`, which must be at most one more
    /// than the last revision that the store returned. [`Watch::next`] fails if the store no longer
    /// retains `from`, or was rolled back to before it.
    async fn watch(
        &self,
        prefix: &str,
        from: Revision,
    ) -> Result<Box<dyn Watch>, CoordinationError>;

    /// Returns the store's space usage, or `None` if it has no quota.
    async fn usage(&self) -> Result<Option<Usage>, CoordinationError> {
        Ok(None)
    }

    /// Returns how many more voters can fail without losing the majority, or `None` if the voters
    /// are not coordinators.
    async fn spare_voters(&self) -> Option<usize> {
        None
    }

    /// Discards the history before `revision` for all users of the store. Keys are unaffected, but
    /// a watch that is further behind must list again. Does nothing if the store compacts itself.
    async fn compact(&self, revision: Revision) -> Result<(), CoordinationError> {
        let _ = revision;
        Ok(())
    }
}
