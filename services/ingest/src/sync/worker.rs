//! Keeps one repository in sync, and holds its open source and last emitted state.

use super::{
    control::Control,
    deps::Deps,
    emission::{Emission, Emitted},
    emptied,
    fetch_timeout::{unreachable, within_timeout},
    history::{HistoryIndex, Scope},
    incomplete,
    last_sync::{Fingerprint, LastSync, Unchanged, watch},
    local_mirror::LocalMirror,
    removal::{drop_folders, remove},
    report::{Outcome, SyncReport},
    source_options::{phase, snapshot_options, source_config},
    standby::Standby,
    takeover::Takeover,
};
use crate::{
    IngestConfig, IngestError, checkpoint,
    monitors::{DeferredPushes, Push, branch_selection},
    plan::{self, Known, Step},
};
use ax_content::purged_blobs;
use ax_git::{
    SourceError,
    progress::Phase,
    source::{Mirror, Snapshot, Source, SourceLocation, directory::DirectorySource},
    state::RepositoryState,
    tree_diff::read_verified,
};
use ax_model::{RepoName, VersionToken, now_ms};
use ax_proto::cluster::{IngestCheckpoint, Registration, SourceNotes};
use ax_telemetry::try_blocking;
use parking_lot::Mutex;
use std::{
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};
use tracing::Instrument;

/// Number of emissions between two deletions of old trees.
const COLLECT_EVERY: u32 = 64;

/// Runs the sync steps for one repository.
pub struct Worker {
    name: RepoName,
    registration: Registration,
    /// The source, shared with the blocking thread that reads it. `None` while it is closed.
    source: Arc<Mutex<Option<Source>>>,
    last_sync: Option<LastSync>,
    num_emissions: u32,
    has_scanned: bool,
    pub(super) has_resumed: bool,
    /// The notes of the last scan, which steps without a scan report again.
    notes: SourceNotes,
    scan_duration: Duration,
    /// Whether the OS reports every change made since the last check or scan started.
    is_watched: bool,
    history: HistoryIndex,
    deferred: DeferredPushes,
    pub(crate) standby: Standby,
}

/// Result of a scan.
pub(super) struct Scan {
    pub(super) snapshot: Snapshot,
    fingerprint: Fingerprint,
    is_watched: bool,
    took: Duration,
}

impl Worker {
    /// Creates a worker for a registration.
    pub fn new(registration: Registration) -> Result<Self, IngestError> {
        let name = RepoName::new(registration.name.clone()).map_err(|error| {
            IngestError::Source(SourceError::BadRegistration(error.to_string()))
        })?;
        Ok(Self {
            name,
            registration,
            source: Arc::default(),
            last_sync: None,
            num_emissions: 0,
            has_scanned: false,
            has_resumed: false,
            notes: SourceNotes::default(),
            scan_duration: Duration::ZERO,
            is_watched: false,
            history: HistoryIndex::default(),
            deferred: DeferredPushes::default(),
            standby: Standby::default(),
        })
    }

    /// Returns the repository name.
    pub fn name(&self) -> &RepoName {
        &self.name
    }

    /// Returns the worker's registration.
    pub fn registration(&self) -> &Registration {
        &self.registration
    }

    /// Returns how long the last step spent reading the repository, which determines the delay
    /// before the next step. It is zero after an initial clone, and after the first scan of a git
    /// repository, which runs with cold caches: neither should delay a push that follows an import.
    /// It excludes the emission and time spent waiting for backends, which the next step may not
    /// need.
    pub fn scan_duration(&self) -> Duration {
        self.scan_duration
    }

    /// Checks whether the worker can stay idle until the OS reports a change.
    pub fn is_watched(&self) -> bool {
        self.is_watched && self.last_sync.is_some()
    }

    /// Reads the repository and emits any changes.
    pub async fn step(
        &mut self,
        deps: &Deps,
        config: &IngestConfig,
        control: &Control,
    ) -> Result<SyncReport, IngestError> {
        self.run(deps, config, control, Scope::Push).await
    }

    /// Checks whether commits are waiting for [`Self::continue_history`].
    pub fn has_waiting_commits(&self) -> bool {
        self.history.has_work()
    }

    /// Emits waiting commits for about half a second, without looking for new ones.
    pub async fn continue_history(
        &mut self,
        deps: &Deps,
        config: &IngestConfig,
        control: &Control,
    ) -> Result<SyncReport, IngestError> {
        self.run(deps, config, control, Scope::Backlog).await
    }

    async fn run(
        &mut self,
        deps: &Deps,
        config: &IngestConfig,
        control: &Control,
        scope: Scope,
    ) -> Result<SyncReport, IngestError> {
        let started = Instant::now();
        (self.scan_duration, self.has_resumed) = (Duration::ZERO, false);
        control.progress.set_notes(self.notes.clone());
        let mut result = match scope {
            Scope::Push => self.try_step(deps, config, control).await,
            Scope::Backlog => {
                Ok(SyncReport::new(Outcome::UpToDate, VersionToken::new(deps.generation)))
            }
        };
        if result.is_ok() {
            let revision = self.last_sync.as_mut().and_then(|last| last.revision.as_mut());
            let context = (deps, config, &control.capacity.monitor_checks);
            let repo = (&self.name, &self.registration);
            result = self.deferred.sync(context, repo, revision).await.and(result);
        }
        if let Ok(report) = &mut result
            && self.history.is_due(&self.registration, scope)
        {
            let is_import = self.history.progress().is_none_or(|before| !before.is_complete);
            let synced =
                self.history.sync((deps, config, control), &self.registration, scope).await;
            match synced {
                Ok(saved) => saved.apply(report, self.last_sync.as_mut(), &control.progress),
                Err(error) => result = Err(error),
            }
            if is_import && let Ok(report) = &result {
                control.progress.emitted_history(report.token.to_string());
            }
            self.notes.history = self.history.progress();
            control.progress.set_notes(self.notes.clone());
        }
        match &mut result {
            Ok(report) => report.took = started.elapsed(),
            Err(error) => {
                self.last_sync = None;
                if let Some(mut source) = self.source.try_lock() {
                    *source = None; // it may have been replaced, so reopen it in the next step
                }
                control.progress.fail(&error.fault());
            }
        }
        result
    }

    async fn try_step(
        &mut self,
        deps: &Deps,
        config: &IngestConfig,
        control: &Control,
    ) -> Result<SyncReport, IngestError> {
        if self.registration.removed {
            let span = tracing::info_span!("append", otel.kind = "producer", repo = %self.name);
            let removal = remove(deps, config, control, &self.name, &self.registration);
            return removal.instrument(span).await;
        }
        config.filter.require_ready().map_err(IngestError::Filter)?;
        self.last_sync.take_if(|last| last.state.limits.filters != config.filter.stamp());
        if self.is_unchanged(deps, control).await? {
            return Ok(SyncReport::new(Outcome::UpToDate, VersionToken::new(deps.generation)));
        }
        let resumed = self.resume(deps, config, control).await?;
        self.has_resumed = resumed.is_some();
        let scanning = || Box::pin(self.scan(deps, config, control, false));
        let Scan { snapshot, fingerprint, is_watched, took } =
            match (resumed, LocalMirror::of(deps, config, &self.registration)) {
                (Some(scan), _) => scan,
                (None, Some(mirror)) => mirror.announce_after(scanning()).await?,
                (None, None) => scanning().await?,
            };
        (self.scan_duration, self.is_watched, self.has_scanned) = (took, is_watched, true);
        self.notes = SourceNotes { history: self.history.progress(), ..snapshot.notes.clone() };
        control.progress.set_notes(self.notes.clone());
        control.progress.set_tags(snapshot.tags.clone());
        let report = self.emit_changes(deps, config, control, snapshot).await?;
        let works_closed = fingerprint.works_closed();
        if let Some(last_sync) = &mut self.last_sync {
            last_sync.fingerprint = Arc::new(fingerprint);
        }
        if (self.is_watched() || (works_closed && self.last_sync.is_some()))
            && let Some(mut source) = self.source.try_lock()
        {
            *source = None; // thousands of open sources would use a lot of memory
        }
        Ok(report)
    }

    /// Cheaply checks whether the source is unchanged since it was last fully emitted.
    async fn is_unchanged(&mut self, deps: &Deps, control: &Control) -> Result<bool, IngestError> {
        let Some(last_sync) = &mut self.last_sync else { return Ok(false) };
        let is_old = last_sync.at.elapsed() > control.trust_for;
        let (started, before) = (Instant::now(), last_sync.fingerprint.clone());
        let (name, source) = (self.name.clone(), self.source.clone());
        let watcher = control.watcher.clone();
        let checking =
            try_blocking(move || before.check(&name, &source, watcher.as_deref(), is_old));
        let Some(Unchanged { is_watched, fingerprint }) = checking.await? else {
            return Ok(false);
        };
        (self.scan_duration, self.is_watched) = (started.elapsed(), is_watched);
        if is_old {
            if !last_sync.is_in_checkpoint(&self.name, deps).await? {
                return Ok(false);
            }
            last_sync.at = Instant::now();
        }
        last_sync.fingerprint = fingerprint;
        control.progress.set_version(&last_sync.version); // nothing is missing, or a full read would run
        Ok(true)
    }

    /// Runs a full check: fetches the remote, if any, and reads the refs or scans the directory.
    pub(super) async fn scan(
        &self,
        deps: &Deps,
        config: &IngestConfig,
        control: &Control,
        skips_fetch: bool,
    ) -> Result<Scan, IngestError> {
        let spread = deps.effective_spread(config, &self.registration);
        let (shared, registration) = (self.source.clone(), self.registration.clone());
        let (name, stop) = (self.name.clone(), control.stop.clone());
        let remote =
            matches!(SourceLocation::parse(&registration.source), Ok(SourceLocation::Remote(_)));
        let clones = remote && Mirror::is_fresh(&config.data_dir, &name, &registration.source);
        let path = Path::new(&registration.source);
        let is_folder = !remote && !ax_common::git::is_repository(path);
        let is_new_folder = is_folder && DirectorySource::is_fresh(&config.data_dir, &name, path);
        if clones || is_new_folder {
            control.progress.begin();
        }
        control.progress.enter(phase(&registration.source, remote, clones), "");
        // If only the listing is missing, as after a takeover, the scan must read the files to find
        // out which of them the stream already has.
        let defer_reads = is_new_folder && self.is_first_import(deps).await?;
        if defer_reads {
            self.emit_preview(deps, config, control).await?;
            control.progress.enter(Phase::Scanning, "");
        }
        let capacity = &control.capacity;
        let _permit = if clones { capacity.import_permit(&control.stop).await } else { None };
        let is_first_local = !remote && !is_folder && !self.has_scanned;
        let _turn = if is_first_local { capacity.first_scan_permit().await } else { None };
        let is_timed = !clones && (self.has_scanned || is_folder);
        let (settings, watcher) = (config.clone(), control.watcher.clone());
        let progress = control.progress.clone();
        let scanning = try_blocking(move || {
            let started = Instant::now();
            // A fetch that hangs past its timeout still holds the lock, so fail immediately.
            let Some(mut shared) = shared.try_lock() else {
                return Err(unreachable(&registration, "the previous fetch is still running"));
            };
            let source = match &mut *shared {
                Some(source) => source,
                none => none.insert(Source::open(
                    &source_config(&settings, &registration),
                    &name,
                    &registration.source,
                )?),
            };
            let is_watched = watch(watcher.as_deref(), &name, source);
            // Take the fingerprint before the snapshot, so that the next check finds any change in
            // between.
            let fingerprint = Fingerprint::of(source)?;
            let mut options = snapshot_options(&settings, &registration, spread, defer_reads);
            options.skips_fetch = skips_fetch;
            let mut snapshot = source.snapshot(&options, &stop, &progress)?;
            let is_whole = snapshot.missing.is_empty() && snapshot.lack.is_empty();
            let is_watched = is_watched && is_whole;
            // A failed submodule fetch may succeed next time, even if nothing changes locally.
            let known = if snapshot.lack.is_empty() { fingerprint } else { Fingerprint::default() };
            let fingerprint = known.awaits(std::mem::take(&mut snapshot.missing));
            let took = if is_timed { started.elapsed() } else { Duration::ZERO };
            Ok(Scan { snapshot, fingerprint, is_watched, took })
        });
        within_timeout(&self.registration, config, &control.stop, scanning).await
    }

    /// Checks whether no emission has completed since the repository was registered.
    async fn is_first_import(&self, deps: &Deps) -> Result<bool, IngestError> {
        let stored = deps.records.load(&self.name).await?;
        Ok(stored.is_none_or(|stored| stored.value.at_ms == 0 || stored.value.removed_at_ms > 0))
    }

    /// Emits the differences between the stream and the snapshot.
    async fn emit_changes(
        &mut self,
        deps: &Deps,
        config: &IngestConfig,
        control: &Control,
        snapshot: Snapshot,
    ) -> Result<SyncReport, IngestError> {
        control.progress.lacks(snapshot.lack.clone());
        let is_current = |last_sync: &LastSync| {
            last_sync.state == snapshot.target && last_sync.at.elapsed() <= control.trust_for
        };
        let nothing = SyncReport::new(Outcome::UpToDate, VersionToken::new(deps.generation));
        if let Some(last_sync) = self.last_sync.as_ref().filter(|last_sync| is_current(last_sync)) {
            control.progress.set_version(&last_sync.version);
            return Ok(nothing);
        }
        let stored = deps.records.load(&self.name).await?;
        let version =
            stored.as_ref().map(|stored| stored.value.version.clone()).unwrap_or_default();
        control.progress.set_version(&version);
        let log_id = deps.log.log_id().await?;
        let known = checkpoint::read(stored.as_ref().map(|stored| &stored.value), &log_id);
        let before = stored.as_ref().map(|stored| &stored.value);
        self.check_safe_to_emit(deps, config, &snapshot, before).await?;
        self.history.note_checkpoint(before);
        self.deferred.is_stale |= before.is_some_and(DeferredPushes::are_in);
        let step = match plan::plan(&known, &snapshot.target, now_ms()) {
            Step::Emit(step) => step,
            Step::Nothing if known.unreadable.listed.is_empty() => {
                self.remember(snapshot.target, version, stored.map(|stored| stored.revision));
                return Ok(nothing);
            }
            Step::Nothing => match self.is_any_readable_now(&snapshot, &known).await? {
                true => plan::retry_unreadable(&known, &snapshot.target),
                false => {
                    control.progress.lacks(incomplete::describe(&snapshot, &known.unreadable));
                    return Ok(nothing);
                }
            },
        };
        let takeover = Takeover::of(deps.records.holder(), before, now_ms());
        let repo = snapshot.repo.clone();
        let has_placeholders = snapshot.files.as_ref().is_some_and(|files| files.has_deferred());
        let emission = Emission {
            push: Push::since(
                before,
                &snapshot,
                &self.registration,
                &config.filter,
                self.last_sync.is_none(),
            ),
            branch_selection: branch_selection(&self.registration),
            takeover,
            deps,
            config,
            control,
            name: &self.name,
            source: &self.registration.source,
            purged: purged_blobs::purged_blob_ids(&self.registration),
            snapshot,
            log_id,
            known,
            stored,
        };
        let span = tracing::info_span!("append", otel.kind = "producer", repo = %self.name);
        let emitted = emission.run(step).instrument(span).await;
        let Emitted { report, state, is_whole, revision, has_deferred } =
            emitted.map_err(|error| incomplete::with_remedy(error, &repo))?;
        self.deferred.is_stale |= has_deferred;
        self.num_emissions += 1;
        if has_placeholders || self.num_emissions.is_multiple_of(COLLECT_EVERY) {
            self.collect_trees(&state).await;
        }
        match is_whole {
            true => self.remember(state, report.token.to_string(), Some(revision)),
            false => self.last_sync = None, // the next step retries the unreadable files
        }
        Ok(report)
    }

    /// Fails if a filter was lost, or if the source looks like an empty mount point. Uses the
    /// checkpoint even if it belongs to an earlier change stream, because the index still has that
    /// content.
    pub(super) async fn check_safe_to_emit(
        &self,
        deps: &Deps,
        config: &IngestConfig,
        snapshot: &Snapshot,
        before: Option<&IngestCheckpoint>,
    ) -> Result<(), IngestError> {
        let filter = &config.filter;
        // A new repository has no checkpoint, but needs the same filters as the other repositories.
        for used in [ax_content::UsedFilters::of(before), deps.records.used_filters().await?] {
            filter.require_none_lost(&used).map_err(IngestError::Filter)?;
        }
        match (before, snapshot.totals) {
            (Some(before), Some(folder)) => {
                emptied::check_folder(&self.registration, before, folder.num_files, now_ms())
            }
            _ => Ok(()),
        }
    }

    /// Clears the cached state and deletes the mirror, for a purge or a handover to another
    /// process.
    pub(crate) async fn discard_copies(
        &mut self,
        config: &IngestConfig,
    ) -> Result<(), IngestError> {
        self.reset();
        self.standby = Standby::default();
        drop_folders(config, &self.name, &self.registration.source).await
    }

    /// Closes the source, and clears the state that only an owner needs.
    pub(crate) fn reset(&mut self) {
        (self.source, self.last_sync, self.has_scanned) = (Arc::default(), None, false);
        (self.history, self.deferred) = Default::default();
    }

    /// Checks whether any unreadable file has become readable. Objects can reappear when a partly
    /// deleted repository is restored, an alternate is mounted, or a pack is repaired.
    async fn is_any_readable_now(
        &self,
        snapshot: &Snapshot,
        known: &Known,
    ) -> Result<bool, IngestError> {
        let (trees, listed) = (snapshot.trees.clone(), known.unreadable.listed.clone());
        try_blocking(move || {
            let repo = trees.to_thread_local();
            let is_there = |blob| read_verified(&repo, blob, gix::objs::Kind::Blob).is_ok();
            Ok(listed.into_iter().any(|file| is_there(file.blob)))
        })
        .await
    }

    /// Records that `state` has been fully emitted.
    fn remember(&mut self, state: RepositoryState, version: String, revision: Option<u64>) {
        let (fingerprint, at) = (Arc::default(), Instant::now());
        self.last_sync = Some(LastSync { state, version, revision, fingerprint, at });
    }

    /// Deletes old trees generated by directory scans or submodule joins.
    async fn collect_trees(&self, state: &RepositoryState) {
        let roots = state.branches.iter().map(|branch| branch.tree).collect::<Vec<_>>();
        let source = self.source.clone();
        let collected = try_blocking(move || match source.lock().as_ref() {
            Some(source) => source.collect(&roots).map_err(IngestError::from),
            None => Ok(0),
        });
        if let Err(error) = collected.await {
            tracing::warn!(repo = %self.name, %error, "cannot delete old trees");
        }
    }
}
