//! The `ax indexer` command.

use super::{
    backends, member, ops, plugins,
    process::Started,
    shutdown::on_drain,
    startup::{Backends, Startup},
};
use ax_cluster::Role;
use ax_config::Config;
use ax_indexer::{Indexer, IndexerConfig, IndexerDeps};
use ax_model::CodedError;
use ax_plugins::World;
use ax_store::LocalSegmentSources;
use axum::Router;
use futures::FutureExt as _;
use std::time::Duration;

/// Builds the indexer's settings from the configuration.
pub fn settings(config: &Config) -> IndexerConfig {
    IndexerConfig {
        symbols: config.indexer.symbols,
        symbols_within: Duration::from_millis(config.indexer.symbols_within_ms),
        max_segment_text_bytes: config.indexer.max_segment_text_bytes,
        check_store_every: Duration::from_secs(config.indexer.check_store_seconds),
        requests_lost_texts: config.indexer.check_store_seconds > 0,
        lease_ttl: Duration::from_millis(config.cluster.lease_ttl_ms),
        local_sources: LocalSegmentSources::new([backends::cache_folder(config)]),
        ..IndexerConfig::new(backends::scratch_folder(config))
    }
}

/// Runs the indexer role until shutdown.
pub(crate) async fn run(started: Started) -> Result<(), CodedError> {
    let Started { config, telemetry, shutdown } = started;
    let listener = ops::bind("indexer.listen", &config.indexer.listen).await?;
    let settings = settings(&config);
    let health = settings.health.clone();
    let start = Startup::new(&shutdown).with_readiness(move || health.why_not());
    let router = ops::router(&config, telemetry.metrics(), Router::new(), &start, &shutdown);
    tokio::spawn(ops::serve(listener, router, shutdown.clone()).boxed());
    let opened = start.finish(start.connect_with_changes(&config)).await?;
    let Some((connected, log)) = opened else { return Ok(()) };
    let Backends { cluster, store, .. } = connected;
    super::parser_crashes::share(&cluster);
    let plugins = plugins::start(&config, &store, &cluster, &[World::Analyser]);
    let http = format!("http://{}", config.indexer.listen);
    let member = member(&config, Role::Indexer, "indexer", http);
    let drain = on_drain(&cluster, &member.id, &shutdown);
    let purged_segments = super::purge::start_for_indexer(&config, &cluster, &member.id);
    let analysers = plugins::analysers(&plugins);
    let settings = IndexerConfig { analysers, purged_segments, ..settings };
    Indexer::new(IndexerDeps { cluster, log, store }, settings, member)
        .run(shutdown)
        .await
        .map_err(|error| CodedError::new(error.code(), error.to_string()))?;
    drain.confirm().await;
    Ok(())
}
