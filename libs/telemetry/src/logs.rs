//! Writes logs to standard error, as human-readable text or as JSON.

use crate::TelemetryError;
use serde::{Deserialize, Serialize};
use std::io::IsTerminal;
use tracing_subscriber::{EnvFilter, Layer, fmt, registry::LookupSpan};

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Text on a terminal, JSON otherwise.
    #[default]
    Auto,
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

/// Parses filter directives. The audit log is always enabled, regardless of the directives.
pub(crate) fn filter(directives: &str) -> Result<EnvFilter, TelemetryError> {
    EnvFilter::try_new(with_moved_modules(directives))
        .and_then(|it| Ok(it.add_directive("audit=info".parse()?)))
        .map_err(|error| TelemetryError::Filter {
            filter: directives.to_owned(),
            reason: error.to_string(),
        })
}

/// Duplicates each `ax_query_node::` directive for the search crate, in case the module lives
/// there. Filters such as `ax_query_node::root=warn` from earlier releases must keep working.
fn with_moved_modules(directives: &str) -> String {
    let aliases = directives.split(',').filter_map(|directive| {
        let rest = directive.trim().strip_prefix("ax_query_node::")?;
        Some(format!(",ax_query_node_search::{rest}"))
    });
    std::iter::once(directives.to_owned()).chain(aliases).collect()
}

/// Creates the layer that writes log lines.
pub(crate) fn layer<S>(format: LogFormat) -> Box<dyn Layer<S> + Send + Sync>
where
    S: tracing::Subscriber + for<'a> LookupSpan<'a>,
{
    let terminal = std::io::stderr().is_terminal();
    let json = match format {
        LogFormat::Json => true,
        LogFormat::Text => false,
        LogFormat::Auto => !terminal,
    };
    let lines = fmt::layer().with_writer(std::io::stderr).with_ansi(terminal);
    if json {
        lines.json().flatten_event(true).with_current_span(true).boxed()
    } else {
        lines.compact().with_target(false).boxed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_filter_is_refused_by_name() {
        let error = filter("ax=notalevel").unwrap_err().to_string();
        assert!(error.contains("ax=notalevel"), "{error}");
    }

    #[test]
    fn directive_for_a_query_node_module_applies_to_the_search_crate() {
        use tracing_subscriber::layer::SubscriberExt as _;
        let filter = filter("warn,ax_query_node::root=debug").unwrap();
        tracing::subscriber::with_default(tracing_subscriber::registry().with(filter), || {
            assert!(tracing::enabled!(target: "ax_query_node_search::root", tracing::Level::DEBUG));
            assert!(
                !tracing::enabled!(target: "ax_query_node_search::leaf", tracing::Level::DEBUG)
            );
        });
    }
}
