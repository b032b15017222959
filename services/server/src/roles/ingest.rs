//! The `ax ingest` command.

pub use super::ingest_settings::settings;

use super::{
    ingest_settings::optional_path,
    member_id, ops, plugins,
    process::Started,
    shutdown::{Drain, on_drain},
    startup::{Backends, Startup},
};
use ax_changes::ChangeLog;
use ax_cluster::{Cluster, Member, Membership, MirrorCopy, Role, replication::Replicator};
use ax_config::Config;
use ax_ingest::{
    Deps, IngestHandle, IngestService,
    cluster::ClusterRecords,
    connections::{Connections, ConnectionsConfig},
    sharing, webhook,
};
use ax_model::{CodedError, Generation, Router};
use ax_plugins::{Plugins, World};
use ax_store::Store;
use axum::{extract::Request, http::StatusCode, response::IntoResponse as _};
use std::{sync::Arc, time::Duration};
use tokio::{sync::SetOnce, task::JoinSet};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;

/// How long a push webhook may wait for ingest to start. This must be shorter than the code host's
/// timeout, which is 10 s on GitHub.
const PUSH_TIMEOUT: Duration = Duration::from_secs(8);

/// Starts ingest in this process. The returned handle accepts push notifications. `listens` is
/// whether the caller serves `ingest.listen`, which is then published as this member's address.
/// With a `disk`, this process takes part in the replication of mirrors.
pub(crate) async fn start(
    config: &Config,
    (listens, disk): (bool, Option<String>),
    (cluster, store, plugins): (&Cluster, &Store, &Plugins),
    log: &Arc<dyn ChangeLog>,
    work: &mut JoinSet<()>,
    shutdown: &CancellationToken,
) -> Result<(IngestHandle, Drain), CodedError> {
    let settings = settings(config);
    let ttl = Duration::from_millis(config.cluster.lease_ttl_ms);
    let holder = member_id(config, "ingest");
    let mut records = ClusterRecords::new(cluster.clone(), store.clone(), holder.clone(), ttl);
    if let Some(disk) = disk.clone() {
        let (node, zone) = (config.cluster.node.clone(), config.cluster.zone.clone());
        records = records.replicating(MirrorCopy { disk, node, zone, ..MirrorCopy::default() });
    }
    let (records, data_dir) = (Arc::new(records), settings.data_dir.clone());
    let deps = Deps {
        log: log.clone(),
        blobs: Arc::new(store.clone()),
        records: records.clone(),
        router: Router::new(log.partitions()),
        generation: Generation::FIRST, // its shards map one-to-one to partitions
    };
    let (service, handle) = IngestService::new(deps, settings);
    let connections = ConnectionsConfig {
        declared: config.connections.clone(),
        ca_file: optional_path(&config.ingest.ca_file),
        webhook_secret: config.ingest.webhook_secret.clone(),
        has_permissions: config.access_settings().is_required(),
        log: log.clone(),
        holder: holder.clone(),
        lease_ttl: ttl,
    };
    let replicator = Replicator::new(cluster.clone(), store.clone());
    work.spawn(Connections::start(replicator, connections, handle.clone(), shutdown.clone())?);
    let sharing =
        shutdown.clone().run_until_cancelled_owned(sharing::run(records, handle.clone(), data_dir));
    work.spawn(async { sharing.await.unwrap_or_default() });
    super::purge::start_for_ingest(config, cluster, &holder, handle.clone());
    let stop = shutdown.clone();
    work.spawn(service.with_filters(plugins::filters(plugins)).run(stop));
    let http = if listens { format!("http://{}", config.ingest.listen) } else { String::new() };
    let member = Member {
        id: holder,
        disk: disk.unwrap_or_default(),
        ..super::member(config, Role::Ingest, "ingest", http)
    };
    let drain = on_drain(cluster, &member.id, shutdown);
    work.spawn(stay_member(cluster.clone(), member, ttl, shutdown.clone()));
    Ok((handle, drain))
}

/// Maintains this process's cluster membership, which is used by `ax status`, rebalancing and
/// freshness reporting.
async fn stay_member(cluster: Cluster, member: Member, ttl: Duration, shutdown: CancellationToken) {
    while !shutdown.is_cancelled() {
        let turn = async {
            match Membership::join(&cluster, member.clone(), ttl).await {
                Ok(joined) => joined.lost().await,
                Err(error) => tracing::debug!(%error, "cannot join the cluster; retrying"),
            }
            tokio::time::sleep(ttl / 3).await;
        };
        tokio::select! {
            () = shutdown.cancelled() => {}
            () = turn => {}
        }
    }
}

/// Runs the ingest role until shutdown.
pub(crate) async fn run(started: Started) -> Result<(), CodedError> {
    let Started { config, telemetry, shutdown } = started;
    let listener = ops::bind("ingest.listen", &config.ingest.listen).await?;
    let mut work = JoinSet::new();
    let starting = Startup::new(&shutdown);
    let pushes = Arc::new(SetOnce::new());
    let router =
        ops::router(&config, telemetry.metrics(), wait_for_routes(&pushes), &starting, &shutdown);
    work.spawn(ops::serve(listener, router, shutdown.clone()));
    let opened = starting.finish(starting.connect_with_changes(&config)).await?;
    let Some((connected, log)) = opened else { return Ok(()) };
    let Backends { cluster, store, .. } = connected;
    let standby = super::standby::watch(&config, &cluster, &store).await;
    if !super::standby::wait_for_promotion(&standby, &shutdown).await {
        return Ok(());
    }
    super::parser_crashes::share(&cluster);
    let plugins = plugins::start(&config, &store, &cluster, &[World::Filter]);
    let disk = super::data_folder::disk_id(&config.cluster.data, "ingest");
    let history = super::history::routes(&config, &cluster, &plugins, disk.clone());
    if !config.ingest.history_listen.is_empty() {
        let serving = super::history::listen(&config, history.clone()).await?;
        let serving = shutdown.clone().run_until_cancelled_owned(serving);
        work.spawn(async { serving.await.unwrap_or_default() });
    }
    let (handle, drain) = start(
        &config,
        (true, config.ingest.history.then_some(disk)),
        (&cluster, &store, &plugins),
        &log,
        &mut work,
        &shutdown,
    )
    .await?;
    let routes = webhook_routes(&config, handle);
    let _ = pushes.set(routes.merge(history)); // set only here
    while work.join_next().await.is_some() {}
    drain.confirm().await;
    Ok(())
}

/// Returns the webhook routes. They also answer below the sub-path of `access.url`, because not
/// every reverse proxy can remove a prefix.
pub fn webhook_routes(config: &Config, handle: IngestHandle) -> axum::Router {
    let routes = webhook::router(handle, settings(config).webhooks);
    let base_path = config.access.base_path();
    if base_path.is_empty() {
        return routes;
    }
    routes.clone().nest(&base_path, routes)
}

/// Returns a router that holds requests until `routes` is set, because code hosts do not retry
/// webhooks.
fn wait_for_routes(routes: &Arc<SetOnce<axum::Router>>) -> axum::Router {
    let routes = routes.clone();
    axum::Router::new().fallback(move |request: Request| async move {
        match tokio::time::timeout(PUSH_TIMEOUT, routes.wait()).await {
            Ok(routes) => routes.clone().oneshot(request).await.into_response(),
            Err(_) => (StatusCode::SERVICE_UNAVAILABLE, "ingest is starting\n").into_response(),
        }
    })
}
