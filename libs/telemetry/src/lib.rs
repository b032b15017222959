//! Logs, metrics and traces: set up once by the binary, used everywhere through `tracing` and
//! `metrics`. The main type is [`Telemetry`], a guard that flushes the last spans on exit;
//! [`propagation`] carries a trace across Kafka and gRPC, and [`blocking()`] to another thread. What is measured is left to the roles.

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
mod warm_threads;

pub use blocking::{Panicked, blocking, blocking_briefly, in_background, try_blocking};
pub use causes::Causes;
pub use logs::LogFormat;
pub use metric::{MetricsHandle, report_violation, retire};
pub use panics::{hide_in_panics, without_secrets};

use misspelt::Misspelt;
use serde::{Deserialize, Serialize};
use tracing_subscriber::{Layer, layer::SubscriberExt, util::SubscriberInitExt};

/// What to log, and where to send spans.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TelemetryConfig {
    /// Form of the log lines on standard error.
    pub log_format: LogFormat,
    /// Filter directives, as in `info,ax_indexer=debug`.
    pub log_filter: String,
    /// OTLP endpoint over gRPC, as in `http://127.0.0.1:4317`; empty takes what the usual `OTEL_` variables say, if
    /// anything. What is logged does not change which spans are sent.
    pub otlp_endpoint: String,
    /// PEM file of the authorities to trust at an `https://` endpoint; empty takes the system's.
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
    /// Refuses a filter that is not valid, or in which a level is misspelt. A process starts with the latter, and logs by
    /// the level that was meant: otherwise it would be silent, or not there.
    pub fn check_filter(&self) -> Result<(), TelemetryError> {
        let (corrected, misspelt) = misspelt::correct(&self.log_filter);
        if let Some(first) = misspelt.first() {
            return Err(TelemetryError::Filter {
                filter: self.log_filter.clone(),
                reason: format!("`{}` is no level; did you mean `{}`?", first.word, first.level),
            });
        }
        logs::filter(&corrected).map(drop)
    }
}

/// Why telemetry could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    /// The filter directives cannot be parsed.
    #[error("log_filter `{filter}` is not valid: {reason}")]
    Filter {
        /// What was given.
        filter: String,
        /// Why it is refused.
        reason: String,
    },
    /// The OTLP endpoint is not usable.
    #[error("otlp_endpoint `{endpoint}` is not usable: {reason}")]
    Otlp {
        /// What was given.
        endpoint: String,
        /// Why it is refused.
        reason: String,
    },
    /// Another subscriber or recorder is installed already.
    #[error("telemetry is set up already: {0}")]
    Installed(String),
}

/// Keeps telemetry going; on drop, spans not yet sent are flushed.
pub struct Telemetry {
    metrics: MetricsHandle,
    _traces: Option<traces::TraceGuard>,
}

impl Telemetry {
    /// Sets up logs on standard error, the metrics recorder and, when configured, spans over OTLP.
    /// `service` names the role; `node` the process. To be called once, within a tokio runtime.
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
            tracing::warn!(word, taken = level, "a word of telemetry.log_filter is no level");
        }
        if let Some(word) = misspelt::foreign_module(&directives) {
            let levels = "off, error, warn, info, debug, trace";
            tracing::error!(
                word,
                levels,
                "telemetry.log_filter: taken for a module, as it is no level"
            );
        }
        Ok(Self { metrics: metric::install(service)?, _traces: guard })
    }

    /// Renders the metrics of this process.
    pub fn metrics(&self) -> MetricsHandle {
        self.metrics.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What broke: `warning` passed for valid, and silenced everything.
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
