//! Exports the spans of our own crates over OTLP, regardless of the log filter.

use crate::{
    TelemetryConfig, TelemetryError,
    collector::{Collector, variable},
    export::{Backlog, Bounded, Reporting},
};
use opentelemetry::{KeyValue, trace::TracerProvider};
use opentelemetry_otlp::{SpanExporter, WithExportConfig, WithTonicConfig};
use opentelemetry_sdk::{
    Resource,
    propagation::TraceContextPropagator,
    trace::{BatchConfigBuilder, BatchSpanProcessor, SdkTracerProvider},
};
use std::{sync::Arc, time::Duration};
use tracing::{Metadata, level_filters::LevelFilter};
use tracing_subscriber::{
    Layer,
    layer::{Context, Filter},
    registry::LookupSpan,
};

/// Target suffix for spans that appear in logs but are not exported, as in `ax_ingest::untraced`.
/// Most repository polls find no changes, and are not worth tracing.
const UNTRACED: &str = "::untraced";

/// Maximum number of spans awaiting export, at about a kilobyte each. Further spans are dropped,
/// and the loss is logged.
const MAX_WAITING: usize = 4096;
/// Maximum number of spans per batch.
const MAX_BATCH: usize = 512;
/// Maximum time that a span waits for its batch to fill.
const SEND_EVERY: Duration = Duration::from_secs(1);
/// Timeout for exporting one batch, after which the collector is considered unavailable.
const SEND_WITHIN: Duration = Duration::from_secs(3);
/// Maximum delay at shutdown. This allows one batch to time out, but not two.
const FLUSH_WITHIN: Duration = Duration::from_secs(4);

/// Flushes spans on drop.
pub(crate) struct TraceGuard(SdkTracerProvider);

impl Drop for TraceGuard {
    fn drop(&mut self) {
        if let Err(error) = self.0.shutdown_with_timeout(FLUSH_WITHIN) {
            tracing::debug!(%error, "the last spans could not be sent");
        }
    }
}

type BoxedLayer<S> = Box<dyn Layer<S> + Send + Sync>;

/// Creates the layer that exports spans, or `None` if no collector is configured. Export runs on a
/// dedicated thread, so a slow or unavailable collector causes lost spans but never adds latency.
pub(crate) fn layer<S>(
    config: &TelemetryConfig,
    service: &str,
    node: &str,
) -> Result<(Option<BoxedLayer<S>>, Option<TraceGuard>), TelemetryError>
where
    S: tracing::Subscriber + for<'a> LookupSpan<'a> + Send + Sync,
{
    let Some(collector) = Collector::find(config, variable) else { return Ok((None, None)) };
    opentelemetry::global::set_text_map_propagator(TraceContextPropagator::new());
    let mut exporter = SpanExporter::builder()
        .with_tonic()
        .with_endpoint(&collector.endpoint)
        .with_timeout(SEND_WITHIN);
    if let Some(tls) = collector.tls()? {
        exporter = exporter.with_tls_config(tls);
    }
    let exporter = exporter.build().map_err(|error| collector.unusable(error))?;
    let backlog = Arc::new(Backlog::new(MAX_WAITING));
    let batches = BatchConfigBuilder::default()
        .with_max_queue_size(MAX_WAITING)
        .with_max_export_batch_size(MAX_BATCH)
        .with_scheduled_delay(SEND_EVERY)
        .build();
    let sender =
        BatchSpanProcessor::builder(Reporting::new(exporter, &collector.endpoint, backlog.clone()))
            .with_batch_config(batches)
            .build();
    let resource = Resource::builder()
        .with_service_name(variable("OTEL_SERVICE_NAME").unwrap_or_else(|| format!("ax-{service}")))
        .with_attribute(KeyValue::new("service.instance.id", node.to_owned()))
        .build();
    let provider = SdkTracerProvider::builder()
        .with_span_processor(Bounded::new(sender, backlog))
        .with_resource(resource)
        .build();
    let layer = tracing_opentelemetry::layer().with_tracer(provider.tracer("ax"));
    Ok((Some(layer.with_filter(OwnSpansOnly).boxed()), Some(TraceGuard(provider))))
}

/// Accepts only spans from our crates. The OTLP client creates spans too, and exporting those would
/// loop forever.
///
/// The filter deliberately omits `callsite_enabled`, so that it is evaluated for every span. A
/// cached result could belong to another callsite and drop the span.
struct OwnSpansOnly;

impl<S> Filter<S> for OwnSpansOnly {
    fn enabled(&self, metadata: &Metadata<'_>, _: &Context<'_, S>) -> bool {
        let target = metadata.target();
        let is_ours = target.starts_with("ax_") && !target.ends_with(UNTRACED);
        is_ours && *metadata.level() <= LevelFilter::INFO
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::INFO)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tracing::{Level, span};
    use tracing_subscriber::{EnvFilter, layer::SubscriberExt};

    #[derive(Clone, Default)]
    struct Count(Arc<AtomicUsize>);

    impl<S: tracing::Subscriber> Layer<S> for Count {
        fn on_new_span(&self, _: &span::Attributes<'_>, _: &span::Id, _: Context<'_, S>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[test]
    fn our_spans_pass_whatever_was_asked_before_and_others_do_not() {
        let (traced, logged) = (Count::default(), Count::default());
        let subscriber = tracing_subscriber::registry()
            .with(traced.clone().with_filter(OwnSpansOnly))
            .with(logged.clone().with_filter(EnvFilter::new("warn,other=debug")));
        tracing::subscriber::with_default(subscriber, || {
            for _ in 0..3 {
                let _asked = tracing::enabled!(target: "other", Level::DEBUG);
                let _ours = tracing::info_span!(target: "ax_x", "ours");
                let _asked = tracing::enabled!(target: "third", Level::INFO);
                let _ours = tracing::info_span!(target: "ax_x", "ours too");
                let _other = tracing::info_span!(target: "other", "theirs");
                let _look = tracing::info_span!(target: "ax_x::untraced", "a look");
                let _detail = tracing::debug_span!(target: "ax_x", "a detail");
            }
        });
        assert_eq!(traced.0.load(Ordering::Relaxed), 6);
        assert_eq!(logged.0.load(Ordering::Relaxed), 3);
    }
}
