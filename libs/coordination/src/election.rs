//! Leader election. One candidate per key leads, and each leader has a higher term than the last.
//!
//! An election only avoids duplicate work. Between a lease expiring and its holder noticing, two
//! processes can both act as leader. The term is a fencing token that makes this safe. A write
//! through [`Leadership::put`] succeeds only while the leader's original key still exists. A write
//! to any other system carries the term, and is rejected there once a higher term has been seen.

use crate::{
    CasOutcome, Coordination, CoordinationError, Entry, Event, Expect, Guard, LeaseId, LeaseKeeper,
    Revision, Watch, Write, WriteOp,
};
use ax_common::Backoff;
use bytes::Bytes;
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;

/// Initial backoff after a failed call. It doubles on each failure, up to [`MAX_PAUSE`].
const MIN_PAUSE: Duration = Duration::from_millis(50);
const MAX_PAUSE: Duration = Duration::from_secs(1);

/// Entry points for campaigning and for observing the leader.
pub struct Election;

impl Election {
    /// Waits until `key` is free, and acquires it for `candidate`. Retries while the store is
    /// unavailable.
    ///
    /// Fails with [`CoordinationError::LeaseGone`] if the lease is lost, and passes on any other
    /// non-retryable error. If the future is dropped early, the key may stay held until the lease
    /// expires. Use each lease for only one campaign per key, because a key that is attached to the
    /// lease is treated as ours.
    pub async fn campaign(
        store: Arc<dyn Coordination>,
        key: &str,
        candidate: impl Into<Bytes>,
        lease: Arc<LeaseKeeper>,
    ) -> Result<Leadership, CoordinationError> {
        let candidate = candidate.into();
        let term = tokio::select! {
            term = win(&*store, key, &candidate, lease.id()) => term?,
            () = lease.lost() => return Err(CoordinationError::LeaseGone(lease.id())),
        };
        Ok(Leadership { store, key: key.to_owned(), term, lease })
    }

    /// Starts observing leader changes.
    pub fn observe(store: Arc<dyn Coordination>, key: &str) -> Observer {
        Observer { store, key: key.to_owned(), watch: None, last: None }
    }
}

/// Retries until the key is acquired. Returns its creation revision.
async fn win(
    store: &dyn Coordination,
    key: &str,
    candidate: &Bytes,
    lease: LeaseId,
) -> Result<Revision, CoordinationError> {
    let mut backoff = Backoff::new(MIN_PAUSE, MAX_PAUSE);
    loop {
        match try_once(store, key, candidate, lease).await {
            Ok(Some(term)) => return Ok(term),
            Ok(None) => backoff.reset(),
            Err(error) if error.is_retryable() => {
                tracing::debug!(%error, key, "the campaign failed; retrying");
                sleep(backoff.next_delay()).await;
            }
            Err(error) => return Err(error),
        }
    }
}

/// Acquires the key, or waits until it may be free.
async fn try_once(
    store: &dyn Coordination,
    key: &str,
    candidate: &Bytes,
    lease: LeaseId,
) -> Result<Option<Revision>, CoordinationError> {
    match store.put(key, candidate.clone(), Expect::Absent, Some(lease)).await? {
        CasOutcome::Done(revision) => Ok(Some(revision)),
        CasOutcome::Conflict(Some(entry)) if entry.lease == Some(lease) => {
            Ok(Some(entry.created)) // ours, from an earlier attempt with an unknown outcome
        }
        CasOutcome::Conflict(Some(entry)) => {
            // Watch from just after the entry, so that a deletion since the failed put is not
            // missed.
            let mut watch = store.watch(key, Revision(entry.modified.0 + 1)).await?;
            wait_deleted(&mut *watch, key).await.map(|()| None)
        }
        CasOutcome::Conflict(None) => Ok(None),
    }
}

/// Waits until the key is deleted or the watch cannot continue.
async fn wait_deleted(watch: &mut dyn Watch, key: &str) -> Result<(), CoordinationError> {
    loop {
        let events = match watch.next().await {
            Err(error) if error.must_list() => {
                sleep(MIN_PAUSE).await; // avoid spinning if the store breaks every stream
                return Ok(());
            }
            events => events?,
        };
        let deleted =
            |event: &Event| matches!(event, Event::Deleted { key: gone, .. } if gone == key);
        if events.iter().any(deleted) {
            return Ok(());
        }
    }
}

/// The right to act as leader until it is lost. If dropped, the key remains until the lease
/// expires.
pub struct Leadership {
    store: Arc<dyn Coordination>,
    key: String,
    term: Revision,
    lease: Arc<LeaseKeeper>,
}

impl Leadership {
    /// Returns the term, which is the creation revision of the leader's key. It is higher than
    /// every earlier leader's, unless the store has lost its history.
    pub fn term(&self) -> u64 {
        self.term.0
    }

    /// Checks whether the lease is considered lost. Unlike [`lost`](Self::lost) and writes, this
    /// does not detect deletion of the key.
    pub fn is_lost(&self) -> bool {
        self.lease.is_lost()
    }

    /// Waits until leadership is lost, because the lease is lost or the key was deleted or
    /// replaced.
    pub async fn lost(&self) {
        tokio::select! {
            () = self.lease.lost() => {}
            () = self.key_lost() => {}
        }
    }

    async fn key_lost(&self) {
        loop {
            match self.key_lost_once().await {
                Ok(true) => return,
                Ok(false) => {}
                Err(error) => {
                    tracing::debug!(%error, key = self.key, "cannot check whether this process is still the leader");
                    sleep(MAX_PAUSE).await;
                }
            }
        }
    }

    /// Returns true if the key is lost, or false if the watch ended and the caller must check
    /// again.
    async fn key_lost_once(&self) -> Result<bool, CoordinationError> {
        let listing = self.store.list(&self.key).await?;
        let standing = listing.entries.iter().find(|entry| entry.key == self.key);
        let ours = |entry: &Entry| self.guard().holds(entry);
        if !standing.is_some_and(ours) {
            return Ok(true);
        }
        let mut watch = self.store.watch(&self.key, Revision(listing.revision.0 + 1)).await?;
        wait_deleted(&mut *watch, &self.key).await.map(|()| false)
    }

    /// Returns the guard for this leader's writes.
    pub fn guard(&self) -> Guard {
        Guard { key: self.key.clone(), created: self.term, lease: Some(self.lease.id()) }
    }

    /// Writes a key as leader. Fails with [`CoordinationError::GuardLost`] if no longer the leader.
    pub async fn put(
        &self,
        key: &str,
        value: Bytes,
        expect: Expect,
        lease: Option<LeaseId>,
    ) -> Result<CasOutcome, CoordinationError> {
        self.write(key, WriteOp::Put { value, lease }, expect).await
    }

    /// Deletes a key as leader. Fails with [`CoordinationError::GuardLost`] if no longer the
    /// leader.
    pub async fn delete(&self, key: &str, expect: Expect) -> Result<CasOutcome, CoordinationError> {
        self.write(key, WriteOp::Delete, expect).await
    }

    async fn write(
        &self,
        key: &str,
        op: WriteOp,
        expect: Expect,
    ) -> Result<CasOutcome, CoordinationError> {
        if self.is_lost() {
            return Err(CoordinationError::GuardLost { key: self.key.clone() });
        }
        let guard = Some(self.guard());
        self.store.write(Write { key: key.to_owned(), op, expect, guard }).await
    }

    /// Steps down, so that the next leader does not have to wait for the lease to expire.
    pub async fn resign(self) -> Result<(), CoordinationError> {
        let (key, op, guard) = (self.key.clone(), WriteOp::Delete, Some(self.guard()));
        match self.store.write(Write { key, op, expect: Expect::Any, guard }).await {
            Ok(_) | Err(CoordinationError::GuardLost { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }
}

/// The winner of an election.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leader {
    /// The value that the leader campaigned with.
    pub candidate: Bytes,
    /// The leader's term.
    pub term: u64,
}

/// A stream of leader changes.
pub struct Observer {
    store: Arc<dyn Coordination>,
    key: String,
    watch: Option<Box<dyn Watch>>,
    last: Option<Option<Leader>>,
}

impl Observer {
    /// Returns the leader, or `None` if there is none. The first call returns immediately, and
    /// later calls wait for a change. A very short-lived leader may be skipped. Cancel-safe. After
    /// an error, the next call retries.
    pub async fn next(&mut self) -> Result<Option<Leader>, CoordinationError> {
        loop {
            let seen = self.look().await?;
            let Some(seen) = seen else { continue };
            if self.last.as_ref() != Some(&seen) {
                self.last = Some(seen.clone());
                return Ok(seen);
            }
        }
    }

    /// Returns the leader from a listing or the next events, or `None` if they concern other keys.
    async fn look(&mut self) -> Result<Option<Option<Leader>>, CoordinationError> {
        let Some(watch) = &mut self.watch else {
            let listing = self.store.list(&self.key).await?;
            let from = Revision(listing.revision.0 + 1);
            self.watch = Some(self.store.watch(&self.key, from).await?);
            let standing = listing.entries.iter().find(|entry| entry.key == self.key);
            return Ok(Some(standing.map(leader)));
        };
        match watch.next().await {
            Ok(events) => Ok(events.iter().rev().find(|event| event.key() == self.key).map(seen)),
            Err(error) => {
                self.watch = None;
                if error.must_list() { Ok(None) } else { Err(error) }
            }
        }
    }
}

fn seen(event: &Event) -> Option<Leader> {
    match event {
        Event::Put(entry) => Some(leader(entry)),
        Event::Deleted { .. } => None,
    }
}

fn leader(entry: &Entry) -> Leader {
    Leader { candidate: entry.value.clone(), term: entry.created.0 }
}
