//! Keeps a repository's history index up to date with the branches in its checkpoint.
//!
//! Whenever the branches move, a **pass** is added to the checkpoint, before anything is emitted. It
//! emits the commits that differ between the earlier heads and the current ones, and records how far
//! it has come. An import is a pass without earlier heads. The newest pass runs first, so a push
//! overtakes an import.
//!
//! If a setting that affects the documents changes, such as a filter, a purge or the depth, the
//! history is deleted and imported again.

mod slice;
mod slow_commit;
mod turn;

pub(super) use slice::delete_commits;

use super::{Control, Deps, SyncReport, last_sync::LastSync};
use crate::{IngestConfig, IngestError, Progress, ports::StoredCheckpoint};
use ax_history::MovedCommit;
use ax_model::{Code, CodedError};
use ax_proto::cluster::{HistoryCheckpoint, HistoryProgress, IngestCheckpoint, Registration};
use std::time::{Duration, Instant};
use turn::Turn;

/// Minimum time between attempts while the history cannot be read and nothing is pushed.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// The commits that a step emits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    /// The commits of the latest push.
    Push,
    /// All pending commits, at the priority of an import.
    Backlog,
}

/// A worker's state of its history index.
#[derive(Default)]
pub(super) struct HistoryIndex {
    backlog: Backlog,
    /// Whether the checkpoint may have changed since the last turn.
    is_stale: bool,
    was_ever_indexed: bool,
    progress: Option<HistoryProgress>,
    failed_at: Option<Instant>,
}

/// The unfinished passes.
#[derive(Default)]
struct Backlog {
    state: HistoryCheckpoint,
    /// The remaining commits of each pass, oldest first, or `None` until they are listed.
    commits: Vec<Option<Vec<MovedCommit>>>,
    /// The commit that was too large for a slice.
    slow: Option<slow_commit::SlowCommit>,
}

/// Why a turn ended early.
enum Failure {
    /// A backend failed, and so does the step.
    Step(IngestError),
    /// The history cannot be indexed. That is reported, but must not delay the files.
    History(CodedError),
}

impl<E: Into<IngestError>> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::Step(error.into())
    }
}

/// The checkpoint before and after a turn.
#[derive(Default)]
pub(super) struct Saved(Option<(u64, StoredCheckpoint)>);

impl HistoryIndex {
    /// Notes that a step has read the checkpoint, and may change it.
    pub fn note_checkpoint(&mut self, checkpoint: Option<&IngestCheckpoint>) {
        self.is_stale = true;
        self.was_ever_indexed = checkpoint.is_some_and(|checkpoint| checkpoint.history.is_some());
    }

    pub fn is_due(&self, registration: &Registration, scope: Scope) -> bool {
        let may_retry = self.failed_at.is_some_and(|at| at.elapsed() >= RETRY_AFTER);
        let is_used = registration.history_depth > 0 || self.was_ever_indexed;
        is_used && !registration.removed && (scope == Scope::Backlog || self.is_stale || may_retry)
    }

    pub fn has_work(&self) -> bool {
        !self.backlog.state.passes.is_empty()
    }

    pub fn progress(&self) -> Option<HistoryProgress> {
        self.progress.clone()
    }

    /// Takes one turn. After a failure, the next turn starts from the checkpoint.
    pub async fn sync(
        &mut self,
        context: (&Deps, &IngestConfig, &Control),
        registration: &Registration,
        scope: Scope,
    ) -> Result<Saved, IngestError> {
        let backlog = std::mem::take(&mut self.backlog);
        (self.is_stale, self.failed_at) = (true, None);
        self.progress.iter_mut().for_each(|progress| progress.is_complete = false);
        let (mut allowed, mut failure) = (registration.clone(), String::new());
        if !context.1.allows_history {
            (allowed.history_depth, failure) = (0, "`ingest.history` is false".to_owned());
        }
        let Some(mut turn) = Turn::begin(context, &allowed, backlog).await? else {
            return Ok(Saved::default());
        };
        let revision = turn.stored.revision;
        let has_commits = !crate::checkpoint::heads(&turn.stored.value).is_empty();
        match turn.run(scope).await {
            Ok(()) => self.backlog = turn.backlog,
            Err(Failure::Step(error)) => return Err(error),
            // A plain directory has no history, so searches miss nothing.
            Err(Failure::History(error)) if !has_commits => failure = error.message,
            Err(Failure::History(error)) => {
                tracing::warn!(repo = registration.name, %error, "cannot index the history");
                metrics::counter!("ax_ingest_history_failures_total").increment(1);
                (failure, self.failed_at) = (error.message, Some(Instant::now()));
            }
        }
        self.is_stale = false;
        self.progress = (registration.history_depth > 0).then(|| HistoryProgress {
            is_complete: self.failed_at.is_none() && !self.has_work(),
            num_waiting: self.backlog.commits.iter().flatten().map(|list| list.len() as u64).sum(),
            num_incomplete: self.backlog.state.num_incomplete,
            failure,
            is_shallow: turn.is_shallow,
        });
        Ok(Saved(Some((revision, turn.stored))))
    }
}

impl Saved {
    /// Extends the step's version token to the commits.
    pub fn apply(
        self,
        report: &mut SyncReport,
        last_sync: Option<&mut LastSync>,
        progress: &Progress,
    ) {
        let Some((earlier, StoredCheckpoint { value, revision })) = self.0 else { return };
        report.token.merge(&value.version.parse().unwrap_or_default());
        progress.set_version(&value.version);
        if let Some(last_sync) = last_sync.filter(|last| last.revision == Some(earlier)) {
            (last_sync.version, last_sync.revision) = (value.version, Some(revision));
        }
    }
}

fn open(config: &IngestConfig, registration: &Registration) -> Result<gix::Repository, CodedError> {
    let repo = ax_git_service::open(&config.data_dir, &registration.name, &registration.source);
    repo.ok_or_else(|| CodedError::new(Code::NoHistory, "the source is not a git repository"))
}
