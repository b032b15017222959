//! The `Leaf` gRPC service, which runs single-shard requests for other nodes.

use crate::generations::OpenGenerations;
use ax_api::GENERATION_HEADER;
use ax_auth::Gate;
use ax_proto::search::{
    FileRequest, FileResponse, LeafEvent, LeafRequest, ListRequest, ListResponse, NavigateRequest,
    NavigateResponse, Readable, ShardPart, ShardsRequest, leaf_event::Event, leaf_server,
};
use ax_search::{
    grpc_error::to_status,
    leaf::Leaf,
    peers::{PEER_TOKEN, REQUEST_ID, ShardNavigateRequest},
};
use ax_shard_cache::result_cache::ShardReply;
use futures::{Stream, StreamExt, stream};
use std::{pin::Pin, sync::Arc};
use tonic::{Request, Response, Status};
use tracing::Instrument;

/// The gRPC leaf service, backed by the leaves of all open generations.
pub(crate) struct LeafService(pub OpenGenerations, pub Arc<Gate>);

impl LeafService {
    /// Checks the peer token and returns the leaf of the requested generation. Roots from older
    /// releases send no generation, and support only the first.
    fn leaf<T>(&self, request: &Request<T>) -> Result<Leaf, Status> {
        let token = request.metadata().get(PEER_TOKEN).map_or(&[][..], |value| value.as_bytes());
        self.1.check_peer(token).map_err(|fault| to_status(&fault))?;
        let number =
            request.metadata().get(GENERATION_HEADER).map_or(&b"1"[..], |value| value.as_bytes());
        self.0.named(number).map(|serving| serving.leaf.clone()).map_err(|fault| to_status(&fault))
    }

    /// Fills in the set of readable repositories if it is missing, as it is from releases that
    /// predate permissions. This is allowed only if permissions are not enforced.
    fn complete(&self, readable: &mut Option<Readable>) {
        if !self.1.is_required() {
            readable.get_or_insert_with(|| ax_access::Readable::everything().to_message(false));
        }
    }
}

fn reply_events(reply: ShardReply) -> impl Stream<Item = Result<LeafEvent, Status>> {
    stream::iter(reply.files.into_iter().map(Event::File))
        .chain(stream::iter([Event::Summary(reply.summary)]))
        .map(|event| Ok(LeafEvent { event: Some(event) }))
}

#[tonic::async_trait]
impl leaf_server::Leaf for LeafService {
    type SearchShardStream = Pin<Box<dyn Stream<Item = Result<LeafEvent, Status>> + Send>>;
    type SearchShardsStream = Pin<Box<dyn Stream<Item = Result<ShardPart, Status>> + Send>>;

    /// When the caller disconnects, tonic drops this future, which cancels the search.
    async fn search_shard(
        &self,
        mut request: Request<LeafRequest>,
    ) -> Result<Response<Self::SearchShardStream>, Status> {
        let leaf = self.leaf(&request)?;
        self.complete(&mut request.get_mut().readable);
        let span = grpc_span(&request, "leaf_search");
        let search = leaf.search_shard(request.into_inner());
        let reply = search.instrument(span).await.map_err(|fault| to_status(&fault))?;
        Ok(Response::new(Box::pin(reply_events(reply))))
    }

    async fn search_shards(
        &self,
        request: Request<ShardsRequest>,
    ) -> Result<Response<Self::SearchShardsStream>, Status> {
        let (leaf, span) = (self.leaf(&request)?, grpc_span(&request, "leaf_search"));
        let parts = leaf.search_shards(request.into_inner().requests, &span);
        Ok(Response::new(Box::pin(parts.map_err(|fault| to_status(&fault))?.map(Ok))))
    }

    async fn list_shard(
        &self,
        mut request: Request<ListRequest>,
    ) -> Result<Response<ListResponse>, Status> {
        let leaf = self.leaf(&request)?;
        self.complete(&mut request.get_mut().readable);
        let span = grpc_span(&request, "leaf_list");
        let list = leaf.list_shard(request.into_inner()).instrument(span).await;
        list.map(Response::new).map_err(|fault| to_status(&fault))
    }

    async fn get_file(
        &self,
        mut request: Request<FileRequest>,
    ) -> Result<Response<FileResponse>, Status> {
        let leaf = self.leaf(&request)?;
        self.complete(&mut request.get_mut().readable);
        let span = grpc_span(&request, "leaf_file");
        let file = leaf.get_file(request.into_inner()).instrument(span).await;
        file.map(Response::new).map_err(|fault| to_status(&fault))
    }

    async fn navigate(
        &self,
        mut request: Request<NavigateRequest>,
    ) -> Result<Response<NavigateResponse>, Status> {
        let leaf = self.leaf(&request)?;
        self.complete(&mut request.get_mut().readable);
        let span = grpc_span(&request, "leaf_navigate");
        let question = ShardNavigateRequest { query: None, request: request.into_inner() };
        let answer = leaf.navigate(question).instrument(span).await;
        answer.map(Response::new).map_err(|fault| to_status(&fault))
    }
}

/// Creates a child of the caller's span, with the caller's correlation ID.
pub(crate) fn grpc_span<T>(request: &Request<T>, name: &'static str) -> tracing::Span {
    let value = |key: &str| {
        request.metadata().get(key).and_then(|value| value.to_str().ok()).unwrap_or_default()
    };
    let span = tracing::info_span!("grpc", call = name, request_id = value(REQUEST_ID));
    let traceparent = value(ax_telemetry::propagation::TRACEPARENT);
    if !traceparent.is_empty() {
        ax_telemetry::propagation::set_parent(&span, traceparent);
    }
    span
}
