//! Watches, implemented as long polls. All members share the same revisions, so any leader can
//! serve the next poll.

use super::QuorumClient;
use crate::{
    CoordinationError, Event, Revision, Watch,
    embedded::quorum::proto::{Answer, Outcome, Poll, call::Op},
};
use std::sync::atomic::Ordering;
use tokio_util::task::AbortOnDropHandle;

pub(super) struct QuorumWatch {
    client: QuorumClient,
    poll: Poll,
    /// The poll in flight. It outlives a cancelled call, so callers with short timeouts make
    /// progress.
    pending: Option<AbortOnDropHandle<Result<Answer, CoordinationError>>>,
}

impl QuorumWatch {
    pub(super) fn new(client: QuorumClient, prefix: &str, from: Revision) -> Self {
        let quorum = client.0.quorum.load(Ordering::Relaxed);
        Self {
            client,
            poll: Poll { prefix: prefix.to_owned(), from: from.0.max(1), quorum },
            pending: None,
        }
    }

    async fn answer(&mut self) -> Result<Answer, CoordinationError> {
        let pending = self.pending.get_or_insert_with(|| {
            let (client, op) = (self.client.clone(), Op::Poll(self.poll.clone()));
            AbortOnDropHandle::new(tokio::spawn(async move { client.call(op).await }))
        });
        let answer = pending.await;
        self.pending = None;
        answer.map_err(|error| CoordinationError::Broken(error.to_string()))?
    }
}

#[async_trait::async_trait]
impl Watch for QuorumWatch {
    async fn next(&mut self) -> Result<Vec<Event>, CoordinationError> {
        loop {
            let answer = match self.answer().await {
                Err(error) if error.is_retryable() => continue,
                answer => answer?,
            };
            let asked = Revision(self.poll.from);
            match answer.outcome() {
                Outcome::Done => {
                    (self.poll.from, self.poll.quorum) = (answer.revision, answer.quorum)
                }
                Outcome::Compacted => {
                    return Err(CoordinationError::Compacted {
                        asked,
                        oldest: Revision(answer.revision),
                    });
                }
                _ => return Err(CoordinationError::Interrupted { next: asked }),
            }
            if !answer.entries.is_empty() {
                return Ok(answer.entries.into_iter().map(Into::into).collect());
            }
        }
    }
}
