//! Starts the components of a query node, and shuts them down in the right order.

use crate::{
    config::QueryConfig,
    deps::{Certificates, Deps},
    generations::{self, OpenGenerations},
    grpc::SearchService,
    leaf_service::LeafService,
    membership,
    serving::Shared,
};
use ax_auth::Gate;
use ax_cluster::standby::StandbyWatch;
use ax_http_api::{Shutdown, Timeouts, readiness::Readiness, serve, storage::StorageMeter};
use ax_model::{Code, CodedError, Generation};
use ax_navigation::scip::ScipIndex;
use ax_proto::search::{leaf_server::LeafServer, search_server::SearchServer};
use ax_search::{
    cluster_view::ClusterView,
    grpc_error::add_missing_fault,
    leaf::{Admission, Leaf},
    peers::{MAX_MESSAGE_BYTES, Peers, RemoteLeaves},
    query_log::QueryLog,
    ranking::{Ranking, RankingFile},
    root::{Root, Visibility},
};
use ax_shard_cache::{
    segment_cache::{CacheError, SegmentCache},
    shards::Shards,
};
use ax_telemetry::blocking;
use ax_tls::PeerCertificates;
use axum::Router;
use futures::{FutureExt as _, future::BoxFuture};
use std::{io, net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};
use tokio::{net::TcpListener, task::JoinSet};
use tokio_util::sync::CancellationToken;
use tonic::transport::{Server, server::TcpIncoming};
use tower::util::MapResponseLayer;

/// Maximum concurrent gRPC calls per connection. A root makes one call per shard per request.
const MAX_CALLS_PER_CONNECTION: usize = 2048;
/// Maximum size of a gRPC request: a 64 KiB query, a version token for thousands of shards, and
/// some headroom.
const MAX_REQUEST_BYTES: usize = 1 << 20;
/// Maximum size of a leaf request, which may also carry a set of a million repositories.
const MAX_LEAF_REQUEST_BYTES: usize = MAX_REQUEST_BYTES + (16 << 20);

/// An error that prevents a node from starting.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The segment cache cannot be used.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// The ranking parameter file or an access setting is invalid.
    #[error("{0}")]
    Setting(CodedError),
    /// A listen address cannot be bound.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// The listen address.
        address: SocketAddr,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The query log cannot be opened.
    #[error("cannot write to the query log {path}: {source}", path = path.display())]
    QueryLog {
        /// Path of the log file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
}

impl StartError {
    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::Cache(error) => error.code(),
            Self::Setting(fault) => fault.code,
            Self::Listen { .. } => Code::PortTaken,
            Self::QueryLog { .. } => Code::ConfigBadValue,
        }
    }

    /// Checks whether a retry could succeed without intervention.
    pub fn is_retryable(&self) -> bool {
        false
    }
}

/// A running query node. [`QueryNode::shutdown`] stops it gracefully, and dropping it stops it
/// immediately.
pub struct QueryNode {
    servings: OpenGenerations,
    http: Option<SocketAddr>,
    grpc: Option<SocketAddr>,
    drain: Duration,
    grace: Duration,
    /// Cancelled to stop the listeners.
    stop: CancellationToken,
    /// Cancelled to notify other members that this node is shutting down.
    leaving: CancellationToken,
    servers: JoinSet<()>,
    /// Background tasks, which are aborted when the node is dropped.
    _background: JoinSet<()>,
}

impl QueryNode {
    /// Opens the cache, binds the listeners and starts watching members and manifests. Must be
    /// called within a tokio runtime. Returns before the shards are loaded; see
    /// [`QueryNode::readiness`].
    pub async fn start(config: QueryConfig, deps: Deps) -> Result<Self, StartError> {
        Self::start_with_leaves(config, deps, None).await
    }

    /// Starts a node like `start`, but queries other nodes through `remote`, if given, instead of
    /// gRPC.
    ///
    /// The future is boxed, so that it is compiled here and not in each program that starts a node.
    pub fn start_with_leaves(
        config: QueryConfig,
        deps: Deps,
        remote: Option<RemoteLeaves>,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Self::assemble(config, deps, remote).boxed()
    }

    async fn assemble(
        config: QueryConfig,
        deps: Deps,
        remote: Option<RemoteLeaves>,
    ) -> Result<Self, StartError> {
        let cache = open_cache(&config).await?;
        let admission = Admission::new(
            config.max_searches,
            config.max_waiting,
            metrics::gauge!("ax_query_leaf_waiting"),
        );
        let (mut background, mut ranking) = (JoinSet::new(), Ranking::default());
        if let Some(path) = config.ranking_file.clone() {
            let file = RankingFile::open(path).await.map_err(StartError::Setting)?;
            ranking = file.ranking();
            background.spawn(file.follow().boxed());
        }
        let query_log = QueryLog::start(&config.query_log).map_err(|source| {
            let path = config.query_log.path.clone().unwrap_or_default();
            StartError::QueryLog { path, source }
        })?;
        let (cluster, certificates) = (deps.cluster.clone(), deps.certificates.clone());
        let (generations, leaving) =
            (generations::watch(&config, &deps).await, CancellationToken::new());
        let mut view = None;
        if let Some(cluster) = &cluster {
            let standby = StandbyWatch::follow(cluster, deps.store.clone(), config.standby_max_age);
            view = Some(ClusterView::follow(cluster, standby.await));
        }
        if let Some((view, grace)) = view.clone().zip(config.ingest_grace) {
            background.spawn(ax_search::source_freshness::follow(view, grace).boxed());
        }
        let gate = Gate::new(
            &config.access,
            deps.admin_token.clone(),
            view.as_ref().zip(Some(&deps.store)),
        )
        .map_err(StartError::Setting)?;
        background.spawn(gate.clone().follow_accounts().boxed());
        let storage = StorageMeter::new(config.data_directory.clone(), deps.store.clone());
        let scip = Arc::new(ScipIndex::new(&deps.store));
        background.spawn(scip.clone().follow(config.poll).boxed());
        let (servings, following) = OpenGenerations::open(Shared {
            config: config.clone(),
            deps,
            remote,
            generations,
            cluster: view.clone(),
            gate: gate.clone(),
            cache,
            storage: Arc::new(storage),
            scip,
            admission,
            ranking,
            query_log,
            leaving: leaving.clone(),
        });
        background.spawn(following.boxed());
        if let Some((view, settings)) = view.zip(config.monitors.clone()) {
            let courier =
                crate::courier::NodeCourier::new(servings.clone(), gate.clone(), settings);
            let deliveries = async move {
                view.standby.promoted().await; // until then, the primary sends these events
                ax_monitors::deliver_events(view.cluster, view.monitor_queue, courier).await;
            };
            background.spawn(deliveries.boxed());
        }
        let mut node = Self {
            servings: servings.clone(),
            http: None,
            grpc: None,
            drain: config.drain,
            grace: config.grace,
            stop: CancellationToken::new(),
            leaving: leaving.clone(),
            servers: JoinSet::new(),
            _background: background,
        };
        node.listen(&config, &certificates, gate).await?;
        if let Some(cluster) = cluster.filter(|_| config.is_member) {
            let member =
                membership::membership_record(&config, &certificates, node.http, node.grpc);
            node._background.spawn(
                membership::stay_member(cluster, member, config.member_ttl, servings, leaving)
                    .boxed(),
            );
        }
        Ok(node)
    }

    /// Returns the bound HTTP address, if any.
    pub fn http_addr(&self) -> Option<SocketAddr> {
        self.http
    }

    /// Returns the bound gRPC address, if any.
    pub fn grpc_addr(&self) -> Option<SocketAddr> {
        self.grpc
    }

    /// Returns a root for in-process searches, with access to all repositories.
    pub fn root(&self) -> Root {
        self.servings.served().root.with_visibility(Visibility::everything())
    }

    /// Returns the leaf that handles other nodes' requests for `generation`.
    pub fn leaf(&self, generation: Generation) -> Result<Leaf, CodedError> {
        Ok(self.servings.named(generation.to_string().as_bytes())?.leaf.clone())
    }

    /// Returns the shards that this node can search.
    pub fn shards(&self) -> Arc<Shards> {
        self.servings.served().shards.clone()
    }

    /// Returns a function that deletes old segments from this node's disk after a purge.
    pub fn cleaner(&self) -> impl Fn() -> BoxFuture<'static, Result<(), CodedError>> + use<> {
        let servings = self.servings.clone();
        move || {
            let servings = servings.clone();
            Box::pin(async move { servings.erase_old_segments().await })
        }
    }

    /// Returns the known query nodes and the shard placement.
    pub fn peers(&self) -> Arc<Peers> {
        self.servings.served().peers.clone()
    }

    /// Returns this node's readiness state.
    pub fn readiness(&self) -> Arc<Readiness> {
        self.servings.served().readiness.clone()
    }

    /// Returns the HTTP router, for use in tests and by other listeners.
    pub fn router(&self) -> Router {
        self.servings.router()
    }

    /// Marks the node as unready and draining. It continues to serve requests.
    pub fn start_leaving(&self) {
        self.root().query_log().end_live();
        self.leaving.cancel();
    }

    /// Shuts down gracefully. The node is first marked as draining, and load balancers and roots
    /// have `drain` to notice. Then the listeners close, and in-flight requests have `grace` to
    /// finish.
    pub async fn shutdown(mut self) {
        self.start_leaving();
        tokio::time::sleep(self.drain).await;
        self.stop.cancel();
        let ended = async { while self.servers.join_next().await.is_some() {} };
        // The HTTP server enforces the grace period itself, but the gRPC server waits for its
        // clients.
        if tokio::time::timeout(self.grace, ended).await.is_err() {
            tracing::warn!("aborting requests that did not finish within the grace period");
        }
    }

    async fn listen(
        &mut self,
        config: &QueryConfig,
        certificates: &Certificates,
        gate: Arc<Gate>,
    ) -> Result<(), StartError> {
        let timeouts = Timeouts {
            reader: config.limits.reader_timeout,
            keep_alive: config.keep_alive,
            grace: config.grace,
        };
        let shutdown = || Shutdown { leaving: self.leaving.clone(), stop: self.stop.clone() };
        if let Some(address) = config.http {
            let (listener, bound) = bind(address).await?;
            self.http = Some(bound);
            let certificates = certificates.http.clone();
            let router = self.servings.router();
            self.servers.spawn(serve(listener, router, timeouts, certificates, shutdown()).boxed());
        }
        if let Some(address) = config.metrics {
            let (listener, router) = (bind(address).await?.0, self.servings.metrics_router());
            self.servers.spawn(serve(listener, router, timeouts, None, shutdown()).boxed());
        }
        if let Some(address) = config.grpc {
            let (listener, bound) = bind(address).await?;
            self.grpc = Some(bound);
            let (peers, servings) = (certificates.peers.clone(), self.servings.clone());
            self.servers
                .spawn(serve_grpc(listener, peers, servings, gate, self.stop.clone()).boxed());
        }
        Ok(())
    }
}

impl Drop for QueryNode {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

async fn open_cache(config: &QueryConfig) -> Result<Arc<SegmentCache>, CacheError> {
    let (dir, max_bytes) = (config.cache_dir.clone(), config.cache_bytes);
    let local_sources = config.local_sources.clone();
    let poll = config.poll;
    let opening = move || SegmentCache::open(dir, max_bytes, local_sources, poll);
    Ok(Arc::new(blocking(opening).await??))
}

async fn bind(address: SocketAddr) -> Result<(TcpListener, SocketAddr), StartError> {
    let failed = |source| StartError::Listen { address, source };
    let listener = TcpListener::bind(address).await.map_err(failed)?;
    let bound = listener.local_addr().map_err(failed)?;
    Ok((listener, bound))
}

async fn serve_grpc(
    listener: TcpListener,
    certificates: Option<PeerCertificates>,
    servings: OpenGenerations,
    gate: Arc<Gate>,
    stop: CancellationToken,
) {
    let leaf = LeafServer::new(LeafService(servings.clone(), gate.clone()))
        .max_decoding_message_size(MAX_LEAF_REQUEST_BYTES)
        .max_encoding_message_size(MAX_MESSAGE_BYTES);
    let search = SearchServer::new(SearchService(servings, gate))
        .max_decoding_message_size(MAX_REQUEST_BYTES)
        .max_encoding_message_size(usize::MAX); // bounded by `RequestLimits::max_answer_bytes`
    let server = Server::builder()
        .http2_keepalive_interval(Some(Duration::from_secs(10)))
        .concurrency_limit_per_connection(MAX_CALLS_PER_CONNECTION)
        .layer(MapResponseLayer::new(add_missing_fault))
        .add_service(leaf)
        .add_service(search);
    let stop = stop.cancelled_owned();
    let served = match certificates {
        Some(peers) => server.serve_with_incoming_shutdown(peers.incoming(listener), stop).await,
        None => server.serve_with_incoming_shutdown(plaintext_incoming(listener), stop).await,
    };
    if let Err(error) = served {
        tracing::error!(%error, "the gRPC server failed");
    }
}

/// Accepts gRPC connections without TLS.
///
/// A response consists of several small writes. Without `nodelay`, each waits up to 40 ms for the
/// client to acknowledge the previous write. The server builder's `tcp_nodelay` has no effect when
/// the caller supplies the listener.
pub fn plaintext_incoming(listener: TcpListener) -> TcpIncoming {
    TcpIncoming::from(listener).with_nodelay(Some(true))
}
