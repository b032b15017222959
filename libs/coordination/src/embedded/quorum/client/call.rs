//! Retries a call under the same request id until a leader responds.

use super::{QuorumClient, finder::Leader};
use crate::{
    CoordinationError, LeaseId,
    embedded::quorum::{
        HOLD,
        access::reason,
        proto::{Answer, Call, Outcome, RequestId, call::Op},
    },
};
use std::{sync::atomic::Ordering, time::Duration};
use tokio::time::{sleep, timeout};
use tonic::{Code, Status};

/// Delay before retrying with the same leader. A new leader is tried immediately.
const PAUSE: Duration = Duration::from_millis(50);

impl QuorumClient {
    pub(super) async fn call(&self, op: Op) -> Result<Answer, CoordinationError> {
        let may_be_held = matches!(op, Op::Poll(_)) || op.changes_members();
        let within = self.0.config.timeout + if may_be_held { HOLD } else { Duration::ZERO };
        let Ok(answer) = timeout(within, self.repeat(op)).await else {
            return Err(self.0.reports.borrow().error());
        };
        let answer = answer?;
        self.0.quorum.store(answer.quorum, Ordering::Relaxed);
        match answer.outcome() {
            Outcome::LeaseGone => Err(CoordinationError::LeaseGone(LeaseId(answer.lease))),
            Outcome::Forgotten => Err(unavailable("the outcome of the request is no longer known")),
            Outcome::Unspecified => {
                Err(unavailable("the leader sent a response from a newer version"))
            }
            _ => Ok(answer),
        }
    }

    async fn repeat(&self, op: Op) -> Result<Answer, CoordinationError> {
        let mut leader = self.leader().await?;
        let (quorum, sequence) = (leader.quorum, self.0.sequence.fetch_add(1, Ordering::Relaxed));
        let mut id =
            RequestId { client: self.0.id, sequence, attempt: 0, after: leader.num_requests };
        while leader.quorum == quorum {
            id.attempt += 1;
            let call = Call { quorum, id: Some(id), op: Some(op.clone()) };
            tokio::select! {
                biased;
                answer = self.attempt(&leader, call) => if let Some(answer) = answer? { return Ok(answer) },
                () = self.replaced(&leader) => {}
            }
            metrics::counter!("ax_quorum_retries_total").increment(1);
            leader = self.leader().await?;
        }
        Err(unavailable("a new quorum was formed during the request"))
    }

    /// Makes one attempt. Returns `None`, after a delay, if a retry may succeed.
    async fn attempt(
        &self,
        leader: &Leader,
        call: Call,
    ) -> Result<Option<Answer>, CoordinationError> {
        let access = &self.0.config.access;
        let request = match call.op.as_ref().is_some_and(Op::changes_members) {
            true => access.admin_request(call),
            false => access.request(call),
        };
        match leader.connection.clone().ask(request).await.map_err(|status| failure(&status)) {
            Ok(answer) => Ok(Some(answer.into_inner())),
            Err(error) if error.is_retryable() => {
                tracing::debug!(%error, leader = leader.address, "retrying the quorum request");
                sleep(PAUSE).await;
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    async fn leader(&self) -> Result<Leader, CoordinationError> {
        let mut reports = self.0.reports.clone();
        let known = reports.wait_for(|now| now.leader().is_some() || now.all_refuse()).await;
        let known = known.map_err(|_| {
            CoordinationError::Broken("the client's runtime has shut down".to_owned())
        })?;
        known.leader().ok_or_else(|| known.error())
    }

    async fn replaced(&self, old: &Leader) {
        let is_same = |new: Leader| new.term == old.term && new.address == old.address;
        let _ = self.0.reports.clone().wait_for(|now| !now.leader().is_some_and(is_same)).await;
    }
}

pub(super) fn failure(status: &Status) -> CoordinationError {
    match status.code() {
        Code::Unauthenticated | Code::InvalidArgument | Code::Unimplemented | Code::OutOfRange => {
            CoordinationError::Broken(format!(
                "the quorum rejected this client: {}",
                reason(status)
            ))
        }
        _ => CoordinationError::Unavailable(reason(status)),
    }
}

fn unavailable(why: &str) -> CoordinationError {
    CoordinationError::Unavailable(why.to_owned())
}
