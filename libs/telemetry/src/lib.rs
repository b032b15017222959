//! Sets up logs, metrics and traces once per process. Other crates use them through `tracing` and
//! `metrics`, and each role defines its own metrics.
//!
//! The main type is [`Telemetry`], a guard that flushes the remaining spans on exit. The
//! [`propagation`] module carries a trace across Kafka and gRPC, and [`blocking()`] carries it to
//! another thread.

mod blocking;
mod catalogue;
mod causes;
mod collector;
mod export;
mod logs;
mod metric;
mod misspelt;
mod panics;
mod process;
pub mod propagation;
mod traces;

pub use blocking::{Panicked, Priority, blocking, in_background, try_blocking};
pub use causes::Causes;
pub use logs::LogFormat;
pub use metric::{MetricsHandle, report_violation, retire};
pub use panics::{hide_in_panics, without_secrets};
pub use process::raise_open_file_limit;

use misspelt::Misspelt;
use serde::{Deserialize, Serialize};
use tracing_subscriber::{Layer, layer::SubscriberExt, util::SubscriberInitExt};

/// Logging and tracing settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TelemetryConfig {
    /// Format of the log lines on standard error.
    pub log_format: LogFormat,
    /// Filter directives, as in `info,ax_indexer=debug`.
    pub log_filter: String,
    /// OTLP gRPC endpoint, as in `http://127.0.0.1:4317`. If empty, the standard `OTEL_` variables
    /// are used, if set. The log filter does not affect which spans are exported.
    pub otlp_endpoint: String,
    /// PEM file of the CA certificates to trust for an `https://` endpoint. If empty, the system's
    /// CAs are used.
    pub ca_file: String,
}

impl Default for TelemetryConfig {
    fn default() -> Self {
        Self {
            log_format: LogFormat::Auto,
            log_filter: "info".to_owned(),
            otlp_endpoint: String::new(),
            ca_file: String::new(),
        }
    }
}

impl TelemetryConfig {
    /// Rejects a filter that is invalid or has a misspelt level. At startup, a misspelt level is
    /// corrected instead, because the process would otherwise log nothing or fail to start.
    pub fn check_filter(&self) -> Result<(), TelemetryError> {
        let (corrected, misspelt) = misspelt::correct(&self.log_filter);
        if let Some(first) = misspelt.first() {
            return Err(TelemetryError::Filter {
                filter: self.log_filter.clone(),
                reason: format!(
                    "`{}` is not a log level; did you mean `{}`?",
                    first.word, first.level
                ),
            });
        }
        logs::filter(&corrected).map(drop)
    }
}

/// An error from setting up telemetry.
#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    /// The filter directives cannot be parsed.
    #[error("log_filter `{filter}` is not valid: {reason}")]
    Filter {
        /// The configured filter.
        filter: String,
        /// The reason why the filter is invalid.
        reason: String,
    },
    /// The OTLP endpoint is not usable.
    #[error("otlp_endpoint `{endpoint}` is not usable: {reason}")]
    Otlp {
        /// The configured endpoint.
        endpoint: String,
        /// The reason why the endpoint is unusable.
        reason: String,
    },
    /// Another subscriber or recorder is already installed.
    #[error("telemetry is already initialised: {0}")]
    Installed(String),
}

/// A guard that keeps telemetry running, and flushes pending spans when dropped.
pub struct Telemetry {
    metrics: MetricsHandle,
    _traces: Option<traces::TraceGuard>,
}

impl Telemetry {
    /// Sets up logging to standard error, the metrics recorder and, if configured, OTLP span
    /// export. `service` is the role, and `node` identifies the process. Call this once, within a
    /// tokio runtime.
    pub fn install(
        config: &TelemetryConfig,
        service: &str,
        node: &str,
    ) -> Result<Self, TelemetryError> {
        let (directives, misspelt) = misspelt::correct(&config.log_filter);
        let filter = logs::filter(&misspelt::with_errors(&directives))?;
        let (trace_layer, guard) = traces::layer(config, service, node)?;
        let installed = match trace_layer {
            // With a single layer, one filter for everything is cheaper and simpler.
            None => tracing_subscriber::registry()
                .with(filter)
                .with(logs::layer(config.log_format))
                .try_init(),
            Some(traces) => tracing_subscriber::registry()
                .with(traces)
                .with(logs::layer(config.log_format).with_filter(filter))
                .try_init(),
        };
        installed.map_err(|error| TelemetryError::Installed(error.to_string()))?;
        for Misspelt { word, level } in misspelt {
            tracing::warn!(
                word,
                taken = level,
                "corrected an unknown log level in telemetry.log_filter"
            );
        }
        if let Some(word) = misspelt::foreign_module(&directives) {
            let levels = "off, error, warn, info, debug, trace";
            tracing::error!(
                word,
                levels,
                "telemetry.log_filter: unknown log level; treating it as a module name"
            );
        }
        Ok(Self { metrics: metric::install(service)?, _traces: guard })
    }

    /// Returns a handle that renders this process's metrics.
    pub fn metrics(&self) -> MetricsHandle {
        self.metrics.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If `warning` were accepted as a filter, it would silence all logs.
    #[test]
    fn a_misspelt_level_is_refused_with_the_one_that_was_meant() {
        let check = |filter: &str| {
            let config = TelemetryConfig { log_filter: filter.to_owned(), ..Default::default() };
            config.check_filter().map_err(|error| error.to_string())
        };
        let refused = check("warning").unwrap_err();
        assert!(refused.contains("did you mean `warn`?"), "{refused}");
        assert!(check("ax=notalevel").is_err());
        assert_eq!(check("info, ax_indexer=debug"), Ok(()));
    }
}
