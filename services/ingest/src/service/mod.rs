//! Keeps the registered repositories in sync. The [`Scheduler`] decides when each step runs, and
//! one [`Worker`] per repository runs it.

pub(crate) mod connected;
mod ended;
mod handle;
mod history_backlog;
mod log_outcome;
mod losses;
mod orphans;
pub(crate) mod pacing;
mod progress_report;
mod recent_pushes;
mod step;
mod trace;

pub use handle::IngestHandle;

use crate::{
    Deps, IngestConfig, IngestError,
    known_registrations::KnownRegistrations,
    ports::Claim,
    registration_diff::RegistrationDiff,
    scheduler::{Ended, Lane, Lanes, Scheduler},
    sync::{Capacity, Worker},
};
use ax_content::Filter;
use ax_git::{
    source::{Mirror, SourceLocation},
    watcher::Watcher,
};
use ax_model::RepoName;
use ax_proto::cluster::{IngestProgress, Registration};
use ax_telemetry::Causes;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use progress_report::not_shown;
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    hash::{BuildHasher, Hasher, RandomState},
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use step::{Finished, Step};
use tokio::{
    sync::{mpsc, oneshot, watch},
    task::{Id, JoinSet},
};
use tokio_util::sync::CancellationToken;
use trace::StepTrace;
use tracing::Instrument;

/// Maximum number of concurrent steps. Most steps find no changes or wait for a permit, because
/// [`Capacity`] limits large emissions. The limit for fetches is low, because each fetch holds an
/// index of the received objects in memory.
const LANES: Lanes = Lanes { local: 64, remote: 8 };
/// Timeout for record operations while a caller is waiting, such as a code host sending a webhook.
const RECORDS_TIMEOUT: Duration = Duration::from_secs(2);
/// Minimum interval between searches for checkpoints that have no registration.
const ORPHANS_EVERY: Duration = Duration::from_secs(30);
/// Minimum pause between two reloads of the registrations, per repository. A reload compares all of
/// them, so without a pause, adding many repositories one by one would take quadratic time.
const REFRESH_PAUSE_EACH: Duration = Duration::from_micros(40);

/// The ingest role.
pub struct IngestService {
    deps: Deps,
    config: IngestConfig,
    shared: Arc<Shared>,
    kicks: mpsc::Receiver<CheckRequest>,
    /// Sender for [`recent_pushes`], until the first registrations have been applied.
    startup_kicks: Option<mpsc::Sender<CheckRequest>>,
    scheduler: Scheduler,
    slots: BTreeMap<String, Slot>,
    steps: JoinSet<Finished>,
    /// Repository of each running task. This is the only way to identify it after a panic.
    running: HashMap<Id, String>,
    capacity: Arc<Capacity>,
    watcher: Option<Arc<Watcher>>,
    /// Repositories that have a checkpoint but no registration, and must be removed.
    orphans: Vec<String>,
    /// Time of the last search for orphans.
    searched_at: Option<Instant>,
    /// Repositories imported before this process started, or `None` until they are loaded.
    imported: Option<BTreeSet<String>>,
    /// The active filters, or `None` until they are loaded.
    filters: watch::Receiver<Option<Filter>>,
    history: history_backlog::HistoryBacklog,
    begun: Instant,
}

#[derive(Default)]
struct Shared {
    connections: std::sync::OnceLock<Arc<dyn connected::CodeHosts>>,
    registrations: Mutex<KnownRegistrations>,
    progress: watch::Sender<BTreeMap<String, IngestProgress>>,
    /// Paths of the local repositories that wait for their first check since the process started.
    unchecked: Mutex<BTreeMap<String, PathBuf>>,
    pacing: Arc<pacing::Pacing>,
    is_remote_poll_fixed: bool,
}

/// A request to check a repository immediately.
struct CheckRequest {
    name: String,
    /// Trace context of the cause.
    cause: Option<String>,
    /// Set if the mirror must be deleted first.
    discard: Option<Discard>,
}

/// Channel that reports to a purge whether the mirror was deleted, once the next step finishes.
type Discard = oneshot::Sender<Result<(), IngestError>>;

/// Per-repository state. `worker` is `None` while a running step owns it.
struct Slot {
    registration: Registration,
    worker: Option<Worker>,
    claim: Option<Arc<dyn Claim>>,
    stop: Arc<AtomicBool>,
    is_awaited: Arc<AtomicBool>,
    failed: bool,
    /// Triggers for the next step, other than polling.
    causes: Causes,
    /// Trace context of the last emission.
    last_emission: Option<String>,
    /// Set if the next step must delete the mirror first.
    discard: Option<Discard>,
}

impl IngestService {
    /// Creates the service and its handle. Must be called within a Tokio runtime.
    pub fn new(deps: Deps, config: IngestConfig) -> (Self, IngestHandle) {
        let (kicks_tx, kicks) = mpsc::channel(256);
        let is_remote_poll_fixed = config.is_remote_poll_fixed;
        let shared = Arc::new(Shared { is_remote_poll_fixed, ..Shared::default() });
        let backoff = ax_common::Backoff::new(config.retry_first, config.retry_max);
        let capacity = Arc::new(Capacity::new(&config, deps.records.published_offsets()));
        let records = deps.records.clone();
        let startup_kicks = Some(kicks_tx.clone());
        let handle = IngestHandle { kicks: kicks_tx, shared: shared.clone(), records };
        let service = Self {
            filters: watch::channel(Some(config.filter.clone())).1,
            deps,
            config,
            shared,
            kicks,
            startup_kicks,
            scheduler: Scheduler::new(backoff, LANES),
            slots: BTreeMap::new(),
            steps: JoinSet::new(),
            running: HashMap::new(),
            capacity,
            watcher: Watcher::new().map(Arc::new),
            orphans: Vec::new(),
            history: Default::default(),
            searched_at: None,
            imported: None,
            begun: Instant::now(),
        };
        (service, handle)
    }

    /// Uses filters that can change at runtime. Nothing is emitted until they are loaded.
    pub fn with_filters(self, filters: watch::Receiver<Option<Filter>>) -> Self {
        Self { filters, ..self }
    }

    /// Runs until `shutdown`, and returns once all running steps have finished.
    ///
    /// The future is boxed, so that it is compiled here and not in each program that runs it.
    pub fn run(self, shutdown: CancellationToken) -> BoxFuture<'static, ()> {
        Box::pin(self.run_until(shutdown))
    }

    async fn run_until(mut self, shutdown: CancellationToken) {
        let mut filters = self.filters.clone();
        let known = async { filters.wait_for(Option::is_some).await.ok()?.clone() };
        let Some(Some(filter)) = shutdown.run_until_cancelled(known).await else { return };
        self.config.filter = filter;
        let (records, watcher) = (self.deps.records.clone(), self.watcher.clone());
        let (lost_tx, mut lost) = mpsc::channel(64);
        let watching = tokio::spawn(losses::watch(self.deps.clone(), lost_tx));
        let mut orphans = tokio::time::interval(ORPHANS_EVERY);
        orphans.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        let pacing = self.shared.pacing.clone();
        let mut next_refresh = Instant::now();
        loop {
            self.start_due();
            self.continue_history();
            let next = self.scheduler.next_due();
            let wake = self.begun + next.unwrap_or(self.begun.elapsed() + ORPHANS_EVERY);
            let registrations = async {
                tokio::time::sleep_until(next_refresh.into()).await;
                records.changed().await;
            };
            tokio::select! {
                () = shutdown.cancelled() => break,
                change = next_change(registrations, &mut filters) => match change {
                    Some(filter) => self.set_filter(filter),
                    None => {
                        self.refresh().await;
                        next_refresh = Instant::now() + REFRESH_PAUSE_EACH * self.slots.len() as u32;
                    }
                },
                _ = orphans.tick() => {
                    // This visits every repository, so its interval grows with their number.
                    orphans.reset_after(ORPHANS_EVERY.max(self.scheduler.thorough_every() / 20));
                    self.find_orphans().await;
                    self.refresh().await;
                    self.drop_unregistered(); // a cancelled step may have left progress or a watch
                    self.update_paces();
                    let now = self.begun.elapsed();
                    let names = not_shown(&self.deps, &self.shared);
                    names.iter().for_each(|name| self.scheduler.recheck_soon(name, now));
                }
                Some(kick) = self.kicks.recv() => self.kicked(kick),
                () = pacing.wake.notified() => {}
                names = changed(&watcher) => {
                    let now = self.begun.elapsed();
                    names.iter().for_each(|name| self.scheduler.changed(name, now));
                    names.iter().for_each(|name| self.interrupt_history(name));
                }
                Some(name) = lost.recv() => self.restart_worker(&name),
                Some(done) = self.steps.join_next_with_id() => self.ended(done).await,
                () = tokio::time::sleep_until(wake.into()), if next.is_some() => {}
            }
        }
        watching.abort();
        self.stop().await;
    }

    /// Cancels emissions that use the old filters, and triggers a check of every repository.
    fn set_filter(&mut self, filter: Filter) {
        self.config.filter = filter;
        for (name, slot) in &self.slots {
            slot.stop.store(true, Ordering::Relaxed);
            self.scheduler.recheck(name, self.begun.elapsed());
        }
    }

    /// Replaces a repository's worker after the stream lost its changes. The old worker still
    /// treats them as emitted.
    fn restart_worker(&mut self, name: &str) {
        let Some(slot) = self.slots.get_mut(name) else { return };
        slot.worker = slot.worker.take().and_then(|_| Worker::new(slot.registration.clone()).ok());
        self.scheduler.kick(name, self.begun.elapsed());
    }

    fn kicked(&mut self, CheckRequest { name, cause, discard }: CheckRequest) {
        self.interrupt_history(&name);
        self.scheduler.kick(&name, self.begun.elapsed());
        let Some(slot) = self.slots.get_mut(&name) else { return };
        if let Some(cause) = cause {
            slot.causes.note(&cause);
        }
        if discard.is_some() {
            self.scheduler.ignore_pause(&name); // a purge must not wait for the host
        }
        slot.discard = discard.or(slot.discard.take());
    }

    async fn stop(&mut self) {
        for slot in self.slots.values() {
            slot.stop.store(true, Ordering::Relaxed);
        }
        while self.steps.join_next().await.is_some() {}
    }

    /// Reloads the registrations. Uses the cached ones while the coordination store is unavailable.
    async fn refresh(&mut self) {
        let diff = match self.deps.records.registrations().await {
            Ok(current) => {
                let known = self.shared.registrations.lock();
                RegistrationDiff::new(&known, &current, &self.orphans)
            }
            Err(error) => {
                return tracing::warn!(%error, "cannot read the registrations; using the cached ones");
            }
        };
        if !diff.is_empty() {
            if self.imported.is_none() {
                self.imported = self.imported_before().await;
            }
            self.apply(diff);
        }
        let num_registrations = self.shared.registrations.lock().len();
        metrics::gauge!("ax_ingest_repositories").set(num_registrations as f64);
    }

    /// Updates the schedule and the slots of the repositories whose registrations have changed.
    fn apply(&mut self, RegistrationDiff { changed, gone }: RegistrationDiff) {
        if !gone.is_empty() {
            gone.iter().for_each(|name| self.shared.registrations.lock().remove(name));
            self.drop_unregistered();
        }
        let now = self.begun.elapsed();
        for (name, registration) in &changed {
            let (lane, every) = self.lane_and_interval(registration);
            self.scheduler.set(name, lane, every, now);
            self.update_slot(registration, now);
            self.set_host(registration, now);
        }
        if let Some(kicks) = self.startup_kicks.take() {
            self.look_for_recent_pushes(&changed, kicks);
        }
        self.shared.registrations.lock().extend(changed);
    }

    /// Cancels the steps and drops the state of repositories that are no longer registered.
    fn drop_unregistered(&mut self) {
        // Copy the names, so that this lock is not held while the others are taken.
        let names: BTreeSet<String> = self.shared.registrations.lock().keys().cloned().collect();
        self.scheduler.retain(|name| names.contains(name));
        if let Some(watcher) = &self.watcher {
            watcher.retain(|name| names.contains(name));
        }
        self.shared.unchecked.lock().retain(|name, _| names.contains(name));
        self.slots.retain(|name, slot| {
            let keep = names.contains(name);
            slot.stop.fetch_or(!keep, Ordering::Relaxed);
            keep
        });
        self.shared.progress.send_if_modified(|all| {
            let before = all.len();
            all.retain(|name, _| names.contains(name));
            all.len() < before
        });
    }

    /// Searches for checkpoints that have no registration. This lists every checkpoint, so with
    /// thousands of repositories its interval grows with the interval between full checks.
    async fn find_orphans(&mut self) {
        let every = self.scheduler.thorough_every() / 2;
        if self.searched_at.is_some_and(|at| at.elapsed() + ORPHANS_EVERY / 2 < every) {
            return; // the next tick is closer to the due time
        }
        match orphans::find(&*self.deps.records).await {
            Ok(names) => {
                self.orphans = names;
                self.searched_at = Some(Instant::now());
            }
            Err(error) => tracing::debug!(%error, "cannot list checkpoints"),
        }
    }

    /// Checks, without reading the repository, whether it still needs its initial import.
    fn is_new(&self, registration: &Registration) -> bool {
        let Registration { name, source, removed, .. } = registration;
        let is_remote = matches!(SourceLocation::parse(source), Ok(SourceLocation::Remote(_)));
        let is_cloned = !is_remote
            || RepoName::new(name.as_str())
                .is_ok_and(|name| !Mirror::is_fresh(&self.config.data_dir, &name, source));
        let is_imported = match &self.imported {
            Some(imported) => imported.contains(name),
            None => is_remote, // depends only on the mirror
        };
        !removed && (!is_cloned || !is_imported)
    }

    /// Returns the repositories that have a complete checkpoint, or `None` on error or timeout.
    async fn imported_before(&self) -> Option<BTreeSet<String>> {
        let emitted =
            tokio::time::timeout(RECORDS_TIMEOUT, self.deps.records.emitted()).await.ok()?.ok()?;
        Some(emitted.into_iter().filter(|(_, is_whole)| *is_whole).map(|(name, _)| name).collect())
    }

    /// Creates a slot for a new registration, or updates the slot of a changed one.
    fn update_slot(&mut self, registration: &Registration, now: Duration) {
        let before = self.slots.get(&registration.name).map(|slot| &slot.registration);
        let place = |of: &Registration| (of.source.clone(), of.removed);
        if before.is_none_or(|before| place(before) != place(registration)) {
            self.scheduler.set_new(&registration.name, self.is_new(registration));
        }
        if let Some(slot) = self.slots.get_mut(&registration.name) {
            if slot.registration != *registration {
                // A running step uses the old registration. Cancel it and start the next one
                // immediately.
                slot.stop.store(true, Ordering::Relaxed);
                slot.registration = registration.clone();
                slot.worker =
                    slot.worker.take().and_then(|_| Worker::new(registration.clone()).ok());
                self.scheduler.kick(&registration.name, now);
            }
            return;
        }
        match Worker::new(registration.clone()) {
            Ok(worker) => {
                let slot = Slot {
                    registration: registration.clone(),
                    worker: Some(worker),
                    claim: None,
                    stop: Arc::default(),
                    is_awaited: Arc::default(),
                    failed: false,
                    causes: Causes::default(),
                    last_emission: None,
                    discard: None,
                };
                self.slots.insert(registration.name.clone(), slot);
            }
            Err(error) => {
                tracing::warn!(name = registration.name, %error, "ignoring an invalid registration")
            }
        }
    }

    fn lane_and_interval(&self, registration: &Registration) -> (Lane, Duration) {
        let remote =
            matches!(SourceLocation::parse(&registration.source), Ok(SourceLocation::Remote(_)));
        // When a connection hides a repository, the removal must not queue behind fetches.
        let is_hidden = registration.removed && !registration.connection.is_empty();
        let (lane, usual) = match remote && !is_hidden {
            true => (Lane::Remote, self.config.remote_poll),
            false => (Lane::Local, self.config.local_poll),
        };
        let own = registration.poll_seconds;
        (lane, if own == 0 { usual } else { Duration::from_secs(own.into()) })
    }

    fn start_due(&mut self) {
        let now = self.begun.elapsed();
        self.follow_hosts(now);
        for name in self.scheduler.take_due(now) {
            self.shared.unchecked.lock().remove(&name);
            if !self.start(&name) {
                self.scheduler.finished(&name, Ended::Failed, now, chance());
            }
        }
    }

    /// Starts a step. Returns false if there is no worker because the registration is invalid.
    fn start(&mut self, name: &str) -> bool {
        // The repository was removed and re-registered, and a step for the old registration is
        // still running. That step may be deleting the mirror, so queue this one after it.
        if self.running.values().any(|running| running == name) {
            return self.scheduler.kick(name, self.begun.elapsed());
        }
        let Some(slot) = self.slots.get_mut(name) else { return false };
        let Some(worker) = slot.worker.take() else { return false };
        (slot.stop, slot.is_awaited) = Default::default();
        let trace =
            StepTrace::begin(name, std::mem::take(&mut slot.causes), slot.last_emission.clone());
        let span = trace.span();
        let step = Step {
            deps: self.deps.clone(),
            config: self.config.clone(),
            shared: self.shared.clone(),
            capacity: self.capacity.clone(),
            trust_for: self.scheduler.thorough_every() / 2, // makes every scheduled check a full one
            watcher: self.watcher.clone(),
            stop: slot.stop.clone(),
            is_awaited: slot.is_awaited.clone(),
            claim: slot.claim.take(),
            discard: slot.discard.take(),
            is_backlog: self.history.running.as_deref() == Some(name),
            worker,
            trace,
        };
        let task = self.steps.spawn(step.run().instrument(span));
        self.running.insert(task.id(), name.to_owned());
        true
    }
}

/// Waits for the OS to report changed repositories. Never returns if there is no watcher.
async fn changed(watcher: &Option<Arc<Watcher>>) -> BTreeSet<Arc<str>> {
    match watcher {
        Some(watcher) => watcher.changed().await,
        None => std::future::pending().await,
    }
}

/// Returns a random number in `0.0..1.0`. The standard library's hash seeds suffice for jitter.
fn chance() -> f64 {
    let draw = RandomState::new().build_hasher().finish();
    draw as f64 / u64::MAX as f64
}

/// Waits for new filters, or for a change to the registrations (returned as `None`).
async fn next_change(
    registrations: impl Future<Output = ()>,
    filters: &mut watch::Receiver<Option<Filter>>,
) -> Option<Filter> {
    tokio::select! {
        biased;
        Ok(()) = filters.changed() => filters.borrow_and_update().clone(),
        () = registrations => None,
    }
}
