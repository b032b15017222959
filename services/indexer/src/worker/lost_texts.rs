//! Requests that ingest re-emit a repository when the object store has lost one of its blobs.
//!
//! The batch is not published until ingest has finished, so that no response silently omits the
//! file. Ingest only stores the files that are currently in the repository. A blob that is still
//! missing afterwards belongs to an old version, and its change is quarantined.

use super::Worker;
use crate::IndexerError;
use ax_cluster::Overtaken;
use ax_model::Offset;
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// Maximum time to wait for one repository, which may no longer be readable.
const TIMEOUT: Duration = Duration::from_secs(120);
const POLL_EVERY: Duration = Duration::from_secs(1);

/// The last request for each repository.
#[derive(Default)]
pub(crate) struct LostTexts(Mutex<HashMap<String, Request>>);

#[derive(Clone)]
struct Request {
    at: Instant,
    /// The stream's ID and end position at the time of the request, which covers all earlier
    /// changes.
    log_id: String,
    end: Offset,
    stage: Stage,
}

#[derive(Clone, Copy)]
enum Stage {
    /// The request has not been written to the coordination store yet.
    Unsent,
    Sent,
    Finished,
}

impl Worker {
    /// Succeeds if ingest had a chance to store these blobs again before the batch was built.
    /// Otherwise waits for ingest and then fails, so that the worker builds the batch again.
    pub(crate) async fn wait_for_lost_texts(
        &self,
        lost: &BTreeMap<String, Offset>,
    ) -> Result<(), IndexerError> {
        if !self.config.requests_lost_texts {
            return Ok(());
        }
        let names = self.unfinished_requests(lost).await?;
        if names.is_empty() {
            return Ok(());
        }
        let error = IndexerError::TextsLost(names.join(", "));
        self.amend_hint(|hint| hint.failure = format!("{}: {error}", error.code())).await;
        while !self.unfinished_requests(lost).await?.is_empty() {
            sleep(POLL_EVERY).await;
        }
        Err(error)
    }

    async fn unfinished_requests<'a>(
        &self,
        lost: &'a BTreeMap<String, Offset>,
    ) -> Result<Vec<&'a str>, IndexerError> {
        let mut names = Vec::new();
        for (name, offset) in lost {
            if !self.advance_request(name, *offset).await? {
                names.push(name.as_str());
            }
        }
        Ok(names)
    }

    /// Advances a repository's request by one stage. Returns whether it had already finished.
    async fn advance_request(&self, name: &str, offset: Offset) -> Result<bool, IndexerError> {
        let log_id = self.deps.log.log_id().await?;
        let last = self.lost_texts.0.lock().get(name).cloned();
        let mut request = match last.filter(|last| last.log_id == log_id && offset < last.end) {
            Some(last) => last,
            None => {
                tracing::warn!(shard = %self.shard, repo = name, "requesting that ingest store lost large files again");
                let end = self.deps.log.bounds(self.partition()).await?.end;
                Request { at: Instant::now(), log_id, end, stage: Stage::Unsent }
            }
        };
        request.stage = match request.stage {
            Stage::Finished => return Ok(true),
            _ if request.at.elapsed() > TIMEOUT => Stage::Finished,
            Stage::Unsent if self.replicator().note_overtaken(name, 0).await? => Stage::Sent,
            Stage::Sent if !self.is_emitting(name).await? => Stage::Finished,
            stage => stage,
        };
        self.lost_texts.0.lock().insert(name.to_owned(), request);
        Ok(false)
    }

    /// Checks whether the re-emission is pending or in progress. Ingest marks the checkpoint before
    /// it deletes the `Overtaken` record, and clears the mark when it has finished.
    async fn is_emitting(&self, name: &str) -> Result<bool, IndexerError> {
        if self.deps.cluster.get::<Overtaken>(name).await?.is_some() {
            return Ok(true);
        }
        let checkpoint = self.replicator().load_checkpoint(name).await?;
        Ok(checkpoint.is_some_and(|it| it.lost && it.removed_at_ms == 0))
    }
}
