//! The Prometheus recorder.

use crate::{TelemetryError, catalogue};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use std::time::Duration;

/// Interval at which histogram samples are aggregated into buckets.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(5);

/// Histogram buckets for durations in seconds, ranging from a cache hit to a long import. The
/// alerts need 0.1 and 2, which are the latency and freshness SLOs.
const SECONDS: &[f64] = &[
    0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.0, 2.5, 5.0, 10.0, 30.0,
];

/// Labelled counters to initialise to zero, with the label values that alerts use (space-separated,
/// one per label). Prometheus misses the first event of a series that starts at one.
const FROM_ZERO: &[(&str, &[&str])] = &[
    ("ax_query_errors_total", &["AX-Q006", "AX-S001", "AX-A007", "AX-A008", "AX-X001"]),
    ("ax_query_leaf_errors_total", &["AX-Q006", "AX-S002", "AX-S003", "AX-S004", "AX-X001"]),
    ("ax_query_http_errors_total", &["AX-Q006", "AX-S001", "AX-A008", "AX-A010", "AX-X001"]),
    (
        "ax_query_http_requests_total",
        &[
            "/ 200",
            "/ 500",
            "/ 503",
            "/api/v1/search 200",
            "/api/v1/search 500",
            "/api/v1/search 503",
            "/api/v1/search/stream 200",
            "/api/v1/search/stream 500",
            "/api/v1/search/stream 503",
        ],
    ),
    (
        "ax_query_model_requests_total",
        &["chat abandoned", "chat failed", "embeddings abandoned", "embeddings failed"],
    ),
    ("ax_query_result_cache_evictions_total", &["age", "room"]),
    ("ax_query_refresh_failures_total", &["AX-S002", "AX-S003", "AX-S004", "AX-S007"]),
    (
        "ax_indexer_errors_total",
        &[
            "AX-C001", "AX-C002", "AX-C003", "AX-C008", "AX-F002", "AX-K001", "AX-K005", "AX-S002",
            "AX-S003", "AX-S004", "AX-S007", "AX-X001",
        ],
    ),
    ("ax_indexer_setbacks_total", &["AX-S002", "AX-S004", "AX-S007", "AX-X001"]),
    ("ax_indexer_quarantined_total", &["AX-C004", "AX-C005", "AX-C007"]),
    ("ax_indexer_rebuilds_total", &["begun", "done"]),
    (
        "ax_ingest_errors_total",
        &[
            "AX-C001", "AX-C002", "AX-C003", "AX-K001", "AX-K005", "AX-R001", "AX-R002", "AX-R003",
            "AX-R004", "AX-R006", "AX-S004", "AX-S007", "AX-X001",
        ],
    ),
    ("ax_ingest_skipped_total", &["binary", "too-large", "undecodable", "unreadable"]),
    ("ax_ingest_webhook_refused_total", &["AX-A009"]),
    ("ax_invariant_violations_total", &["I2", "I3", "I4", "I6", "I7", "I8", "I9", "I13"]),
    ("ax_store_collected_total", &["blob", "link", "segment"]),
    ("ax_store_publish_total", &["conflict", "failed", "fenced", "published"]),
    ("ax_store_refetch_total", &["blob", "manifest", "segment"]),
];

/// Renders the metrics of this process in Prometheus' text format. Cheap to clone.
#[derive(Clone)]
pub struct MetricsHandle(PrometheusHandle);

impl MetricsHandle {
    /// Returns the body for `/metrics`, with process statistics freshly read from the kernel.
    pub fn render(&self) -> String {
        crate::process::note();
        self.0.run_upkeep();
        without_retired(&self.0.render())
    }
}

/// Counts and logs an invariant violation. `invariant` is a name such as `I8`.
pub fn report_violation(invariant: &'static str, evidence: &str) {
    metrics::counter!("ax_invariant_violations_total", "invariant" => invariant).increment(1);
    tracing::error!(invariant, evidence, "an invariant is violated");
}

/// Removes from `/metrics` all gauges of `role` whose `label` has this value, such as those of a
/// shard that has moved to another node. Otherwise, their last values and any alerts on them would
/// persist indefinitely. A gauge reappears if it is set again.
pub fn retire(role: &str, label: &'static str, value: &str) {
    let gauges =
        catalogue::metrics().filter(|metric| metric.kind == "gauge" && metric.role == role);
    for gauge in gauges.filter(|metric| metric.labels().eq([label])) {
        metrics::gauge!(gauge.name, label => value.to_owned()).set(RETIRED);
    }
}

/// Marks a removed gauge, since the recorder cannot drop a series. No gauge has this value otherwise.
const RETIRED: f64 = f64::NAN;

fn without_retired(page: &str) -> String {
    page.split_inclusive('\n').filter(|line| !line.ends_with(" NaN\n")).collect()
}

/// Installs the recorder for a process of `role`, registers the metric descriptions, and
/// initialises counters to zero. Histograms whose names end in `_seconds` get duration buckets.
pub(crate) fn install(role: &str) -> Result<MetricsHandle, TelemetryError> {
    let handle = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".to_owned()), SECONDS)
        .and_then(PrometheusBuilder::install_recorder)
        .map_err(|error| TelemetryError::Installed(error.to_string()))?;
    catalogue::metrics().filter(|metric| metric.is_exported_by(role)).for_each(begin);
    crate::process::begin();
    // The recorder buffers every sample until upkeep runs, and many servers are never scraped.
    let (recorder, mut ticks) = (handle.clone(), tokio::time::interval(UPKEEP_INTERVAL));
    tokio::spawn(async move {
        loop {
            ticks.tick().await;
            recorder.run_upkeep();
        }
    });
    Ok(MetricsHandle(handle))
}

fn begin(metric: catalogue::Metric) {
    let (name, help) = (metric.name, metric.help());
    match metric.kind {
        "counter" => metrics::describe_counter!(name, help),
        "gauge" => metrics::describe_gauge!(name, help),
        _ => metrics::describe_histogram!(name, help),
    }
    if metric.kind != "counter" {
        return;
    }
    if metric.labels().next().is_none() {
        return metrics::counter!(name).increment(0);
    }
    let known = FROM_ZERO.iter().filter(|(of, _)| *of == name).flat_map(|(_, values)| *values);
    for values in known {
        let labels: Vec<_> = metric.labels().zip(values.split(' ')).collect();
        metrics::counter!(name, &labels).increment(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use metrics_exporter_prometheus::PrometheusRecorder;

    fn page(work: impl FnOnce()) -> String {
        let recorder: PrometheusRecorder = PrometheusBuilder::new().build_recorder();
        let handle = recorder.handle();
        metrics::with_local_recorder(&recorder, work);
        without_retired(&handle.render())
    }

    #[test]
    fn counters_begin_at_zero_and_every_metric_has_its_text() {
        let page = page(|| catalogue::metrics().for_each(begin));
        for line in [
            "# HELP ax_indexer_fenced_total Workers that halted since another had taken over",
            "ax_indexer_fenced_total 0",
            "ax_indexer_errors_total{code=\"AX-C002\"} 0",
            "ax_query_http_requests_total{route=\"/api/v1/search\",status=\"500\"} 0",
        ] {
            assert!(page.lines().any(|found| found == line), "{line} is missing:\n{page}");
        }
    }

    #[test]
    fn a_page_says_when_the_process_began() {
        let page = page(crate::process::begin);
        let line = page.lines().find(|line| line.starts_with("process_start_time_seconds "));
        let since: f64 = line.unwrap().rsplit(' ').next().unwrap().parse().unwrap();
        assert!(since > 1.7e9, "{since}");
    }

    #[test]
    fn what_begins_at_zero_is_on_the_page_with_as_many_labels() {
        for (name, known) in FROM_ZERO {
            let metric = catalogue::metrics().find(|metric| metric.name == *name).unwrap();
            assert_eq!(metric.kind, "counter", "{name}");
            for values in *known {
                assert_eq!(metric.labels().count(), values.split(' ').count(), "{name} {values}");
            }
        }
    }

    /// A shard's gauges are removed when it moves to another process, so that their alerts resolve.
    #[test]
    fn gauges_of_what_moved_away_are_gone_until_they_are_set_again() {
        let set = |shard: &'static str| {
            metrics::gauge!("ax_indexer_blocked", "shard" => shard).set(1.0);
            metrics::gauge!("ax_query_shard_version", "shard" => shard).set(7.0);
        };
        let left = page(|| {
            set("1");
            set("2");
            retire("indexer", "shard", "1");
            retire("indexer", "shard", "3");
        });
        let samples: Vec<_> = left.lines().filter(|line| line.contains('{')).collect();
        assert_eq!(samples.len(), 3, "{left}");
        assert!(!left.contains("ax_indexer_blocked{shard=\"1\"}"), "{left}");
        let back = page(|| {
            set("1");
            retire("indexer", "shard", "1");
            set("1");
        });
        assert!(back.contains("ax_indexer_blocked{shard=\"1\"} 1"), "{back}");
    }
}
