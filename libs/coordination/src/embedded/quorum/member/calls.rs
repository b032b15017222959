//! The leader's handling of client requests.

use super::Shared;
use crate::{
    CasOutcome, CoordinationError, Revision, Write,
    embedded::{
        command,
        node::View,
        quorum::{
            HOLD,
            proto::{self, Answer, Outcome, Poll, RequestId, call::Op},
        },
        state_machine::Applied,
        whole_ms,
        wire::{self, GrantCommand, OnceCommand, RequestImage, RevokeCommand},
    },
};
use tokio::time::{Instant, timeout_at};
use tonic::Status;

impl Shared {
    pub(super) async fn answer(
        &self,
        quorum: u64,
        id: Option<RequestId>,
        op: Op,
    ) -> Result<Answer, Status> {
        match op {
            Op::Get(key) => {
                self.read(move |view| found(view.state.get(&key), view.state.revision())).await
            }
            Op::List(prefix) => {
                self.read(move |view| {
                    found(view.state.list(&prefix).entries, view.state.revision())
                })
                .await
            }
            Op::Renew(lease) => self.read(move |view| renew(view, lease)).await,
            Op::Members(_) => self.read(members).await,
            Op::Write(write) => {
                let write = Write::from(write);
                write.check_size().map_err(|error| Status::invalid_argument(error.to_string()))?;
                self.propose(wire::Op::Once(OnceCommand {
                    write: Some(command(write)),
                    ..once(id)?
                }))
                .await
            }
            Op::GrantMs(ttl_ms) => {
                let grant = Some(GrantCommand { ttl_ms });
                self.propose(wire::Op::Once(OnceCommand { grant, ..once(id)? })).await
            }
            Op::Revoke(id) => self.propose(wire::Op::Revoke(RevokeCommand { id })).await,
            Op::Poll(poll) if ![0, quorum].contains(&poll.quorum) => {
                Ok(Outcome::Interrupted.into())
            }
            Op::Poll(poll) => self.poll(poll).await.map_err(unavailable),
            Op::Add(add) => self.add(add).await,
            Op::Remove(id) => self.remove(id).await,
            Op::Init(_) => Ok(self.init().await),
        }
    }

    async fn read(
        &self,
        query: impl FnOnce(&mut View<'_>) -> Answer + Send + 'static,
    ) -> Result<Answer, Status> {
        self.handle.read(query).await.map_err(unavailable)
    }

    async fn propose(&self, op: wire::Op) -> Result<Answer, Status> {
        Ok(match self.handle.propose(op).await.map_err(unavailable)? {
            Applied::Written(CasOutcome::Done(at)) => {
                Answer { revision: at.0, ..Outcome::Done.into() }
            }
            Applied::Written(CasOutcome::Conflict(entry)) => Answer {
                entries: entry.into_iter().map(Into::into).collect(),
                ..Outcome::Conflict.into()
            },
            Applied::GuardLost => Outcome::GuardLost.into(),
            Applied::LeaseGone(id) => Answer { lease: id.0, ..Outcome::LeaseGone.into() },
            Applied::Granted(id, _) | Applied::GrantedBefore(id) => {
                Answer { lease: id.0, ..Outcome::Done.into() }
            }
            Applied::Revoked(_) | Applied::Members => Outcome::Done.into(),
            Applied::Forgotten => Outcome::Forgotten.into(),
        })
    }

    /// Serves a long poll. Returning changes needs no leadership confirmation, because only
    /// committed changes are applied. Reporting that a revision does not exist does need it.
    async fn poll(&self, poll: Poll) -> Result<Answer, CoordinationError> {
        let (handle, deadline) = (&self.handle, Instant::now() + HOLD);
        let seen = Revision(poll.from.saturating_sub(1));
        let is_ahead = seen > *handle.revision.borrow();
        if is_ahead && seen > handle.read(|view| view.state.revision()).await? {
            return Ok(Outcome::Interrupted.into());
        }
        let mut next = Revision(seen.0 + 1);
        while Instant::now() < deadline
            && let Ok(reached) = timeout_at(deadline, handle.reached(next)).await
        {
            reached?;
            let prefix = poll.prefix.clone();
            match handle.run(move |node| node.history().since(next, &prefix)).await? {
                Ok(batch) if batch.events.is_empty() => next = batch.next,
                Ok(batch) => return Ok(found(batch.events, batch.next)),
                Err(gone) => {
                    return Ok(Answer { revision: gone.oldest.0, ..Outcome::Compacted.into() });
                }
            }
        }
        Ok(Answer { revision: next.0, ..Outcome::Done.into() })
    }
}

impl From<Outcome> for Answer {
    fn from(outcome: Outcome) -> Self {
        Self { outcome: outcome.into(), ..Self::default() }
    }
}

/// Maps any error to `Unavailable`, because the next leader may be able to serve the request.
pub(super) fn unavailable(error: CoordinationError) -> Status {
    match error {
        CoordinationError::Unavailable(why) => Status::unavailable(why),
        error => Status::unavailable(error.to_string()),
    }
}

fn found(entries: impl IntoIterator<Item: Into<proto::Entry>>, revision: Revision) -> Answer {
    let entries = entries.into_iter().map(Into::into).collect();
    Answer { entries, revision: revision.0, ..Outcome::Done.into() }
}

fn renew(view: &mut View<'_>, lease: i64) -> Answer {
    match view.lessor.renew(lease, view.now) {
        Some(left) => Answer { ttl_ms: whole_ms(left), ..Outcome::Done.into() },
        None => Answer { lease, ..Outcome::LeaseGone.into() },
    }
}

fn members(view: &mut View<'_>) -> Answer {
    Answer {
        members: view.state.members().iter().map(Into::into).collect(),
        ..Outcome::Done.into()
    }
}

fn once(id: Option<RequestId>) -> Result<OnceCommand, Status> {
    let RequestId { client, sequence, attempt, after } =
        id.ok_or_else(|| Status::invalid_argument("a write must have a request id"))?;
    let request = RequestImage { client, sequence, attempt, effect: None };
    Ok(OnceCommand { request, after, write: None, grant: None })
}
