//! A live copy of the state of a standby region.

use super::{PROMOTED, STATE_ID, StandbyState, copied_until_ms};
use crate::{Cluster, Table, replication::Replicated as _};
use ax_model::{Code, CodedError, now_ms};
use ax_store::{RecordId, Store};
use std::time::Duration;
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

/// Interval at which the object store is checked for a promotion, in case the coordination store is
/// unavailable or has lost its data.
const CHECK_EVERY: Duration = Duration::from_secs(10);
/// How long a starting process waits for the state. Until it arrives, the cluster is a standby.
const KNOWN_WITHIN: Duration = Duration::from_secs(2);

/// Tells whether this cluster is a standby, and how far it is behind. The default is a primary.
/// Cheap to clone. The background task stops at a promotion, or when the last clone is dropped.
#[derive(Debug, Clone, Default)]
pub struct StandbyWatch(Option<Followed>);

#[derive(Debug, Clone)]
struct Followed {
    state: watch::Receiver<StandbyState>,
    max_age: Duration,
}

impl StandbyWatch {
    /// Starts watching. `max_age` limits the age of a standby's permissions, and is `None` if the
    /// cluster is not configured as a standby.
    pub async fn follow(cluster: &Cluster, store: Store, max_age: Option<Duration>) -> Self {
        let Some(max_age) = max_age else { return Self::default() };
        let (sender, mut state) = watch::channel(StandbyState::default());
        let table = cluster.table();
        tokio::spawn(async move {
            tokio::select! {
                () = sender.closed() => return,
                () = follow_table(table, &sender) => {}
                () = find_promotion(&store) => {}
            }
            sender.send_modify(|state| state.number = PROMOTED);
        });
        _ = timeout(KNOWN_WITHIN, state.changed()).await;
        Self(Some(Followed { state, max_age }))
    }

    /// Returns the state of a standby, or `None` if this cluster is a primary.
    pub fn state(&self) -> Option<StandbyState> {
        let state = self.0.as_ref()?.state.borrow();
        (state.number < PROMOTED).then(|| state.clone())
    }

    /// Checks whether this cluster is a standby.
    pub fn is_standby(&self) -> bool {
        self.0.as_ref().is_some_and(|followed| followed.state.borrow().number < PROMOTED)
    }

    /// Waits until this cluster is a primary.
    pub async fn promoted(&self) {
        let Some(mut state) = self.0.as_ref().map(|followed| followed.state.clone()) else {
            return;
        };
        if state.wait_for(|state| state.number >= PROMOTED).await.is_err() {
            std::future::pending::<()>().await; // the runtime is shutting down
        }
    }

    /// Fails if this cluster is a standby.
    pub fn check_writable(&self) -> Result<(), CodedError> {
        if !self.is_standby() {
            return Ok(());
        }
        Err(CodedError::new(Code::StandbyRefused, "this standby region is read-only")
            .hint("make the change in the primary region, or run `ax promote` if it is lost"))
    }

    /// Fails if this is a standby that has no copy yet, or that may have missed a revocation or a
    /// purge for too long.
    pub fn check_fresh(&self) -> Result<(), CodedError> {
        let (Some(followed), Some(state)) = (&self.0, self.state()) else { return Ok(()) };
        if copied_until_ms(&state).is_none() {
            return Err(Self::no_copy());
        }
        let age_seconds =
            u64::try_from((now_ms() - state.permissions_as_of_ms) / 1000).unwrap_or(0);
        if age_seconds < followed.max_age.as_secs() {
            return Ok(());
        }
        let message = format!(
            "this standby region last confirmed its permissions and purges {age_seconds} s ago"
        );
        Err(CodedError::new(Code::PermissionsStale, message)
            .hint("use the primary region; if it is lost, run `ax promote` with the admin token"))
    }

    /// Returns the error for a read before the first copy is complete.
    pub fn no_copy() -> CodedError {
        CodedError::new(Code::StandbyBehind, "this standby region has no copy of the index yet")
            .hint("`ax status` shows the progress")
    }
}

/// Passes on each change, and returns at a promotion.
async fn follow_table(mut table: Table<StandbyState>, sender: &watch::Sender<StandbyState>) {
    loop {
        table.changed().await;
        match table.rows().get(STATE_ID).cloned() {
            Some(state) if state.number >= PROMOTED => return,
            // A coordination store that has lost this record has lost the permissions too.
            state => _ = sender.send_replace(state.unwrap_or_default()),
        }
    }
}

/// Returns once the object store has recorded a promotion.
async fn find_promotion(store: &Store) {
    let (kind, id) = (StandbyState::KIND, RecordId::of(STATE_ID));
    while !matches!(store.has_record_version(kind, id, PROMOTED).await, Ok(true)) {
        sleep(CHECK_EVERY).await;
    }
}
