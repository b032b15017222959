//! Handles a finished step: schedules the next one and reports the outcome.

use super::{
    IngestService, Slot, chance,
    log_outcome::log_outcome,
    progress_report::{show, show_end},
    step::Finished,
};
use crate::{
    IngestError, Outcome,
    scheduler::{Check, Ended},
    sync::Worker,
};
use ax_git::progress::Progress;
use ax_model::now_ms;
use tokio::task::{Id, JoinError};

impl IngestService {
    pub(super) async fn ended(&mut self, done: Result<(Id, Finished), JoinError>) {
        match done {
            Ok((task, finished)) => {
                self.running.remove(&task);
                self.finished(finished).await;
            }
            Err(error) => {
                if let Some(name) = self.running.remove(&error.id()) {
                    self.panicked(&name, error).await;
                }
            }
        }
    }

    /// Handles a panic in a step. The worker and the claim are lost, so the repository gets new
    /// ones after a delay. Other repositories are unaffected.
    async fn panicked(&mut self, name: &str, panic: JoinError) {
        self.history.running.take_if(|running| running == name);
        let error = IngestError::Internal(format!("an ingest step panicked: {panic}"));
        tracing::error!(repo = name, %error, "internal error");
        self.scheduler.finished(name, Ended::Failed, self.begun.elapsed(), chance());
        let Some(slot) = self.slots.get_mut(name) else { return };
        let Ok(worker) = Worker::new(slot.registration.clone()) else { return };
        let progress = Progress::new(worker.name().clone(), now_ms())
            .for_registration(slot.registration.number);
        progress.fail(&error.fault());
        slot.worker = Some(worker);
        log_outcome(name, &Err(error), std::mem::replace(&mut slot.failed, true));
        show(&self.deps, &self.shared, &progress).await;
    }

    async fn finished(&mut self, finished: Finished) {
        let Finished { name, worker, claim, result, progress, took, causes } = finished;
        let is_backlog = self.history.running.take_if(|running| *running == name).is_some();
        let Some(result) = result else { return self.claimed_elsewhere(&name, worker) };
        let changed = |slot: &Slot| slot.registration != *worker.registration();
        let superseded = result.is_err() && self.slots.get(&name).is_some_and(changed);
        let found_changes = matches!(&result, Ok(report) if report.outcome != Outcome::UpToDate);
        let (took_check, is_watched) = (worker.scan_duration(), worker.is_watched());
        let check = Check { took: took_check, found_changes, is_watched };
        let ended =
            if result.is_ok() || superseded { Ended::Succeeded(check) } else { Ended::Failed };
        if let Err(error) = &result {
            self.shared.pacing.note_failure(&worker.registration().source, error);
        }
        self.update_pace(&name, self.begun.elapsed());
        if is_backlog && result.is_ok() {
            self.scheduler.give_back(&name);
        } else if worker.has_resumed() && result.is_ok() {
            let is_listed = self.shared.is_listed(worker.registration());
            self.scheduler.resumed(&name, is_listed, self.begun.elapsed());
        } else {
            self.scheduler.finished(&name, ended, self.begun.elapsed(), chance());
        }
        metrics::histogram!("ax_ingest_step_seconds").record(took.as_secs_f64());
        let removed = matches!(&result, Ok(report) if report.outcome == Outcome::Removed);
        let Some(slot) = self.slots.get_mut(&name) else { return };
        slot.claim = claim;
        slot.take_back(worker);
        match &result {
            Ok(report) => {
                slot.last_emission = report.traceparent.clone().or(slot.last_emission.take())
            }
            // The retry keeps the same causes.
            Err(_) => causes.contexts().iter().for_each(|cause| slot.causes.note(cause)),
        }
        if superseded {
            let is_new = self.slots.get(&name).is_some_and(|slot| self.is_new(&slot.registration));
            self.scheduler.set_new(&name, is_new);
            return; // not a failure: cancelled by a registration change, and already due again
        }
        let was_failed = std::mem::replace(&mut slot.failed, result.is_err());
        log_outcome(&name, &result, was_failed);
        if removed {
            self.slots.remove(&name);
            self.orphans.retain(|known| *known != name);
            self.scheduler.retain(|known| known != name);
            self.shared.progress.send_modify(|all| drop(all.remove(&name)));
            self.shared.registrations.lock().remove(&name); // so re-registering is seen as a change
            return self.refresh().await;
        }
        if matches!(&result, Ok(report) if report.outcome == Outcome::UpToDate) {
            progress.rest();
        }
        if is_backlog && result.is_ok() {
            // The turn did not look at the files, so any failure in the last report still applies.
            let failure = self.shared.progress.borrow().get(&name).map(|last| last.failure.clone());
            progress.lacks(failure.unwrap_or_default());
            progress.rest();
        }
        self.note_waiting_commits(&name);
        show_end(&self.deps, &self.shared, &progress).await;
    }

    fn claimed_elsewhere(&mut self, name: &str, worker: Worker) {
        self.shared.progress.send_if_modified(|all| all.remove(name).is_some());
        let now = self.begun.elapsed();
        self.scheduler.finished(name, Ended::ClaimedElsewhere, now, chance());
        if worker.standby.has_mirror() {
            self.scheduler.set_new(name, false);
        }
        self.keep_unchecked(name, now);
        if let Some(slot) = self.slots.get_mut(name) {
            slot.take_back(worker);
        }
    }
}

impl Slot {
    /// Reuses the worker of a finished step, or creates a new one if the registration has changed.
    fn take_back(&mut self, worker: Worker) {
        self.worker = match *worker.registration() == self.registration {
            true => Some(worker),
            false => Worker::new(self.registration.clone()).ok(),
        };
    }
}
