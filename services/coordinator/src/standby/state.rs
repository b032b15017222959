//! The leader's copy of a standby's state. Each phase is written to the object store first, so a
//! promotion survives the loss of the coordination store.

use crate::jobs::Jobs;
use ax_cluster::{
    replication::{Replicated as _, read_all, write_to},
    standby::{STATE_ID, StandbyState, copied_until_ms},
};
use ax_coordination::Expect;
use ax_model::{CodedError, now_ms};
use ax_snapshots::Progress;
use std::time::Duration;
use tokio::{
    sync::{Mutex, watch},
    time::sleep,
};

/// Interval between reports, and delay before a retry.
const PAUSE: Duration = Duration::from_secs(1);

/// The work that can fail independently.
#[derive(Clone, Copy)]
pub(super) enum Step {
    Records,
    Index,
}

#[derive(Default)]
pub(super) struct State {
    current: watch::Sender<Current>,
    /// The last value that was written. The lock keeps the writes in order.
    saved: Mutex<Option<StandbyState>>,
}

#[derive(Default)]
struct Current {
    /// `None` until it has been loaded.
    state: Option<StandbyState>,
    /// The last failure of each [`Step`].
    failures: [String; 2],
}

impl State {
    /// Reads the state from both stores, retrying until that succeeds.
    pub async fn load(&self, jobs: &Jobs) {
        while let Err(fault) = self.try_load(jobs).await {
            tracing::warn!(%fault, "cannot read the state of the standby region; retrying");
            sleep(3 * PAUSE).await;
        }
    }

    async fn try_load(&self, jobs: &Jobs) -> Result<(), CodedError> {
        let backup = read_all::<StandbyState>(&jobs.backups.store, u64::MAX).await?.pop();
        let stored = jobs.cluster().get::<StandbyState>(STATE_ID).await?.map(|row| row.value);
        let newest = backup.into_iter().chain(stored).max_by_key(|state| state.number);
        let state = newest.unwrap_or_default();
        jobs.cluster().put_guarded(&state, Expect::Any, jobs.guard.clone()).await?;
        self.current.send_modify(|current| current.state = Some(state));
        Ok(())
    }

    /// Waits until the state has been loaded, and returns it.
    pub async fn loaded(&self) -> StandbyState {
        self.reached(0).await;
        self.current.borrow().state.clone().unwrap_or_default()
    }

    /// Waits until the standby is at least in `phase`.
    pub async fn reached(&self, phase: u64) {
        let is_reached =
            |current: &Current| current.state.as_ref().is_some_and(|state| state.number >= phase);
        _ = self.current.subscribe().wait_for(is_reached).await; // the sender is in `self`
    }

    /// Changes the loaded state. [`Self::report`] writes the change.
    pub fn update(&self, change: impl FnOnce(&mut StandbyState)) {
        self.current.send_modify(|current| _ = current.state.as_mut().map(change));
    }

    /// Records the result of a step, and returns whether it has succeeded.
    pub fn note(&self, step: Step, result: Result<(), CodedError>) -> bool {
        let failure = match &result {
            Ok(()) => String::new(),
            Err(fault) if fault.hint.is_empty() => fault.to_string(),
            Err(fault) => format!("{fault}; {}", fault.hint),
        };
        self.current.send_modify(|current| {
            let last = &mut current.failures[step as usize];
            if last.is_empty() && !failure.is_empty() {
                tracing::warn!(failure, "cannot copy from the primary; retrying");
            }
            *last = failure;
        });
        result.is_ok()
    }

    /// Enters a later phase.
    pub async fn advance(&self, jobs: &Jobs, phase: u64, primary: &str) -> Result<(), CodedError> {
        let mut saved = self.saved.lock().await;
        let backup = StandbyState { number: phase, primary: primary.into(), ..Default::default() };
        if !write_to(&jobs.backups.store, StandbyState::KIND, &backup).await? {
            return Err(super::refused("this standby's store records another primary"));
        }
        let state = StandbyState { number: phase, primary: backup.primary, ..self.loaded().await };
        jobs.cluster().put_guarded(&state, Expect::Any, jobs.guard.clone()).await?;
        self.update(|current| (current.number, current.primary) = (phase, primary.to_owned()));
        *saved = Some(state);
        Ok(())
    }

    /// Writes each change to the coordination store, and exports the lag. Never returns.
    pub async fn report(&self, jobs: &Jobs, progress: &Progress) {
        let (began_ms, _lag) = (now_ms(), LagGauge);
        loop {
            let mut saved = self.saved.lock().await;
            let state = self.with_activity(progress);
            LagGauge::set(now_ms() - copied_until_ms(&state).unwrap_or(began_ms));
            if saved.as_ref() != Some(&state) {
                match jobs.cluster().put_guarded(&state, Expect::Any, jobs.guard.clone()).await {
                    Ok(_) => *saved = Some(state),
                    Err(error) => tracing::debug!(%error, "cannot report the lag; retrying"),
                }
            }
            drop(saved);
            sleep(PAUSE).await;
        }
    }

    fn with_activity(&self, progress: &Progress) -> StandbyState {
        let (current, (done, total)) = (self.current.borrow(), progress.bytes());
        let (bytes_done, bytes_total) = if done < total { (done, total) } else { (0, 0) };
        let failure = current.failures.iter().find(|failure| !failure.is_empty());
        StandbyState {
            failure: failure.cloned().unwrap_or_default(),
            bytes_done,
            bytes_total,
            ..current.state.clone().unwrap_or_default()
        }
    }
}

/// Resets the gauge when this process stops leading a standby.
struct LagGauge;

impl LagGauge {
    fn set(lag_ms: i64) {
        metrics::gauge!("ax_coordinator_standby_lag_seconds").set(lag_ms.max(0) as f64 / 1000.0);
    }
}

impl Drop for LagGauge {
    fn drop(&mut self) {
        Self::set(0);
    }
}
