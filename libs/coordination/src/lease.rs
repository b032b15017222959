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

/// Renewals per TTL. An attempt may take as long as the interval between attempts, so at least two
/// full attempts fit before the lease is considered lost.
const RENEWALS_PER_TTL: u32 = 3;

/// The renewal tasks of all lease keepers in this process.
static KEEPERS: LazyLock<TaskTracker> = LazyLock::new(TaskTracker::new);

/// Renews a lease until dropped, and reports its loss.
///
/// Loss is determined by the holder's clock: the lease is considered lost once `ttl` has passed
/// since the last successful renewal was sent. The store expires it no earlier than `ttl` after
/// receiving that call, so the holder always notices first.
///
/// Loss is permanent. [`is_lost`](Self::is_lost) reads the clock directly, so a process that was
/// paused (by SIGSTOP or a stalled runtime) sees the loss on its first call after resuming, before
/// any task has run. Machine suspension and clock drift cannot be detected this way, and are left
/// to fencing.
pub struct LeaseKeeper {
    id: LeaseId,
    state: Arc<watch::Sender<LeaseState>>,
    _stop: DropGuard,
}

/// The lease's validity, from its holder's point of view.
#[derive(Debug, Clone, Copy)]
struct LeaseState {
    valid_until: Instant,
    is_lost: bool,
}

impl LeaseKeeper {
    /// Acquires a lease of `ttl`, and renews it every `ttl / 3`.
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
                let _ = store.revoke(id).await; // best effort: otherwise it expires
            }
        });
        Ok(keeper)
    }

    /// Waits until every keeper in this process has been dropped and has tried to revoke its lease.
    /// A process that exits without this may remain a member, and hold its locks, for a full TTL.
    pub async fn all_ended() {
        KEEPERS.close();
        KEEPERS.wait().await;
    }

    /// Returns the lease id, for attaching keys.
    pub fn id(&self) -> LeaseId {
        self.id
    }

    /// Checks whether the lease must be considered lost. Once true, it stays true.
    pub fn is_lost(&self) -> bool {
        is_lost(&self.state)
    }

    /// Waits until the lease must be considered lost.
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

/// Renews the lease until it is lost. Returns true if the store reported it as gone.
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
        // Measure from before the request. The store restarts the TTL when the request arrives, so
        // our deadline is never later than the store's.
        let sent_at = Instant::now();
        match timeout(pause, store.renew(id)).await {
            Ok(Ok(_)) => extend(state, sent_at + ttl),
            Ok(Err(CoordinationError::LeaseGone(_))) => return true,
            Ok(Err(error)) => tracing::debug!(%error, "lease renewal failed; retrying"),
            Err(_) => tracing::debug!("lease renewal timed out; retrying"),
        }
        if is_lost(state) {
            tracing::warn!(lease = id.0, "lease lost: no renewal succeeded within the TTL");
            return false;
        }
    }
}

/// Checks the clock and marks an expired lease as lost in one atomic step, so that a late renewal
/// cannot revive a lease that was already reported as lost.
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
