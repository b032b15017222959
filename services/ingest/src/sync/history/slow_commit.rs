//! Compares a large commit outside the repository's steps, so that pushes need not wait for it.

use crate::{IngestConfig, sync::history::open};
use ax_git_service::{Changes, CommitReader, Comparison, unlimited_graph};
use ax_history::{Head, MovedCommit};
use ax_model::{Code, CodedError};
use ax_proto::cluster::Registration;
use ax_telemetry::{Priority, in_background};
use gix::ObjectId;
use std::{sync::Arc, time::Duration};
use tokio::{runtime::Handle, sync::Semaphore};
use tokio_util::{
    sync::{CancellationToken, DropGuard},
    task::AbortOnDropHandle,
};

/// How often a waiting slice checks whether it must end.
const CHECK_EVERY: Duration = Duration::from_millis(10);

/// A running comparison. Dropping it stops the work.
pub(super) struct SlowCommit {
    pub id: ObjectId,
    task: AbortOnDropHandle<Result<Changes, CodedError>>,
    _cancel: DropGuard,
}

impl SlowCommit {
    pub fn start(
        (config, registration, permits): (&IngestConfig, &Registration, &Arc<Semaphore>),
        heads: Vec<Head>,
        commit: &MovedCommit,
    ) -> Self {
        let (config, registration) = (config.clone(), registration.clone());
        let (id, branches, permits) = (commit.id, commit.after.clone(), permits.clone());
        let token = CancellationToken::new();
        let _cancel = token.clone().drop_guard();
        let compare = move || {
            let (repo, is_cancelled) = (open(&config, &registration)?, || token.is_cancelled());
            let graph = unlimited_graph(&repo).interrupted_by(&is_cancelled);
            let heads = (heads.first().map(|(_, head)| *head), &heads[..]);
            let mut reader =
                CommitReader::new((&repo, &graph), &registration, &config.filter, heads);
            reader.changes(id, &branches, Comparison::LikeGit)
        };
        let task = tokio::spawn(async move {
            let _permit = permits.acquire().await;
            in_background("ax-history", Priority::Reduced, compare).await
        });
        Self { id, task: AbortOnDropHandle::new(task), _cancel }
    }

    /// Blocks until the changes are ready, or returns `None` once `must_end`.
    pub fn wait(&mut self, must_end: impl Fn() -> bool) -> Option<Result<Changes, CodedError>> {
        loop {
            let waiting = async { tokio::time::timeout(CHECK_EVERY, &mut self.task).await };
            match Handle::current().block_on(waiting) {
                Ok(Ok(changes)) => return Some(changes),
                Ok(Err(error)) => {
                    return Some(Err(CodedError::new(Code::Internal, error.to_string())));
                }
                Err(_) if must_end() => return None,
                Err(_) => {}
            }
        }
    }
}
