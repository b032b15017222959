//! A coordination store that can lose its data, or come back from a backup.

use ax_coordination::{
    CasOutcome, Coordination, CoordinationError, Entry, Expect, LeaseId, Listing, Revision, Watch,
    Write, WriteOp,
};
use std::{
    collections::BTreeMap,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

/// Everything in the store, as a backup has it.
#[derive(Clone, Default)]
pub struct Backup {
    revision: u64,
    entries: BTreeMap<String, Entry>,
}

/// The store. It knows neither leases nor watches.
#[derive(Default)]
pub struct Memory {
    state: Mutex<Backup>,
    /// What the next listing shows.
    listed: Mutex<Option<Backup>>,
    /// It refuses every write except deletions.
    pub is_full: AtomicBool,
}

impl Memory {
    fn state(&self) -> std::sync::MutexGuard<'_, Backup> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn backup(&self) -> Backup {
        self.state().clone()
    }

    pub fn restore(&self, backup: Backup) {
        *self.state() = backup;
    }

    /// Makes the next listing one of before what was written since `backup`.
    pub fn list_early(&self, backup: Backup) {
        *self.listed.lock().unwrap_or_else(PoisonError::into_inner) = Some(backup);
    }
}

#[async_trait::async_trait]
impl Coordination for Memory {
    async fn get(&self, key: &str) -> Result<Option<Entry>, CoordinationError> {
        Ok(self.state().entries.get(key).cloned())
    }

    async fn list(&self, prefix: &str) -> Result<Listing, CoordinationError> {
        let early = self.listed.lock().unwrap_or_else(PoisonError::into_inner).take();
        let state = early.unwrap_or_else(|| self.backup());
        let entries = state.entries.values().filter(|entry| entry.key.starts_with(prefix));
        Ok(Listing { entries: entries.cloned().collect(), revision: Revision(state.revision) })
    }

    async fn write(&self, write: Write) -> Result<CasOutcome, CoordinationError> {
        if write.op != WriteOp::Delete && self.is_full.load(Ordering::Relaxed) {
            return Err(CoordinationError::Full);
        }
        let mut state = self.state();
        let there = state.entries.get(&write.key).cloned();
        let modified = there.as_ref().map(|entry| entry.modified);
        let is_as_expected = match write.expect {
            Expect::Any => true,
            Expect::Absent | Expect::At(Revision(0)) => modified.is_none(),
            Expect::At(revision) => modified == Some(revision),
        };
        if !is_as_expected {
            return Ok(CasOutcome::Conflict(there));
        }
        state.revision += 1;
        let modified = Revision(state.revision);
        match write.op {
            WriteOp::Delete => drop(state.entries.remove(&write.key)),
            WriteOp::Put { value, lease } => {
                let created = there.map_or(modified, |entry| entry.created);
                let key = write.key.clone();
                let entry = Entry { key, value, created, modified, lease };
                state.entries.insert(write.key, entry);
            }
        }
        Ok(CasOutcome::Done(modified))
    }

    async fn grant(&self, _ttl: Duration) -> Result<LeaseId, CoordinationError> {
        Err(CoordinationError::Broken("records have no leases".to_owned()))
    }

    async fn renew(&self, _lease: LeaseId) -> Result<Duration, CoordinationError> {
        Err(CoordinationError::Broken("records have no leases".to_owned()))
    }

    async fn revoke(&self, _lease: LeaseId) -> Result<(), CoordinationError> {
        Err(CoordinationError::Broken("records have no leases".to_owned()))
    }

    async fn watch(
        &self,
        _prefix: &str,
        _from: Revision,
    ) -> Result<Box<dyn Watch>, CoordinationError> {
        Err(CoordinationError::Broken("nobody follows them".to_owned()))
    }
}
