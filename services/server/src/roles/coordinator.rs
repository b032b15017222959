//! The `ax coordinator` command.

use super::{
    backends, member, ops,
    process::Started,
    quorum::{self, OwnMember},
    shutdown::on_drain,
    startup::{Backends, Startup},
};
use ax_cluster::{Cluster, Member, Role};
use ax_config::Config;
use ax_coordinator::{Coordinator, CoordinatorConfig, OpenLog};
use ax_model::{Code, CodedError};
use ax_store::Store;
use axum::Router;
use futures::FutureExt as _;
use std::{sync::Arc, time::Duration};

/// Creates a coordinator from the configuration. Also spawns the tasks that back up and restore
/// grants, API keys, users and monitors.
pub fn coordinator(
    config: &Config,
    (cluster, store): (Cluster, Store),
    partitions: u32,
    member: Member,
    open: OpenLog,
) -> Result<Coordinator, CodedError> {
    let standby = super::standby::coordinator_settings(config)?;
    let scratch = config.cluster.data.join("verify");
    let _ = std::fs::remove_dir_all(&scratch); // leftovers from a killed process
    tokio::spawn(
        ax_cluster::access::keep_backup(cluster.clone(), store.clone(), note_failure()).boxed(),
    );
    tokio::spawn(
        ax_cluster::monitors::maintain(cluster.clone(), store.clone(), |fault| {
            metrics::counter!("ax_coordinator_records_errors_total").increment(1);
            tracing::warn!(%fault, "cannot back up monitors or recover their events; retrying");
        })
        .boxed(),
    );
    Ok(Coordinator::new(cluster, store, settings(config, partitions), member)
        .sweeping_blobs(Duration::from_secs(config.coordinator.collect_blobs_seconds), open)
        .with_scratch(scratch)
        .with_standby(standby))
}

/// Returns a callback that counts failures, and logs a failure only if its code differs from the
/// previous one.
fn note_failure() -> impl FnMut(&CodedError) {
    let mut last = None;
    move |fault| {
        metrics::counter!("ax_coordinator_records_errors_total").increment(1);
        if last.replace(fault.code) != Some(fault.code) {
            tracing::warn!(%fault, "cannot sync grants and API keys between the coordination \
                                    store and the object store; retrying");
        }
    }
}

fn settings(config: &Config, partitions: u32) -> CoordinatorConfig {
    CoordinatorConfig {
        partitions,
        lease_ttl: Duration::from_millis(config.cluster.lease_ttl_ms),
        collect_every: Duration::from_secs(config.coordinator.collect_seconds.max(1)),
        keep: Duration::from_secs(config.store.keep_seconds),
        retention: Duration::from_secs(config.store.retention_seconds),
        orphan_grace: Duration::from_secs(config.store.orphan_grace_seconds),
        history: Duration::from_secs(config.coordination.history_seconds),
    }
}

/// Runs the coordinator role until shutdown.
pub(crate) async fn run(started: Started) -> Result<(), CodedError> {
    quorum::with_member(started, coordinate).await
}

async fn coordinate(started: Started, own: OwnMember) -> Result<(), CodedError> {
    let Started { config, telemetry, shutdown } = started;
    let listener = ops::bind("coordinator.listen", &config.coordinator.listen).await?;
    let start = Startup::new(&shutdown).with_readiness(move || own.waits_for());
    let router = ops::router(&config, telemetry.metrics(), Router::new(), &start, &shutdown);
    tokio::spawn(ops::serve(listener, router, shutdown.clone()).boxed());
    let connected = start.finish(start.connect(&config)).await?;
    let Some(Backends { cluster, shape, store }) = connected else { return Ok(()) };
    let http = format!("http://{}", config.coordinator.listen);
    let member = member(&config, Role::Coordinator, "coordinator", http);
    let drain = on_drain(&cluster, &member.id, &shutdown);
    let (opened, shards) = (config.clone(), shape.shards);
    let open: OpenLog = Arc::new(move || {
        let config = opened.clone();
        let log =
            async move { backends::changes(&config, shards).await.map_err(|e| e.to_string()) };
        Box::pin(log)
    });
    coordinator(&config, (cluster, store), shards, member, open)?
        .run(shutdown)
        .await
        .map_err(|error| CodedError::new(Code::CoordinationUnavailable, error.to_string()))?;
    drain.confirm().await;
    Ok(())
}
