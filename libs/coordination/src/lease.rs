//! A lease kept alive in the background.

use crate::{Coordination, CoordinationError, LeaseId};
use std::{
    sync::{Arc, LazyLock},
    time::Duration,
};
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval_at, sleep_until, timeout},
};
use tokio_util::{
    sync::{CancellationToken, DropGuard},
    task::TaskTracker,
};

/// Renewals per ttl. An attempt may last as long as the pause between two of them. So at least two whole
/// attempts fit into a ttl before the lease counts as lost.
const RENEWALS_PER_TTL: u32 = 3;

/// The tasks of all keepers of this process.
static KEEPERS: LazyLock<TaskTracker> = LazyLock::new(TaskTracker::new);

/// Renews a lease until dropped, and reports its loss.
///
/// The holder's clock decides: the lease counts as lost when no renewal has succeeded for a whole
/// `ttl`, measured from before the last successful call was sent. The store ends it at the earliest
/// a `ttl` after it received that call, so the holder knows first.
///
/// A loss is final. [`is_lost`](Self::is_lost) reads the clock itself: a process that was stopped (SIGSTOP, a
/// stalled runtime) sees the loss with its first call after waking, before any task has run. The clock does not
/// show everything: a suspended machine or clocks that drift apart are left to fencing.
pub struct LeaseKeeper {
    id: LeaseId,
    state: Arc<watch::Sender<LeaseState>>,
    _stop: DropGuard,
}

/// The lease as its holder may rely on it.
#[derive(Debug, Clone, Copy)]
struct LeaseState {
    valid_until: Instant,
    is_lost: bool,
}

impl LeaseKeeper {
    /// Grants a lease of `ttl` and renews it every third of that.
    pub async fn start(
        store: Arc<dyn Coordination>,
        ttl: Duration,
    ) -> Result<Self, CoordinationError> {
        let granted_at = Instant::now();
        let id = store.grant(ttl).await?;
        let first = LeaseState { valid_until: granted_at + ttl, is_lost: false };
        let state = Arc::new(watch::Sender::new(first));
        let stop = CancellationToken::new();
        let keeper = Self { id, state: state.clone(), _stop: stop.clone().drop_guard() };
        KEEPERS.spawn(async move {
            let gone = tokio::select! {
                () = stop.cancelled() => false,
                gone = renew_until_lost(&*store, id, ttl, &state) => gone,
            };
            mark_lost(&state);
            if !gone {
                let _ = store.revoke(id).await; // best effort: it ends by itself otherwise
            }
        });
        Ok(keeper)
    }

    /// Returns when every keeper of this process is dropped and has tried to revoke its lease. A process that ends
    /// without waiting for this may stay a member, and hold its locks, for a whole ttl.
    pub async fn all_ended() {
        KEEPERS.close();
        KEEPERS.wait().await;
    }

    /// The lease, to tie keys to.
    pub fn id(&self) -> LeaseId {
        self.id
    }

    /// True once the lease must be taken for lost. Never false again after that.
    pub fn is_lost(&self) -> bool {
        is_lost(&self.state)
    }

    /// Returns when the lease must be taken for lost.
    pub async fn lost(&self) {
        let mut changes = self.state.subscribe();
        while !self.is_lost() {
            let valid_until = changes.borrow_and_update().valid_until;
            tokio::select! {
                () = sleep_until(valid_until) => {}
                changed = changes.changed() => if changed.is_err() { return },
            }
        }
    }
}

/// Renews until the lease is lost. True when the store has ended it.
async fn renew_until_lost(
    store: &dyn Coordination,
    id: LeaseId,
    ttl: Duration,
    state: &watch::Sender<LeaseState>,
) -> bool {
    let pause = ttl / RENEWALS_PER_TTL;
    let mut every = interval_at(Instant::now() + pause, pause.max(Duration::from_millis(1)));
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        every.tick().await;
        let sent_at = Instant::now();
        match timeout(pause, store.renew(id)).await {
            Ok(Ok(_)) => extend(state, sent_at + ttl),
            Ok(Err(CoordinationError::LeaseGone(_))) => return true,
            Ok(Err(error)) => tracing::debug!(%error, "lease renewal failed; trying again"),
            Err(_) => tracing::debug!("lease renewal timed out; trying again"),
        }
        if is_lost(state) {
            tracing::warn!(lease = id.0, "lease lost: no renewal succeeded for a whole ttl");
            return false;
        }
    }
}

/// Reads the clock, and marks the lease as lost when it is, in one step: a renewal that comes too late must not
/// revive a lease after somebody was told that it is lost.
fn is_lost(state: &watch::Sender<LeaseState>) -> bool {
    state.send_if_modified(|lease| {
        let newly = !lease.is_lost && Instant::now() >= lease.valid_until;
        lease.is_lost |= newly;
        newly
    });
    state.borrow().is_lost
}

fn extend(state: &watch::Sender<LeaseState>, valid_until: Instant) {
    state.send_if_modified(|lease| {
        let in_time = !lease.is_lost && Instant::now() < lease.valid_until;
        if in_time {
            lease.valid_until = valid_until;
        }
        in_time
    });
}

fn mark_lost(state: &watch::Sender<LeaseState>) {
    state.send_modify(|lease| lease.is_lost = true);
}
