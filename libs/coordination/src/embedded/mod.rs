//! A built-in store for clusters without etcd, based on Raft with a durable log. The main type is
//! [`EmbeddedStore`], a single in-process voter. [`quorum`] runs the same store on several
//! machines.
//!
//! The store survives a full or failing disk. It rejects requests with
//! [`CoordinationError::Unavailable`] until its log can be reopened and written, and then resumes
//! (see `driver`).
//!
//! It is not suited to large values or high write rates: the entire state is held in memory, and
//! every snapshot writes all of it.

mod clock;
mod driver;
mod error;
mod handle;
mod health;
mod history;
mod lessor;
mod log_file;
mod log_store;
#[cfg(feature = "test-support")]
mod manual_clock;
mod node;
pub mod quorum;
mod raft_log;
mod state_machine;
mod watch;
mod wire;

pub use clock::{Clock, SystemClock};
#[cfg(feature = "test-support")]
pub use manual_clock::ManualClock;

use crate::{
    CasOutcome, Coordination, CoordinationError, Entry, Expect, LeaseId, Listing, Revision, Watch,
    Write, WriteOp,
};
use async_trait::async_trait;
use driver::{Disk, Driver};
use error::LogError;
use history::HistoryLimits;
use state_machine::Applied;
use std::{path::PathBuf, sync::Arc, time::Duration};
use wire::{GrantCommand, GuardCommand, Op, PutCommand, RevokeCommand, WriteCommand};

/// Storage settings for the embedded store.
#[derive(Debug, Clone)]
pub struct EmbeddedConfig {
    /// Log directory, created if missing. Only one process can use it at a time.
    pub dir: PathBuf,
    /// Calls that take longer fail with [`CoordinationError::Unavailable`].
    pub timeout: Duration,
    /// Tick interval. A lease may expire late by up to this long.
    pub tick: Duration,
    /// Number of log entries that triggers a snapshot.
    pub snapshot_every: u64,
    /// Total command size, in bytes, that also triggers a snapshot.
    pub snapshot_every_bytes: u64,
    /// Maximum number of revisions retained for watches.
    pub history_revisions: usize,
    /// Maximum number of bytes retained for watches.
    pub history_bytes: usize,
    /// The clock used for leases.
    pub clock: Arc<dyn Clock>,
    /// Seed for a sole voter's election timeout. With several voters, timeouts are staggered by id.
    pub seed: u64,
}

impl EmbeddedConfig {
    /// Returns the default configuration for a store in `dir`.
    pub fn new(dir: impl Into<PathBuf>) -> Self {
        Self {
            dir: dir.into(),
            timeout: Duration::from_secs(10),
            tick: Duration::from_millis(50),
            snapshot_every: 10_000,
            snapshot_every_bytes: 64 << 20,
            history_revisions: 10_000,
            history_bytes: 16 << 20,
            clock: Arc::new(SystemClock::default()),
            seed: 0,
        }
    }

    fn history(&self) -> HistoryLimits {
        HistoryLimits { num_revisions: self.history_revisions, num_bytes: self.history_bytes }
    }
}

/// An in-process store. It closes a few milliseconds after being dropped. Call
/// [`close`](Self::close) to wait for that.
pub struct EmbeddedStore {
    driver: Driver,
}

impl EmbeddedStore {
    /// Opens or creates the store. Fails with [`CoordinationError::DataLocked`] if another process
    /// has it open, [`CoordinationError::Unavailable`] if the disk is full, or
    /// [`CoordinationError::Broken`] if the log is unreadable.
    pub async fn open(config: EmbeddedConfig) -> Result<Self, CoordinationError> {
        let disk = Disk::of(&config);
        Self::open_on(config, disk).await
    }

    async fn open_on(config: EmbeddedConfig, disk: Disk) -> Result<Self, CoordinationError> {
        Ok(Self { driver: Driver::start(config, disk, None).await? })
    }

    /// Stops the store, and waits until another process can use the directory. Later calls fail
    /// with [`CoordinationError::Unavailable`].
    pub async fn close(&self) {
        self.driver.close().await;
    }

    async fn propose(&self, op: Op) -> Result<Applied, CoordinationError> {
        self.driver.handle.propose(op).await
    }
}

#[async_trait]
impl Coordination for EmbeddedStore {
    async fn get(&self, key: &str) -> Result<Option<Entry>, CoordinationError> {
        let key = key.to_owned();
        self.driver.handle.read(move |view| view.state.get(&key)).await
    }

    async fn list(&self, prefix: &str) -> Result<Listing, CoordinationError> {
        let prefix = prefix.to_owned();
        self.driver.handle.read(move |view| view.state.list(&prefix)).await
    }

    async fn write(&self, write: Write) -> Result<CasOutcome, CoordinationError> {
        write.check_size()?;
        let guard_key = write.guard.as_ref().map(|guard| guard.key.clone());
        match self.propose(Op::Write(command(write))).await? {
            Applied::Written(outcome) => Ok(outcome),
            Applied::GuardLost => {
                Err(CoordinationError::GuardLost { key: guard_key.unwrap_or_default() })
            }
            Applied::LeaseGone(lease) => Err(CoordinationError::LeaseGone(lease)),
            other => Err(unexpected(&other)),
        }
    }

    async fn grant(&self, ttl: Duration) -> Result<LeaseId, CoordinationError> {
        let ttl_ms = whole_ms(ttl);
        match self.propose(Op::Grant(GrantCommand { ttl_ms })).await? {
            Applied::Granted(id, _) => Ok(id),
            other => Err(unexpected(&other)),
        }
    }

    async fn renew(&self, lease: LeaseId) -> Result<Duration, CoordinationError> {
        let renew = move |view: &mut node::View<'_>| view.lessor.renew(lease.0, view.now);
        let left = self.driver.handle.read(renew).await?;
        left.ok_or(CoordinationError::LeaseGone(lease))
    }

    async fn revoke(&self, lease: LeaseId) -> Result<(), CoordinationError> {
        self.propose(Op::Revoke(RevokeCommand { id: lease.0 })).await.map(drop)
    }

    async fn watch(
        &self,
        prefix: &str,
        from: Revision,
    ) -> Result<Box<dyn Watch>, CoordinationError> {
        Ok(Box::new(watch::EmbeddedWatch::new(self.driver.handle.clone(), prefix, from)))
    }
}

/// Converts a duration to milliseconds, rounding up.
fn whole_ms(time: Duration) -> u64 {
    u64::try_from(time.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}

fn command(write: Write) -> WriteCommand {
    let put =
        |value, lease: Option<LeaseId>| PutCommand { value, lease: lease.map_or(0, |id| id.0) };
    WriteCommand {
        key: write.key,
        put: match write.op {
            WriteOp::Put { value, lease } => Some(put(value, lease)),
            WriteOp::Delete => None,
        },
        expect: match write.expect {
            Expect::Any => None,
            Expect::Absent => Some(0),
            Expect::At(at) => Some(at.0),
        },
        guard: write.guard.map(|guard| GuardCommand {
            key: guard.key,
            created: guard.created.0,
            lease: Some(guard.lease.map_or(0, |LeaseId(id)| id)),
        }),
    }
}

fn unexpected(outcome: &Applied) -> CoordinationError {
    CoordinationError::Broken(format!("unexpected result from the state machine: {outcome:?}"))
}

#[cfg(test)]
mod tests;
