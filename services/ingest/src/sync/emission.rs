//! Runs a planned emission and writes its checkpoint.

use super::{
    capacity::LARGE,
    control::Control,
    deps::Deps,
    incomplete,
    pending::mark_pending,
    report::{Outcome, SyncReport},
    takeover::Takeover,
};
use crate::{
    IngestConfig, IngestError, branches, checkpoint,
    emit::{self, Appender, Counted, Job, NumPaths, RecordMaker},
    plan::{self, Known, UnreadableFiles, Written},
    ports::StoredCheckpoint,
    watermarks::Watermarks,
};
use ax_git::{
    SourceError,
    progress::Phase,
    source::Snapshot,
    state::{RepositoryState, Totals},
    tree_diff::{OdbTrees, WalkError},
};
use ax_model::{BranchHead, BranchHistory, RepoName, RepositoryInfo, now_ms, without_secrets};
use ax_proto::cluster::IngestCheckpoint;
use ax_telemetry::try_blocking;
use std::{collections::BTreeSet, sync::Arc, time::Duration};

/// The inputs for one emission.
pub struct Emission<'a> {
    /// Cluster services.
    pub deps: &'a Deps,
    /// Ingest settings.
    pub config: &'a IngestConfig,
    /// Progress reporting and cancellation.
    pub control: &'a Control,
    /// Repository name.
    pub name: &'a RepoName,
    /// URL or path of the repository.
    pub source: &'a str,
    /// Purged blobs, whose text is omitted.
    pub purged: BTreeSet<gix::ObjectId>,
    /// The content to emit.
    pub snapshot: Snapshot,
    /// ID of the change stream.
    pub log_id: String,
    /// States that the stream may already contain.
    pub known: Known,
    /// The checkpoint that `known` was read from.
    pub stored: Option<StoredCheckpoint>,
    /// This process's takeover of the repository.
    pub takeover: Takeover,
    /// The push to run the monitors on.
    pub push: Option<crate::monitors::Push>,
    /// A hash of the settings that selected the branches.
    pub branch_selection: u64,
}

/// The result of an emission.
pub struct Emitted {
    /// Report for the caller of the step.
    pub report: SyncReport,
    /// The state that the stream now contains.
    pub state: RepositoryState,
    /// Whether every file could be read.
    pub is_whole: bool,
    /// Revision of the checkpoint that records `state`.
    pub revision: u64,
    /// Whether that checkpoint has pushes that monitors still have to check.
    pub has_deferred: bool,
}

/// A planned emission with its branch history, job and path counts.
struct Prepared {
    step: plan::Emission,
    history: BranchHistory,
    job: Arc<Job>,
    num_paths: NumPaths,
}

impl Emission<'_> {
    /// Emits the changes and writes the checkpoint.
    pub async fn run(self, step: plan::Emission) -> Result<Emitted, IngestError> {
        let home = self.deps.router.home_of_repo(self.name);
        self.deps.log.bounds(home).await?; // fail before the intent if the stream is down
        self.control.progress.enter(Phase::Diffing, "");
        let Prepared { step, history, job, num_paths } = self.prepare(step).await?;
        self.control.progress.expect(num_paths.all);
        let capacity = &self.control.capacity;
        let _permit = capacity.emission_permit(num_paths.all, &self.control.stop).await;
        let target = Written { state: self.snapshot.target.clone(), as_of: step.as_of };
        // Save the intent before the first append. After a crash, the next step then also compares
        // with this target, and repairs paths that were emitted here and have since been reverted.
        let revision = self.save_intent(step.needs_intent || self.takeover.is_new, &target).await?;
        let result = self.emit(&step, history, job, num_paths, revision).await;
        if let Err(error) = &result {
            self.mark_pending(&target, error).await;
        }
        result
    }

    /// Emits the files, but leaves the target pending and writes no repository record.
    pub async fn run_preview(self, step: plan::Emission) -> Result<(), IngestError> {
        self.deps.log.bounds(self.deps.router.home_of_repo(self.name)).await?; // as in `run`
        let Prepared { step, job, num_paths, .. } = self.prepare(step).await?;
        self.control.progress.expect(num_paths.all);
        let target = Written { state: self.snapshot.target.clone(), as_of: step.as_of };
        self.save_intent(true, &target).await?;
        let result = self.emit_files(&job, num_paths).await;
        if let Err(error) = &result {
            self.mark_pending(&target, error).await;
        }
        result.map(drop)
    }

    /// Marks the target as pending again after a failure. No batch is in flight any more, but some
    /// may have landed after a successor replaced the checkpoint and dropped this intent.
    async fn mark_pending(&self, target: &Written, error: &IngestError) {
        let lost = matches!(error, IngestError::Log(error) if error.is_loss());
        mark_pending(self.deps, self.name, &self.log_id, target, lost).await;
    }

    /// Counts enough paths to choose the resources for the emission. If the trees cannot be compared
    /// with a previously emitted tree, falls back to emitting everything.
    async fn prepare(&self, step: plan::Emission) -> Result<Prepared, IngestError> {
        let history = self.history(&step).await?;
        let job = Arc::new(self.job(&step, &history));
        let reason = match self.count(&job).await? {
            Ok(num_paths) => return Ok(Prepared { step, history, job, num_paths }),
            Err(error @ WalkError::OldGone(_)) => error.to_string(),
            // The oversized tree may be the target of an earlier attempt.
            Err(error @ WalkError::TooLarge(_)) if self.is_retry() => error.to_string(),
            Err(error) => return Err(walk_failure(error)),
        };
        let step = plan::emit_everything(&self.known, &self.snapshot.target, now_ms());
        let history = BranchHistory::rewritten(step.as_of);
        let job = Arc::new(self.job(&step, &history));
        self.control.progress.enter(Phase::Diffing, ""); // resets the count
        let num_paths = self.count(&job).await?.map_err(walk_failure)?;
        tracing::warn!(repo = %self.name, reason, "re-emitting the whole repository");
        Ok(Prepared { step, history, job, num_paths })
    }

    /// Checks whether an earlier emission is unfinished.
    fn is_retry(&self) -> bool {
        !self.known.pending.is_empty()
    }

    /// Counts a job's paths, up to the number that makes an emission large. A retry counts all
    /// paths, so that a tree that cannot be walked does not emit its first paths on every attempt.
    async fn count(&self, job: &Arc<Job>) -> Result<Result<NumPaths, WalkError>, IngestError> {
        let max_paths = if self.is_retry() { u64::MAX } else { LARGE };
        let (job, progress) = (job.clone(), self.control.progress.clone());
        Ok(ax_telemetry::blocking(move || job.count(max_paths, Some(&*progress))).await?)
    }

    /// Returns the branch history after this emission. It is empty if everything is rewritten.
    async fn history(&self, step: &plan::Emission) -> Result<BranchHistory, IngestError> {
        if step.rewrites {
            return Ok(BranchHistory::rewritten(step.as_of));
        }
        let complete = self.known.complete.as_ref().map(|(state, _)| state.clone());
        let (Some(complete), false) = (complete, step.everything) else {
            let rewritten = self.known.history.rewritten;
            return Ok(BranchHistory { number: step.as_of, rewritten, origins: Vec::new() });
        };
        let (trees, target) = (self.snapshot.trees.clone(), self.snapshot.target.clone());
        let (before, as_of, added) = (self.known.history.clone(), step.as_of, step.added.clone());
        let limits = emit::walk_limits(self.config, false);
        try_blocking(move || {
            let repo = ax_git::source::thread_handle(&trees);
            let (states, additions) = ((&complete, &target), (as_of, added.as_slice()));
            branches::history(&OdbTrees(&repo), limits, &before, states, additions)
                .map_err(|error| IngestError::Source(SourceError::Corrupt(error.to_string())))
        })
        .await
    }

    fn job(&self, step: &plan::Emission, history: &BranchHistory) -> Job {
        let target = &self.snapshot.target;
        let (branches, mut roots) = branches::roots(target, &step.olds, history);
        let UnreadableFiles { listed, more } = &self.known.unreadable;
        if !more {
            roots.also = listed.iter().map(|file| file.path.clone()).collect();
        }
        let complete = self.known.complete.as_ref().map(|(state, _)| state);
        let times = &self.snapshot.committed_at_ms;
        // After a filter change or a purge, use the time of the newest commit, as an import does.
        let withheld = |state: &RepositoryState| (state.limits.filters, state.limits.purged_at_ms);
        let moved_from = complete.filter(|state| withheld(state) == withheld(target));
        let now_ms = now_ms();
        let mut old_spreads = self.known.spreads();
        old_spreads.remove(&target.spread);
        Job {
            trees: self.snapshot.trees.clone(),
            git_dir: self.snapshot.repo.to_thread_local().git_dir().to_owned(),
            files: self.snapshot.files.clone(),
            roots,
            branches,
            as_of: step.as_of,
            everything: step.everything,
            sizes: step.sizes,
            notebooks: step.notebooks,
            recount: step.recount,
            old_limits: complete.map(|state| state.limits).unwrap_or_default(),
            unreadable: listed.clone(),
            purged: self.purged.clone(),
            records: RecordMaker {
                repo: self.name.clone(),
                router: self.deps.router,
                spread: target.spread,
                old_spreads,
                committed_at_ms: plan::moved_at_ms(target, times, moved_from, now_ms),
                emitted_at_ms: now_ms,
                takeover: self.takeover.number,
                traceparents: self.control.traceparents(),
            },
            blobs: self.deps.blobs.for_emission().unwrap_or_else(|| self.deps.blobs.clone()),
            config: self.config.clone(),
            stop: self.control.stop.clone(),
        }
    }

    async fn save_intent(
        &self,
        needed: bool,
        target: &Written,
    ) -> Result<Option<u64>, IngestError> {
        let revision = self.stored.as_ref().map(|stored| stored.revision);
        if !needed {
            return Ok(revision);
        }
        let before = self.stored.as_ref().map(|stored| stored.value.clone());
        let intent = checkpoint::with_pending(self.name, &self.log_id, before, target);
        self.deps.records.save(self.sign(intent), revision).await.map(Some)
    }

    /// Adds this process's takeover and its known filters to a checkpoint.
    fn sign(&self, checkpoint: IngestCheckpoint) -> IngestCheckpoint {
        let known_filters = self.config.filter.ever_installed.iter().cloned().collect();
        self.takeover.sign(IngestCheckpoint { known_filters, ..checkpoint })
    }

    async fn emit_files(
        &self,
        job: &Arc<Job>,
        num_paths: NumPaths,
    ) -> Result<(Counted, Appender), IngestError> {
        let Control { holds_claim, progress, capacity, .. } = self.control;
        let Deps { log, generation, .. } = self.deps;
        let share = capacity.share(num_paths.all, self.known.complete.is_none());
        let mut appender =
            Appender::new(log.clone(), holds_claim.clone(), *generation, self.config)
                .with_backpressure(share.backpressure);
        progress.enter(Phase::Emitting, "");
        let counted =
            emit::run(job.clone(), num_paths, &mut appender, share.memory, progress).await?;
        Ok((counted, appender))
    }

    async fn emit(
        &self,
        step: &plan::Emission,
        history: BranchHistory,
        job: Arc<Job>,
        num_paths: NumPaths,
        revision: Option<u64>,
    ) -> Result<Emitted, IngestError> {
        let (progress, log) = (&self.control.progress, &self.deps.log);
        let (counted, mut appender) = self.emit_files(&job, num_paths).await?;
        let totals = match (&self.snapshot.files, self.snapshot.totals) {
            (Some(files), Some(scanned)) => files.totals(scanned),
            _ => add(step.base, &counted),
        };
        let record = self.repository_record(&job.records, totals, history.clone());
        if step.rewrites && self.known != Known::default() {
            // Skipped on an initial import: most repositories were never in other shards, and every
            // shard would have to index the deletion.
            appender.append(job.records.leave()).await?;
        }
        // Append the repository record only after all paths are acknowledged. In a rewrite it
        // deletes the older documents, so their replacements must already be in the stream.
        appender.append(job.records.repository_record(&record, self.needs_copies(step))).await?;
        job.blobs.confirm().await?;
        let earlier = self.stored.as_ref().map(|stored| &stored.value);
        let monitored =
            crate::monitors::run(self.deps, self.push.clone(), earlier, &self.snapshot).await?;
        let state = self.emitted_state().await?;
        let token = appender.token();
        let mut watermarks = match &self.stored {
            Some(stored) if stored.value.log_id == self.log_id && !self.known.lost => {
                Watermarks::from_proto(&stored.value.marks)
            }
            _ => Watermarks::default(),
        };
        watermarks.merge(appender.watermarks());
        let watermarks = watermarks.confirmed(&**log).await?;
        let unreadable = self.unreadable(step, &counted);
        let is_whole = unreadable.listed.is_empty();
        let (name, found) = (self.name, (totals, &unreadable));
        let target = (&state, &history);
        let reached = (&token, &watermarks);
        let done = checkpoint::complete(name, &self.log_id, target, found, reached, now_ms());
        let before = self.stored.as_ref().filter(|stored| stored.value.log_id == self.log_id);
        let history = before.and_then(|stored| stored.value.history.clone());
        let done = IngestCheckpoint {
            history,
            monitored,
            branch_selection: self.branch_selection,
            ..done
        };
        let has_deferred = crate::monitors::DeferredPushes::are_in(&done);
        // Write the checkpoint last, because later steps skip whatever it records as complete. The
        // compare-and-set fails if the checkpoint has changed since the intent was saved.
        let revision = self.deps.records.save(self.sign(done), revision).await?;
        progress.lacks(incomplete::describe(&self.snapshot, &unreadable));
        // A removal leaves a complete state without branches.
        let was_empty =
            self.known.complete.as_ref().is_none_or(|(state, _)| state.branches.is_empty());
        progress.emitted_files(&token.to_string(), was_empty || self.known.lost);
        progress.enter(Phase::Done, &token.to_string());
        let report = SyncReport {
            outcome: Outcome::Emitted,
            token,
            files_emitted: counted.emitted(),
            bytes_emitted: progress.done().1,
            totals,
            committed_at_ms: job.records.committed_at_ms,
            took: Duration::ZERO,
            traceparent: job.records.traceparents.first().cloned(),
        };
        Ok(Emitted { report, state, is_whole, revision, has_deferred })
    }

    /// Returns the files that are currently unreadable. All known files were retried, unless the
    /// list in the checkpoint was truncated.
    fn unreadable(&self, step: &plan::Emission, counted: &Counted) -> UnreadableFiles {
        let mut now = counted.unreadable();
        let known = &self.known.unreadable;
        if known.more && !step.everything {
            known.listed.iter().for_each(|file| now.add(file.clone()));
            now.more = true;
        }
        now
    }

    fn repository_record(
        &self,
        records: &RecordMaker,
        totals: Totals,
        history: BranchHistory,
    ) -> RepositoryInfo {
        let heads = self.snapshot.target.branches.iter().filter(|branch| !branch.name.is_empty());
        RepositoryInfo {
            name: self.name.clone(),
            source: without_secrets(self.source),
            default_branch: self.snapshot.default_branch.clone(),
            branches: heads
                .map(|at| BranchHead { name: at.name.clone(), commit: at.commit.clone() })
                .collect(),
            history,
            branches_left_out: self.snapshot.left_out.clone(),
            num_files: totals.num_files,
            num_bytes: totals.num_bytes,
            num_skipped: totals.num_skipped,
            spread: self.snapshot.target.spread,
            committed_at_ms: self
                .snapshot
                .committed_at_ms
                .iter()
                .copied()
                .max()
                .unwrap_or_default(),
            indexed_at_ms: records.emitted_at_ms,
            facts: self.snapshot.target.facts,
            is_copy: false,
        }
    }

    /// Checks whether the other shards of the spread need a copy of the repository record. They do
    /// if their documents may reflect different branches, a different default branch or different
    /// metadata.
    fn needs_copies(&self, step: &plan::Emission) -> bool {
        let target = &self.snapshot.target;
        let now: BTreeSet<&str> = target.names().collect();
        let differ = |old: &Written| {
            old.state.facts != target.facts
                || old.state.names().next() != target.names().next()
                || old.state.names().collect::<BTreeSet<_>>() != now
        };
        step.everything || step.olds.iter().any(differ)
    }

    /// Returns the target state, with the IDs that a directory's files had when they were emitted.
    async fn emitted_state(&self) -> Result<RepositoryState, IngestError> {
        let mut state = self.snapshot.target.clone();
        let Some(files) = &self.snapshot.files else { return Ok(state) };
        for branch in &mut state.branches {
            let (files, trees, root) = (files.clone(), self.snapshot.trees.clone(), branch.tree);
            branch.tree = ax_telemetry::blocking(move || files.finish(&trees, root)).await??;
        }
        Ok(state)
    }
}

fn walk_failure(error: WalkError) -> IngestError {
    match error {
        WalkError::Stopped => IngestError::Stopped,
        error => IngestError::Source(SourceError::Corrupt(error.to_string())),
    }
}

fn add(base: Totals, counted: &Counted) -> Totals {
    let (files, bytes, skipped) = counted.deltas();
    Totals {
        num_files: base.num_files.saturating_add_signed(files),
        num_bytes: base.num_bytes.saturating_add_signed(bytes),
        num_skipped: base.num_skipped.saturating_add_signed(skipped),
    }
}
