//! Connects the roles to the `[standby]` settings.

use super::other_stores;
use ax_cluster::{Cluster, standby::StandbyWatch};
use ax_config::Config;
use ax_coordinator::StandbyConfig;
use ax_model::CodedError;
use ax_store::Store;
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// Returns the coordinator's settings. Fails if the primary's URL is invalid.
pub(crate) fn coordinator_settings(config: &Config) -> Result<StandbyConfig, CodedError> {
    let section = &config.standby;
    let url = Some(&section.follow).filter(|url| !url.is_empty());
    let primary = url.map(|url| other_stores::any(config.clone())(url)).transpose();
    Ok(StandbyConfig {
        publishes: section.publish,
        primary: primary.map_err(|fault| fault.in_field("standby.follow"))?,
        interval: Duration::from_secs(section.interval_seconds),
    })
}

/// Starts watching whether the cluster is a standby.
pub(crate) async fn watch(config: &Config, cluster: &Cluster, store: &Store) -> StandbyWatch {
    StandbyWatch::follow(cluster, store.clone(), config.standby.max_age()).await
}

/// Delays the start of ingest until the cluster is a primary. Returns false at shutdown.
pub(crate) async fn wait_for_promotion(
    standby: &StandbyWatch,
    shutdown: &CancellationToken,
) -> bool {
    if standby.is_standby() {
        tracing::info!("this cluster is a standby region; ingest starts after `ax promote`");
        metrics::gauge!("ax_ingest_repositories").set(0.0); // the alerts count processes by this
    }
    shutdown.run_until_cancelled(standby.promoted()).await.is_some()
}
