//! Calls from a root to the leaves of other query nodes, in the place of gRPC.

use crate::{
    network::{self, Service},
    process::Process,
    world::{World, world},
};
use ax_model::{Code, CodedError, Generation};
use ax_proto::search::{FileRequest, FileResponse, ListRequest, ListResponse, NavigateResponse};
use ax_search::{
    grpc_error::LeafError,
    leaf::Leaf,
    peers::{Leaves, Peer, ShardNavigateRequest, ShardSearch},
};
use ax_shard_cache::result_cache::ShardReply;
use std::time::{Duration, Instant};
use tokio_util::task::AbortOnDropHandle;

type Result<T> = std::result::Result<T, LeafError>;

/// Pings find a silent node within this time.
const PING: Duration = Duration::from_secs(2);

pub struct LeafClient(pub Process, pub Generation);

impl LeafClient {
    /// Runs `work` in the process of `peer`.
    async fn call<T: Send + 'static, F: Future<Output = Result<T>> + Send + 'static>(
        &self,
        peer: &Peer,
        work: impl FnOnce(Leaf, Peer) -> F,
    ) -> Result<T> {
        let id = peer.id.clone();
        let find = move |world: &mut World, _| {
            world.machines.iter().find(|machine| machine.runs(&id))?.node.clone()
        };
        let found = network::call(&self.0, Service::Peers, format!("ask {}", peer.id), find).await;
        let (runtime, node) = found.ok().flatten().ok_or_else(unreachable)?;
        let leaf = node.upgrade().ok_or_else(unreachable)?.leaf(self.1)?;
        let mut reply = AbortOnDropHandle::new(runtime.spawn(work(leaf, peer.clone())));
        loop {
            if let Ok(reply) = tokio::time::timeout(PING, &mut reply).await {
                return reply.map_err(|_| unreachable())?;
            }
            if !world().machines.iter().any(|machine| machine.runs(&peer.id) && machine.is_up()) {
                return Err(unreachable());
            }
        }
    }
}

#[async_trait::async_trait]
impl Leaves for LeafClient {
    async fn search(
        &self,
        peer: &Peer,
        search: ShardSearch,
        _: Instant,
        _: usize,
    ) -> Result<ShardReply> {
        self.call(
            peer,
            |leaf, _| async move { Ok(leaf.search_shard(search.into_message()).await?) },
        )
        .await
    }

    async fn list(&self, peer: &Peer, request: ListRequest, by: Instant) -> Result<ListResponse> {
        self.call(peer, |leaf, peer| async move { leaf.list(&peer, request, by).await }).await
    }

    async fn file(&self, peer: &Peer, request: FileRequest, by: Instant) -> Result<FileResponse> {
        self.call(peer, |leaf, peer| async move { leaf.file(&peer, request, by).await }).await
    }

    async fn navigate(
        &self,
        peer: &Peer,
        question: ShardNavigateRequest,
        by: Instant,
    ) -> Result<NavigateResponse> {
        self.call(
            peer,
            |leaf, peer| async move { Leaves::navigate(&leaf, &peer, question, by).await },
        )
        .await
    }
}

fn unreachable() -> LeafError {
    let fault = CodedError::new(Code::ShardUnavailable, "the node cannot be reached");
    LeafError { fault, unreachable: true }
}
