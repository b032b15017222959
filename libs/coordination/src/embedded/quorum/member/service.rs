//! The member's listener.

use super::Shared;
use crate::embedded::quorum::{
    DESCRIBE_EVERY, MAX_MESSAGE_BYTES, SILENCE,
    proto::{
        Answer, Call, Description, Empty, Envelope,
        call::Op,
        quorum_server::{Quorum, QuorumServer},
    },
};
use futures::{
    StreamExt,
    stream::{self, BoxStream},
};
use std::sync::Arc;
use tokio::{
    net::TcpListener,
    time::{Instant, timeout},
};
use tonic::{
    Request, Response, Status, Streaming,
    service::interceptor::InterceptedService,
    transport::{Server, server::TcpIncoming},
};

pub(super) async fn serve(shared: Arc<Shared>, listener: TcpListener) {
    let service =
        QuorumServer::new(Service(shared.clone())).max_decoding_message_size(MAX_MESSAGE_BYTES);
    // The password is checked before a message is read.
    let gate = shared.clone();
    let admit = move |request: Request<()>| gate.config.access.admit(&request).map(|()| request);
    let service = InterceptedService::new(service, admit);
    let server = Server::builder().http2_keepalive_interval(Some(SILENCE));
    let served = match &shared.config.access.certificates {
        Some(certificates) => {
            server.serve_with_incoming(service, certificates.incoming(listener)).await
        }
        None => {
            server
                .serve_with_incoming(service, TcpIncoming::from(listener).with_nodelay(Some(true)))
                .await
        }
    };
    if let Err(error) = served {
        tracing::error!(%error, "the quorum's listener has failed");
    }
}

struct Service(Arc<Shared>);

/// Reports that a member's stream has closed, even if the handler is dropped with the connection.
struct StreamGuard<'a> {
    shared: &'a Shared,
    from: u64,
}

impl Drop for StreamGuard<'_> {
    fn drop(&mut self) {
        let from = self.from;
        self.shared.handle.try_submit(move |node| node.suspect(from));
    }
}

#[async_trait::async_trait]
impl Quorum for Service {
    type DescribeStream = BoxStream<'static, Result<Description, Status>>;

    async fn describe(&self, _: Request<Empty>) -> Result<Response<Self::DescribeStream>, Status> {
        let shared = self.0.clone();
        let mut changes = shared.handle.member_state.clone();
        changes.has_changed().map_err(|_| Status::unavailable("the member has stopped"))?;
        changes.mark_changed();
        let moments = stream::unfold(changes, |mut changes| async {
            let has_ended = matches!(timeout(DESCRIBE_EVERY, changes.changed()).await, Ok(Err(_)));
            (!has_ended).then_some(((), changes))
        });
        Ok(Response::new(moments.map(move |()| Ok(shared.description())).boxed()))
    }

    async fn deliver(
        &self,
        request: Request<Streaming<Envelope>>,
    ) -> Result<Response<Empty>, Status> {
        let Shared { handle, config, claimed_at, .. } = &*self.0;
        config.access.admit_member(&request)?;
        let mut envelopes = request.into_inner();
        let mut guard = None;
        while let Some(mut envelope) = envelopes.message().await? {
            let (quorum, sender) = (envelope.quorum, std::mem::take(&mut envelope.sender));
            if !handle.member_state.borrow().accepts(envelope.to, quorum) {
                claimed_at.send_replace(Some(Instant::now()));
                return Err(Status::failed_precondition(
                    "the member at this address has a different log",
                ));
            }
            let message = envelope
                .into_message()
                .ok_or_else(|| Status::invalid_argument("not a valid Raft message"))?;
            if message.snapshot.is_none() {
                guard.get_or_insert_with(|| StreamGuard { shared: &self.0, from: message.from });
            }
            handle.submit(move |node| node.receive(quorum, sender, message)).await;
        }
        Ok(Response::new(Empty {}))
    }

    async fn ask(&self, request: Request<Call>) -> Result<Response<Answer>, Status> {
        if request.get_ref().op.as_ref().is_some_and(Op::changes_members) {
            self.0.config.access.admit_admin(&request)?;
        }
        let Call { quorum, id, op } = request.into_inner();
        let op = op.ok_or_else(|| {
            Status::unimplemented("this version does not support the requested call")
        })?;
        let serves = {
            let member_state = self.0.handle.member_state.borrow();
            member_state.serves && member_state.quorum == quorum
        };
        if !serves && !matches!(op, Op::Init(_)) {
            return Err(Status::unavailable("this member is not the leader"));
        }
        let answer = self.0.answer(quorum, id, op).await?;
        Ok(Response::new(Answer { quorum, ..answer }))
    }
}
