//! The interface that a root uses to call leaves, and its gRPC implementation.

use super::{Batcher, Peer, batch::Callers};
use crate::grpc_error::LeafError;
use async_trait::async_trait;
use ax_api::GENERATION_HEADER;
use ax_model::{Code, CodedError, Generation};
use ax_proto::search::{
    FileRequest, FileResponse, LeafRequest, ListRequest, ListResponse, NavigateRequest,
    NavigateResponse, leaf_client::LeafClient, leaf_event::Event,
};
use ax_query::Query;
use ax_shard_cache::result_cache::{ReplyBuilder, ShardReply};
use ax_tls::{PeerCertificates, TlsStream};
use futures::TryFutureExt;
use http::Uri;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use std::{
    collections::HashMap,
    io,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::net::TcpStream;
use tonic::{
    Request, Status,
    metadata::{Ascii, MetadataValue},
    transport::{Channel, Endpoint},
};
use tower::service_fn;

/// Metadata key of the correlation id, in both gRPC and HTTP.
pub const REQUEST_ID: &str = "x-request-id";

/// Metadata key of the token that authenticates a query node to a leaf.
pub const PEER_TOKEN: &str = "ax-peer";

/// Maximum size of a gRPC message from a leaf, which holds one file's matched lines or full text.
pub const MAX_MESSAGE_BYTES: usize = 128 << 20;

/// A request from the root to search one shard.
#[derive(Debug, Clone)]
pub struct ShardSearch {
    /// The query as parsed by the root. The local leaf runs it directly.
    pub query: Arc<Query>,
    /// The query text, which a remote leaf receives and parses again.
    pub text: Arc<str>,
    /// The remaining parameters. The `query` field is empty.
    pub request: LeafRequest,
    /// Combines this request with others for the same node. If `None`, it is sent on its own.
    pub batcher: Option<Batcher>,
}

impl ShardSearch {
    /// Builds the message for a remote leaf.
    pub fn into_message(self) -> LeafRequest {
        LeafRequest { query: String::from(&*self.text), ..self.request }
    }
}

/// A code navigation request from the root to one shard.
#[derive(Debug, Clone)]
pub struct ShardNavigateRequest {
    /// The query of a symbol search, if the root has parsed it. The local leaf runs it directly.
    pub query: Option<Arc<Query>>,
    /// The request, including the query text. A remote leaf receives only this field.
    pub request: NavigateRequest,
}

/// The calls that a root makes to leaves, in this process or on another node.
#[async_trait]
pub trait Leaves: Send + Sync + 'static {
    /// Searches one shard. Returns at most `max_bytes` of files, and sets `more` if any were
    /// omitted. Dropping the future cancels the search.
    async fn search(
        &self,
        peer: &Peer,
        search: ShardSearch,
        deadline: Instant,
        max_bytes: usize,
    ) -> Result<ShardReply, LeafError>;

    /// Lists the documents of one shard.
    async fn list(
        &self,
        peer: &Peer,
        request: ListRequest,
        deadline: Instant,
    ) -> Result<ListResponse, LeafError>;

    /// Reads one file.
    async fn file(
        &self,
        peer: &Peer,
        request: FileRequest,
        deadline: Instant,
    ) -> Result<FileResponse, LeafError>;

    /// Runs a navigation request on one shard.
    async fn navigate(
        &self,
        peer: &Peer,
        question: ShardNavigateRequest,
        deadline: Instant,
    ) -> Result<NavigateResponse, LeafError>;
}

/// A gRPC client for the leaves of one generation. It opens one connection per node on first use.
pub struct GrpcLeaves {
    generation: Generation,
    connect_timeout: Duration,
    certificates: Option<PeerCertificates>,
    token: Option<String>,
    channels: Mutex<HashMap<String, Channel>>,
}

impl GrpcLeaves {
    /// Creates a client without connecting. With `certificates`, it connects only to nodes whose
    /// certificates are signed by the same CA.
    pub fn new(
        generation: Generation,
        connect_timeout: Duration,
        certificates: Option<PeerCertificates>,
        token: Option<String>,
    ) -> Self {
        Self { generation, connect_timeout, certificates, token, channels: Mutex::default() }
    }

    /// Drops connections to nodes that are no longer members.
    pub fn retain(&self, members: &[Peer]) {
        self.channels.lock().retain(|address, _| members.iter().any(|peer| peer.grpc == *address));
    }

    fn client(&self, peer: &Peer) -> Result<LeafClient<Channel>, LeafError> {
        let mut channels = self.channels.lock();
        let channel = match channels.get(&peer.grpc) {
            Some(channel) => channel.clone(),
            None => {
                let channel = self.connect(peer)?;
                channels.insert(peer.grpc.clone(), channel.clone());
                channel
            }
        };
        Ok(LeafClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES))
    }

    /// Creates a lazy channel. Keep-alive pings detect a dead peer within two seconds, even if its
    /// host is down.
    fn connect(&self, peer: &Peer) -> Result<Channel, LeafError> {
        // tonic rejects `https` when the connector handles TLS itself.
        let address = peer.grpc.replacen("https://", "http://", 1);
        let endpoint = Endpoint::from_shared(address).map_err(|error| {
            let message = format!("node {} has an invalid address: {error}", peer.id);
            LeafError { fault: CodedError::new(Code::ShardUnavailable, message), unreachable: true }
        })?;
        let endpoint = endpoint
            .connect_timeout(self.connect_timeout)
            .tcp_nodelay(true)
            .http2_keep_alive_interval(Duration::from_secs(1))
            .keep_alive_timeout(Duration::from_secs(1))
            .keep_alive_while_idle(true)
            .initial_stream_window_size(1 << 20)
            .initial_connection_window_size(8 << 20);
        Ok(match self.certificates.clone() {
            None => endpoint.connect_lazy(),
            Some(certificates) => endpoint.connect_with_connector_lazy(service_fn(move |uri| {
                connect_securely(certificates.clone(), uri)
            })),
        })
    }
}

async fn connect_securely(
    certificates: PeerCertificates,
    address: Uri,
) -> io::Result<TokioIo<TlsStream<TcpStream>>> {
    let host = address.host().unwrap_or_default().trim_matches(['[', ']']);
    let stream = TcpStream::connect((host, address.port_u16().unwrap_or(443))).await?;
    stream.set_nodelay(true)?;
    certificates.connect(stream).await.map(TokioIo::new)
}

#[async_trait]
impl Leaves for GrpcLeaves {
    async fn search(
        &self,
        peer: &Peer,
        search: ShardSearch,
        deadline: Instant,
        max_bytes: usize,
    ) -> Result<ShardReply, LeafError> {
        let request_id = search.request.request_id.clone();
        let (batcher, mut client) = (search.batcher.clone(), self.client(peer)?);
        let message = search.into_message();
        if let Some(batcher) = batcher {
            let send = |requests, callers: Callers| {
                let request = self.outgoing(requests, &request_id, deadline);
                let (mut client, node) = (client.clone(), peer.id.clone());
                // The call outlives this future if another replica responds first for this shard.
                tokio::spawn(async move {
                    let parts = client.search_shards(request).map_ok(tonic::Response::into_inner);
                    callers.receive(&node, std::pin::pin!(parts.try_flatten_stream())).await;
                });
            };
            if let Some(outcome) = batcher.search(&peer.grpc, &message, max_bytes, send).await {
                return outcome;
            }
        }
        let request = self.outgoing(message, &request_id, deadline);
        let of_peer = |status: Status| LeafError::from_status(&status, &peer.id);
        let mut events = client.search_shard(request).await.map_err(of_peer)?.into_inner();
        let mut reply = ReplyBuilder::new(max_bytes);
        while let Some(event) = events.message().await.map_err(of_peer)? {
            match event.event {
                Some(Event::File(file)) => reply.push(file),
                Some(Event::Summary(summary)) => return Ok(reply.finish(summary)),
                None => {} // unknown event type from a newer release
            }
        }
        Err(LeafError::ended_early(&peer.id))
    }

    async fn list(
        &self,
        peer: &Peer,
        request: ListRequest,
        deadline: Instant,
    ) -> Result<ListResponse, LeafError> {
        let request_id = request.request_id.clone();
        let answer =
            self.client(peer)?.list_shard(self.outgoing(request, &request_id, deadline)).await;
        answer
            .map(tonic::Response::into_inner)
            .map_err(|status| LeafError::from_status(&status, &peer.id))
    }

    async fn file(
        &self,
        peer: &Peer,
        request: FileRequest,
        deadline: Instant,
    ) -> Result<FileResponse, LeafError> {
        let request_id = request.request_id.clone();
        let answer =
            self.client(peer)?.get_file(self.outgoing(request, &request_id, deadline)).await;
        answer
            .map(tonic::Response::into_inner)
            .map_err(|status| LeafError::from_status(&status, &peer.id))
    }

    async fn navigate(
        &self,
        peer: &Peer,
        question: ShardNavigateRequest,
        deadline: Instant,
    ) -> Result<NavigateResponse, LeafError> {
        let request = question.request;
        let request_id = request.request_id.clone();
        let answer =
            self.client(peer)?.navigate(self.outgoing(request, &request_id, deadline)).await;
        answer
            .map(tonic::Response::into_inner)
            .map_err(|status| LeafError::from_status(&status, &peer.id))
    }
}

impl GrpcLeaves {
    /// Builds a gRPC request with the generation, peer token, deadline, correlation id and trace
    /// context.
    fn outgoing<T>(&self, message: T, request_id: &str, deadline: Instant) -> Request<T> {
        let mut request = Request::new(message);
        request.metadata_mut().insert(GENERATION_HEADER, self.generation.0.into());
        request.set_timeout(deadline.saturating_duration_since(Instant::now()));
        let trace = ax_telemetry::propagation::current();
        let headers = [
            (PEER_TOKEN, self.token.as_deref()),
            (REQUEST_ID, Some(request_id)),
            (ax_telemetry::propagation::TRACEPARENT, trace.as_deref()),
        ];
        for (name, value) in headers {
            // Non-ASCII values are omitted. The message body also carries the request id.
            if let Some(Ok(value)) = value.map(str::parse::<MetadataValue<Ascii>>) {
                request.metadata_mut().insert(name, value);
            }
        }
        request
    }
}
