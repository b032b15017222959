//! Runs one step in its own task: claims the repository, and publishes progress while it runs.

use super::{Discard, Shared, progress_report::show, trace::StepTrace};
use crate::{
    Deps, IngestConfig, IngestError, SyncReport,
    ports::Claim,
    sync::{Capacity, Control, LocalMirror, Worker},
};
use ax_git::{progress::Progress, watcher::Watcher};
use ax_model::now_ms;
use ax_telemetry::Causes;
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

/// How often progress is published.
const PUBLISH_EVERY: Duration = Duration::from_millis(500);
/// Duration after which a step publishes progress even if it has found no changes.
const LONG: Duration = Duration::from_secs(10);

/// The inputs for one step.
pub(super) struct Step {
    pub(super) deps: Deps,
    pub(super) config: IngestConfig,
    pub(super) shared: Arc<Shared>,
    pub(super) capacity: Arc<Capacity>,
    pub(super) trust_for: Duration,
    pub(super) watcher: Option<Arc<Watcher>>,
    pub(super) stop: Arc<AtomicBool>,
    pub(super) is_awaited: Arc<AtomicBool>,
    pub(super) claim: Option<Arc<dyn Claim>>,
    pub(super) discard: Option<Discard>,
    pub(super) worker: Worker,
    pub(super) trace: StepTrace,
    /// Whether the step only emits waiting commits.
    pub(super) is_backlog: bool,
}

/// A finished step.
pub(super) struct Finished {
    pub(super) name: String,
    pub(super) worker: Worker,
    pub(super) claim: Option<Arc<dyn Claim>>,
    /// Result of the step, or `None` if another process has claimed the repository.
    pub(super) result: Option<Result<SyncReport, IngestError>>,
    pub(super) progress: Arc<Progress>,
    pub(super) took: Duration,
    /// Trace contexts of the step's triggers.
    pub(super) causes: Causes,
}

impl Step {
    /// Claims the repository and runs the step.
    pub(super) async fn run(mut self) -> Finished {
        let started = Instant::now();
        let (name, number) = (self.worker.name().clone(), self.worker.registration().number);
        let selection = ax_cluster::selection_hash(self.worker.registration());
        let progress = Progress::new(name.clone(), now_ms()).for_registration(number);
        let progress = Arc::new(progress.for_selection(selection));
        let discarded = match self.discard.take() {
            Some(reply) => Some((reply, self.worker.discard_copies(&self.config).await)),
            None => None,
        };
        let was_held = self.claim.as_ref().is_some_and(|claim| !claim.is_lost());
        let result = match self.claim().await {
            Ok(Some(claim)) => {
                self.worker.standby = Default::default();
                let result = self.work(claim.clone(), !was_held, &progress, started).await;
                // The lease can outlive the claim if the coordination store is restored.
                let is_held = !matches!(result, Err(IngestError::ClaimLost));
                self.claim = is_held.then_some(claim);
                is_held.then_some(result)
            }
            Ok(None) => {
                self.stand_by().await;
                None
            }
            Err(error) => {
                progress.fail(&error.fault());
                Some(Err(error))
            }
        };
        if let Some((reply, discarded)) = discarded {
            _ = reply.send(discarded); // The purge may have stopped waiting.
        }
        let Self { worker, claim, trace, .. } = self;
        let causes = trace.ended(result.as_ref());
        let took = started.elapsed();
        let name = name.to_string();
        Finished { name, worker, claim, result, progress, took, causes }
    }

    /// Reuses the previous step's claim or acquires a new one. Returns `None` if another process
    /// has claimed or requested the repository.
    async fn claim(&mut self) -> Result<Option<Arc<dyn Claim>>, IngestError> {
        if let Some(held) = self.claim.take().filter(|claim| !claim.is_lost()) {
            if held.is_requested() {
                // A replicated mirror stays until its replacement is ready.
                if LocalMirror::of(&self.deps, &self.config, self.worker.registration()).is_none() {
                    _ = self.worker.discard_copies(&self.config).await; // A failure only wastes space.
                }
                return Ok(None);
            }
            return Ok(Some(held));
        }
        Ok(self.deps.records.claim(self.worker.name()).await?.map(Arc::from))
    }

    /// Updates or deletes this process's mirror of a repository that another process owns.
    async fn stand_by(&mut self) {
        let registration = self.worker.registration().clone();
        self.config.access.connection = self.shared.connection_account(&registration);
        let Some(mirror) = LocalMirror::of(&self.deps, &self.config, &registration) else { return };
        self.worker.reset();
        if let Err(error) = self.worker.standby.step(&mirror, &self.stop).await {
            self.shared.pacing.note_failure(&registration.source, &error);
            tracing::warn!(repo = registration.name, %error, "cannot update a standby mirror; will retry");
        }
    }

    async fn work(
        &mut self,
        claim: Arc<dyn Claim>,
        is_takeover: bool,
        progress: &Arc<Progress>,
        started: Instant,
    ) -> Result<SyncReport, IngestError> {
        let stop = self.stop.clone();
        let registration = self.worker.registration();
        let may_resume = is_takeover && self.shared.may_resume(&self.deps, registration).await;
        let control = Control {
            may_resume,
            stop: stop.clone(),
            is_awaited: self.is_awaited.clone(),
            holds_claim: Arc::new(move || !claim.is_lost() && !stop.load(Ordering::Relaxed)),
            progress: progress.clone(),
            capacity: self.capacity.clone(),
            trust_for: self.trust_for,
            watcher: self.watcher.clone(),
            also: self.trace.also(),
        };
        self.config.access.connection = self.shared.connection_account(self.worker.registration());
        let (worker, deps, config) = (&mut self.worker, &self.deps, &self.config);
        let work = async {
            if self.is_backlog {
                worker.continue_history(deps, config, &control).await
            } else {
                worker.step(deps, config, &control).await
            }
        };
        tokio::pin!(work);
        let first = (started + PUBLISH_EVERY).into();
        let mut tick = tokio::time::interval_at(first, PUBLISH_EVERY);
        tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                result = &mut work => return result,
                _ = tick.tick() => {
                    if self.is_backlog || !progress.is_import() && started.elapsed() < LONG {
                        continue; // most steps find no changes
                    }
                    let shown = show(&self.deps, &self.shared, progress);
                    tokio::select! {
                        result = &mut work => return result,
                        () = shown => {}
                    }
                }
            }
        }
    }
}
