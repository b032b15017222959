//! The values and the lifetime of an indexer's shard gauges.

use crate::support::{DEADLINE, Fixture, put};
use anyhow::{Context, Result, ensure};
use ax_harness::eventually;
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};

/// Returns the value of a shard's gauge, or NaN if it is no longer exported.
fn gauge(metrics: &PrometheusHandle, name: &str) -> Result<f64> {
    let (page, start) = (metrics.render(), format!("{name}{{shard=\"0\"}} "));
    let value = page.lines().find_map(|line| line.strip_prefix(&start));
    Ok(value.context("it is not there")?.parse()?)
}

/// A stale gauge would keep its alert firing. The test runs on one thread, because the recorder is
/// thread-local.
#[tokio::test]
async fn gauges_are_removed_when_a_shard_is_reassigned() -> Result<()> {
    let recorder = PrometheusBuilder::new().build_recorder();
    let (metrics, _guard) = (recorder.handle(), metrics::set_default_local_recorder(&recorder));
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let indexer = fixture.start("a");
    fixture.append(vec![put("f", "text")]).await?;
    let names = ["ax_indexer_blocked", "ax_indexer_segments", "ax_indexer_lag_records"];
    let shown = async |wanted: fn(f64) -> bool| {
        eventually(DEADLINE, "the gauges are as they should be", async || {
            for name in names {
                let value = gauge(&metrics, name)?;
                ensure!(wanted(value), "{name} is {value}");
            }
            Ok(())
        })
        .await
    };
    shown(|value| !value.is_nan()).await?;
    fixture.assign("elsewhere", 2).await?;
    shown(f64::is_nan).await?;
    ensure!(metrics.render().contains("ax_indexer_shards 0"), "it works on none");
    fixture.assign("a", 3).await?;
    shown(|value| !value.is_nan()).await?;
    indexer.stop().await
}

/// The batches of a rebuild do not count as late pushes, which would trigger an alert.
#[tokio::test]
async fn rebuild_does_not_count_as_a_late_push() -> Result<()> {
    let recorder = PrometheusBuilder::new().build_recorder();
    let (metrics, _guard) = (recorder.handle(), metrics::set_default_local_recorder(&recorder));
    let fixture = Fixture::new().await?;
    fixture.assign("a", 1).await?;
    let indexer = fixture.start("a");
    let at = fixture.append(vec![put("f", "text")]).await?;
    fixture.paths_at(at).await?;
    fixture.request_rebuild(1).await?;
    fixture.paths_rebuilt(1, at).await?;
    indexer.stop().await?;
    let page = metrics.render();
    ensure!(page.contains("ax_indexer_emitted_to_published_seconds_count 1\n"), "{page}");
    Ok(())
}
