//! Sends requests to the driver.

use super::{
    health::Health,
    node::{MemberState, Node, Query, Reply, View},
    state_machine::Applied,
    wire::{Command, Op},
};
use crate::{CoordinationError, Revision};
use prost::Message;
use std::time::Duration;
use tokio::{
    sync::{mpsc, oneshot, watch},
    time::timeout,
};

/// A request to the driver.
pub(super) enum Request {
    Propose(Vec<u8>, Reply),
    Read(Query),
    /// Runs directly on the node, whether or not it is the leader.
    Run(Box<dyn FnOnce(&mut Node) + Send>),
}

/// A client of the driver. Cheap to clone.
#[derive(Clone)]
pub(super) struct Handle {
    pub(super) requests: mpsc::Sender<Request>,
    pub(super) revision: watch::Receiver<Revision>,
    pub(super) health: watch::Receiver<Health>,
    pub(super) member_state: watch::Receiver<MemberState>,
    pub(super) timeout: Duration,
}

impl Handle {
    /// Proposes a command, and waits until it is durable and applied.
    pub(super) async fn propose(&self, op: Op) -> Result<Applied, CoordinationError> {
        let (reply, answer) = oneshot::channel();
        let command = Command { op: Some(op) }.encode_to_vec();
        self.ask(Request::Propose(command, reply), answer).await
    }

    /// Runs `query` on a state that contains all writes acknowledged before this call.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        query: impl FnOnce(&mut View<'_>) -> T + Send + 'static,
    ) -> Result<T, CoordinationError> {
        let (reply, answer) = oneshot::channel();
        let query = move |view: &mut View<'_>| {
            let _ = reply.send(query(view)); // the caller may have given up
        };
        self.ask(Request::Read(Box::new(query)), answer).await
    }

    /// Runs `work` on the node, whose state may be behind the leader's.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Node) -> T + Send + 'static,
    ) -> Result<T, CoordinationError> {
        let (reply, answer) = oneshot::channel();
        let work = move |node: &mut Node| drop(reply.send(work(node)));
        self.ask(Request::Run(Box::new(work)), answer).await
    }

    /// Queues `work` for the node. It is dropped if the disk is failing or the store has stopped.
    pub(super) async fn submit(&self, work: impl FnOnce(&mut Node) + Send + 'static) {
        let _ = self.requests.send(Request::Run(Box::new(work))).await;
    }

    /// Like [`submit`](Self::tell), but also drops `work` if the queue is full.
    pub(super) fn try_submit(&self, work: impl FnOnce(&mut Node) + Send + 'static) {
        let _ = self.requests.try_send(Request::Run(Box::new(work)));
    }

    async fn ask<T>(
        &self,
        request: Request,
        answer: oneshot::Receiver<T>,
    ) -> Result<T, CoordinationError> {
        let exchange = async {
            self.requests.send(request).await.map_err(|_| self.gone())?;
            answer.await.map_err(|_| self.gone())
        };
        let late =
            |_| CoordinationError::Unavailable(format!("no response within {:?}", self.timeout));
        timeout(self.timeout, exchange).await.map_err(late)?
    }

    /// Waits until the state has reached `revision`.
    pub(super) async fn reached(&self, revision: Revision) -> Result<(), CoordinationError> {
        let mut changes = self.revision.clone();
        let reached = changes.wait_for(|now| *now >= revision).await;
        reached.map(drop).map_err(|_| self.gone())
    }

    /// Waits while the log is being reopened. Fails if the store has stopped.
    pub(super) async fn recovered(&self) -> Result<(), CoordinationError> {
        let mut health = self.health.clone();
        let settled = health.wait_for(|now| !matches!(now, Health::Recovering(_))).await;
        match settled.map(|now| now.clone()) {
            Ok(Health::Healthy) => Ok(()),
            Ok(ended) => Err(ended.error()),
            Err(_) => Err(self.gone()),
        }
    }

    fn gone(&self) -> CoordinationError {
        self.health.borrow().error()
    }
}
