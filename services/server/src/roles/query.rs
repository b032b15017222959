//! The `ax query` command.

use super::{
    admin::{ChangeLogOpener, ClusterAdmin},
    backends,
    deferred_coordination::DeferredCoordination,
    history, member_id, ops, plugins,
    process::Started,
    protection, shape_cache,
    shutdown::on_drain,
    startup::Startup,
};
use ax_changes::ChangeLog;
use ax_cluster::{Cluster, Shape, replication::Replicator};
use ax_config::{Config, address};
use ax_coordination::Coordination;
use ax_http_api::{KeepAlive, Shutdown, Timeouts};
use ax_model::{CodedError, Generation};
use ax_plugins::{Plugins, World};
use ax_query_node::{Deps, QueryConfig, QueryNode, StartError, config::waiting_for};
use ax_search::{query_log::QueryLogRules, root::History};
use ax_shard_cache::{result_cache::ResultRules, scrub::ScrubRules};
use ax_store::{LocalSegmentSources, Store};
use ax_telemetry::Telemetry;
use axum::Router;
use std::{path::PathBuf, pin::pin, sync::Arc, time::Duration};
use tokio::{task::JoinHandle, time::timeout};
use tokio_util::sync::CancellationToken;

/// Timeout for reading the cluster's shape from the object store at startup, and for checking with
/// the coordination store if that shape differs from the configuration.
const SHAPE_TIMEOUT: Duration = Duration::from_secs(3);
/// How long startup may take before the port is opened for `/healthz`. Most starts finish sooner.
/// Until then, a load balancer that still considers the node healthy gets a refused connection
/// instead of an error response, and tries another node.
const HEALTH_AFTER: Duration = Duration::from_millis(500);
/// Interval between attempts to read the cluster's shape from the object store.
const ASK_STORE_EVERY: Duration = Duration::from_secs(1);
/// How long to wait for the health server's in-flight requests to finish.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Builds a query node's settings from the configuration.
fn settings(config: &Config, shape: &Shape) -> Result<QueryConfig, CodedError> {
    let section = &config.query;
    let id = member_id(config, "query");
    let mut settings = QueryConfig::new(id, shape.shards, backends::cache_folder(config));
    settings.http = Some(address::resolve("query.listen", &section.listen)?);
    if !section.metrics_listen.is_empty() {
        settings.metrics = Some(address::resolve("query.metrics_listen", &section.metrics_listen)?);
    }
    (settings.local_only, settings.is_member) = (section.local_only, !section.local_only);
    if !section.local_only {
        settings.grpc = Some(address::resolve("query.grpc_listen", &section.grpc_listen)?);
        settings.advertise_grpc.clone_from(&section.advertise);
    }
    settings.access = config.access_settings();
    settings.monitors = Some(config.monitors.clone());
    settings.models = ax_llm::Models::new(config.models.clone()).into();
    settings.mcp_origins.clone_from(&section.mcp_origins);
    settings.member_ttl = Duration::from_millis(config.cluster.lease_ttl_ms);
    settings.manifest_dir = Some(backends::manifest_folder(config).map_err(|error| error.fault)?);
    settings.data_directory = backends::data_directory(config);
    settings.cache_bytes = section.cache_bytes;
    settings.local_sources = LocalSegmentSources::new([backends::scratch_folder(config)]);
    settings.poll = Duration::from_millis(section.poll_ms);
    settings.results = ResultRules {
        max_bytes: section.result_cache_bytes,
        max_age: Duration::from_secs(section.result_cache_seconds),
    };
    let ranking_file = Some(&section.ranking_file).filter(|path| !path.is_empty());
    settings.ranking_file = ranking_file.map(PathBuf::from);
    let log = &config.query_log;
    settings.query_log = QueryLogRules {
        path: Some(log.path.clone()).filter(|path| !path.as_os_str().is_empty()),
        max_bytes: log.max_bytes,
        keep: log.keep,
        live: log.live,
    };
    settings.scrub = ScrubRules {
        every: Duration::from_secs(section.scrub_seconds),
        max_bytes_per_second: section.scrub_bytes_per_second,
    };
    settings.ingest_grace = Some(Duration::from_secs(section.ingest_grace_seconds));
    settings.standby_max_age = config.standby.max_age();
    settings.keep_alive.idle = Duration::from_secs(section.keep_alive_seconds);
    settings.drain = Duration::from_millis(section.drain_ms);
    settings.placement.replicas = section.replicas as usize;
    settings.limits.default_timeout = Duration::from_millis(section.timeout_ms);
    let limits = &mut settings.limits;
    limits.max_timeout = limits.max_timeout.max(limits.default_timeout);
    limits.max_requests = section.max_requests as usize;
    limits.max_queued = section.max_queued as usize;
    limits.work_limit = std::num::NonZero::new(section.work_limit);
    limits.reader_timeout = Duration::from_millis(section.reader_timeout_ms);
    limits.held_answer_bytes = usize::try_from(section.answer_bytes).unwrap_or(usize::MAX);
    // A response is built and then encoded as JSON, while clients are still reading other
    // responses.
    limits.max_answer_bytes = limits.max_answer_bytes.min(limits.held_answer_bytes / 4);
    settings.max_waiting = waiting_for(&settings.limits, shape.shards);
    if section.concurrency > 0 {
        settings.max_searches = section.concurrency as usize;
    }
    Ok(settings)
}

/// Starts the query node of a standalone server, which serves all shards itself.
pub(crate) async fn start_local(
    config: &Config,
    telemetry: &Telemetry,
    (cluster, store, plugins): (&Cluster, &Store, &Plugins),
    log: &Arc<dyn ChangeLog>,
    shape: &Shape,
    shutdown: &CancellationToken,
) -> Result<QueryNode, CodedError> {
    let mut settings = settings(config, shape)?;
    (settings.local_only, settings.is_member) = (true, true);
    settings.grpc = None;
    settings.advertise_grpc.clear();
    settings.plugins = Some(plugins.clone());
    settings.drain = Duration::ZERO; // there is no other node to fail over to
    settings.manifest_dir = None; // the store is in the same data directory
    on_drain(cluster, &settings.node_id, shutdown);
    let log = log.clone();
    let open: ChangeLogOpener = Box::new(move || {
        let log = log.clone();
        Box::pin(async move { Ok(log) })
    });
    start(
        config,
        settings,
        telemetry,
        cluster,
        store,
        (open, history::local(config, cluster, plugins)),
        shutdown,
    )
    .await
}

async fn start(
    config: &Config,
    settings: QueryConfig,
    telemetry: &Telemetry,
    cluster: &Cluster,
    store: &Store,
    (open, history): (ChangeLogOpener, Option<Arc<dyn History>>),
    shutdown: &CancellationToken,
) -> Result<QueryNode, CodedError> {
    let admin = ClusterAdmin::new(cluster.clone(), store.clone(), open);
    let metrics = telemetry.metrics();
    let deps = Deps {
        store: store.clone(),
        cluster: Some(cluster.clone()),
        admin: Some(Arc::new(admin)),
        history,
        render_metrics: Arc::new(move || metrics.render()),
        operations: ops::debug_routes(config, shutdown),
        admin_token: protection::admin_token(config),
        certificates: protection::certificates(config)?,
    };
    let member = settings.node_id.clone();
    let node = QueryNode::start(settings, deps).await.map_err(|error| fault(&error))?;
    super::purge::start_for_query(config, cluster, &member, &node);
    Ok(node)
}

fn fault(error: &StartError) -> CodedError {
    match error {
        StartError::Setting(fault) => fault.clone(),
        other => CodedError::new(other.code(), other.to_string()),
    }
}

/// Runs the query role until shutdown. The node serves immediately from the object store and its
/// local disk, even if the coordination store is unreachable. Once connected, it checks that its
/// shard count matches the cluster's before it joins.
pub(crate) async fn run(started: Started) -> Result<(), CodedError> {
    let Started { config, telemetry, shutdown } = started;
    let start = Startup::new(&shutdown);
    let coordination = Arc::new(DeferredCoordination::default());
    let cluster = Cluster::new(coordination.clone());
    let store = backends::unprobed_store(&config).map_err(|error| error.fault)?;
    let keeper = Replicator::new(cluster.clone(), store.clone());
    drop(ops::bind("query.listen", &config.query.listen).await?); // fail early, naming the key
    let work = async {
        let mut shape = pin!(shape_to_serve(&config, &start, &keeper));
        if let Ok(shape) = timeout(HEALTH_AFTER, &mut shape).await {
            return shape;
        }
        let health = HealthServer::start(&config, &telemetry, &start, &shutdown).await?;
        let shape = shape.await;
        health.stop().await;
        shape
    };
    let Some(shape) = start.finish(work).await? else { return Ok(()) };
    let kept = config.clone();
    let shards = shape.shards;
    let open: ChangeLogOpener = Box::new(move || {
        let config = kept.clone();
        Box::pin(
            async move { backends::changes(&config, shards).await.map_err(|error| error.fault) },
        )
    });
    super::parser_crashes::share(&cluster);
    let plugins = Some(plugins::start(&config, &store, &cluster, &[World::Ranker, World::Command]));
    let (disk, zone) =
        (super::data_folder::disk_id(&config.cluster.data, "query"), config.cluster.zone.clone());
    let settings = QueryConfig { plugins, disk, zone, ..settings(&config, &shape)? };
    let drain = on_drain(&cluster, &settings.node_id, &shutdown);
    let node = self::start(
        &config,
        settings,
        &telemetry,
        &cluster,
        &store,
        (open, history::remote(&config, &cluster)),
        &shutdown,
    )
    .await?;
    tokio::select! {
        () = shutdown.cancelled() => {}
        // The node has not joined the cluster yet, so only its own clients have queried it.
        fault = join_unless_refused(&config, &start, &coordination) => return Err(fault),
        fault = refused_by_store(&shape, &keeper), if shape.id.is_empty() => return Err(fault),
    }
    node.shutdown().await;
    drain.confirm().await;
    Ok(())
}

/// A temporary server for `/healthz` and the other operational routes. It runs until the cluster's
/// shape is known and the node can start. All other requests are rejected with 503.
struct HealthServer {
    stop: CancellationToken,
    serving: JoinHandle<()>,
}

impl HealthServer {
    async fn start(
        config: &Config,
        telemetry: &Telemetry,
        start: &Startup,
        shutdown: &CancellationToken,
    ) -> Result<Self, CodedError> {
        let listener = ops::bind("query.listen", &config.query.listen).await?;
        let stop = shutdown.child_token();
        let waiting = start.clone();
        let others = Router::new().fallback(async move || waiting.readyz());
        let router = ops::router(config, telemetry.metrics(), others, start, &stop);
        let certificates = protection::certificates(config)?.http;
        let timeouts = Timeouts {
            reader: CLOSE_TIMEOUT,
            keep_alive: KeepAlive::default(),
            grace: CLOSE_TIMEOUT,
        };
        let ending = Shutdown { leaving: stop.clone(), stop: stop.clone() };
        let serving = ax_http_api::serve(listener, router, timeouts, certificates, ending);
        Ok(Self { serving: tokio::spawn(serving), stop })
    }

    /// Frees the port and closes open connections, so that clients do not reuse them for searches.
    async fn stop(mut self) {
        self.stop.cancel();
        if timeout(CLOSE_TIMEOUT, &mut self.serving).await.is_err() {
            self.serving.abort();
            let _ = self.serving.await;
        }
    }
}

/// Returns the shape to serve initially: the locally cached shape, else the backup in the object
/// store, else the configured shape. If the configuration differs from a known shape, the
/// coordination store takes precedence, because the cluster may have been recreated.
async fn shape_to_serve(
    config: &Config,
    start: &Startup,
    keeper: &Replicator,
) -> Result<Shape, CodedError> {
    let shards = config.cluster.shards;
    let mut known = shape_cache::read(&backends::cache_folder(config));
    if known.is_none() {
        let in_store = timeout(SHAPE_TIMEOUT, keeper.shape_backup()).await;
        known = in_store.ok().and_then(Result::ok).flatten();
    }
    match known {
        None => Ok(Shape { id: String::new(), generation: Generation::FIRST.0, shards }),
        Some(known) if known.shards == shards => Ok(known),
        Some(known) => {
            let asked = timeout(SHAPE_TIMEOUT, shape_in_coordination(config, start));
            let asked =
                asked.await.map_err(|_| backends::shard_count_mismatch(known.shards, shards))?;
            Ok(asked?.1)
        }
    }
}

/// Returns an error if the object store shows that the cluster has a different shard count, and
/// otherwise never returns. Only a node that started without a known shape needs this check: the
/// object store may recover long before the coordination store does.
async fn refused_by_store(served: &Shape, keeper: &Replicator) -> CodedError {
    loop {
        match timeout(SHAPE_TIMEOUT, keeper.shape_backup()).await {
            Ok(Ok(Some(known))) if known.shards != served.shards => {
                return backends::shard_count_mismatch(known.shards, served.shards);
            }
            Ok(Ok(Some(_))) => return std::future::pending().await,
            _ => tokio::time::sleep(ASK_STORE_EVERY).await,
        }
    }
}

/// Connects to the coordination store, retrying indefinitely, and reads the cluster's shape.
async fn shape_in_coordination(
    config: &Config,
    start: &Startup,
) -> Result<(Arc<dyn Coordination>, Shape), CodedError> {
    let coordination =
        start.retry_until_ready("coordination", || backends::coordination(config)).await?;
    let cluster = Cluster::new(coordination.clone());
    let shards = config.cluster.shards;
    let shape = start
        .retry_until_ready("coordination", || backends::existing_shape(&cluster, shards))
        .await?;
    shape_cache::write(&backends::cache_folder(config), &shape);
    Ok((coordination, shape))
}

/// Lets the node join the cluster once the coordination store is reachable. Returns only on a
/// permanent error, such as a shard count mismatch. The node must then exit, because its results
/// would be wrong. The reason is reported when it restarts.
async fn join_unless_refused(
    config: &Config,
    start: &Startup,
    deferred: &DeferredCoordination,
) -> CodedError {
    match shape_in_coordination(config, start).await {
        Err(fault) => fault,
        Ok((coordination, _)) => {
            deferred.connect(coordination);
            std::future::pending().await
        }
    }
}
