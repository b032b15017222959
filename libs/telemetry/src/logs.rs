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
    EnvFilter::try_new(with_moved_modules(&with_quiet_mcp(directives)))
        .and_then(|filter| Ok(filter.add_directive("audit=info".parse()?)))
        .map_err(|error| TelemetryError::Filter {
            filter: directives.to_owned(),
            reason: error.to_string(),
        })
}

/// Modules that were released under another log target: the old prefix, and the current one.
const MOVED_MODULES: &[(&str, &str)] = &[
    ("ax_query_node::", "ax_query_node_search::"),
    ("ax_query_node::access", "ax_query_node_auth"),
    ("ax_query_node::http", "ax_query_node_http"),
    ("ax_query_node::page", "ax_query_node_web"),
    ("ax_query_node::mcp", "ax_query_node_mcp"),
    ("ax_ingest::", "ax_ingest_git::"),
    ("ax_ingest::snapshot", "ax_ingest_git::tree_diff"),
    ("ax_ingest::service::show", "ax_ingest::service::progress_report"),
    ("ax_query_node::root::checked", "ax_query_node_search::root::permission_check"),
    ("ax_cluster::replication::overtaken", "ax_cluster::replication::stale_writer"),
    ("ax_engine::priority", "ax_engine::scheduling::priority"),
    ("ax_indexer::", "ax_indexer::worker::"),
    ("ax_coordinator::", "ax_coordinator::jobs::"),
    ("ax::config", "ax_config"),
    ("ax::roles", "ax_server::roles"),
    ("ax::serve", "ax_server::serve"),
];

/// Like [`MOVED_MODULES`], but a directive for a parent of the old target also applies. Each row
/// continues from the results of earlier ones.
const RENAMED_TARGETS: &[(&str, &str)] = &[
    ("ax_query_node_search", "ax_search"),
    ("ax_query_node_auth", "ax_auth"),
    ("ax_query_node_http", "ax_http_api"),
    ("ax_query_node_web", "ax_web"),
    ("ax_query_node_mcp", "ax_mcp"),
    ("ax_ingest_git", "ax_git"),
    ("ax_search::shards", "ax_shard_cache::shards"),
    ("ax_search::segment_cache", "ax_shard_cache::segment_cache"),
    ("ax_search::scrub", "ax_shard_cache::scrub"),
    ("ax_search::scip", "ax_navigation::scip"),
    ("ax_search::root", "ax_search::search"),
];

/// At the level `info`, the MCP library would log three lines for every request.
fn with_quiet_mcp(directives: &str) -> String {
    let is_info =
        directives.split(',').any(|directive| directive.trim().eq_ignore_ascii_case("info"));
    if is_info { format!("rmcp=warn,{directives}") } else { directives.to_owned() }
}

/// Repeats each directive for a module that has moved, so that filters such as
/// `ax_query_node::root=warn` keep working.
fn with_moved_modules(directives: &str) -> String {
    // The last directive for a target applies, so the most specific ones come last.
    let mut sorted: Vec<_> = directives.split(',').map(str::trim).collect();
    sorted.sort_by_key(|directive| split_target(directive).0.len());
    let mut all: Vec<_> = sorted.into_iter().flat_map(aliases).collect();
    all.push(directives.to_owned());
    all.join(",")
}

fn aliases(directive: &str) -> Vec<String> {
    let moved = MOVED_MODULES
        .iter()
        .filter_map(|(old, new)| Some(format!("{new}{}", directive.strip_prefix(old)?)));
    let mut found: Vec<_> = moved.collect();
    for (old, new) in RENAMED_TARGETS {
        let renamed = found.iter().map(String::as_str).chain([directive]).filter_map(|earlier| {
            let (target, rest) = split_target(earlier);
            let is_parent = old.starts_with(target) && !new.starts_with(target);
            Some(format!("{new}{}", if is_parent { rest } else { earlier.strip_prefix(old)? }))
        });
        found.extend(renamed.collect::<Vec<_>>());
    }
    found
}

fn split_target(directive: &str) -> (&str, &str) {
    directive.split_at(directive.find(['=', '[']).unwrap_or(directive.len()))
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
            assert!(tracing::enabled!(target: "ax_search::root", tracing::Level::DEBUG));
            assert!(!tracing::enabled!(target: "ax_search::leaf", tracing::Level::DEBUG));
        });
    }

    #[test]
    fn directive_for_a_role_applies_to_its_renamed_crates_unless_another_is_more_specific() {
        use tracing::{Level, enabled};
        use tracing_subscriber::layer::SubscriberExt as _;
        let filter = filter("warn,ax_query_node_web=info,ax_query_node=debug,ax_mcp=info").unwrap();
        tracing::subscriber::with_default(tracing_subscriber::registry().with(filter), || {
            assert!(enabled!(target: "ax_auth::gate", Level::DEBUG));
            assert!(enabled!(target: "ax_shard_cache::shards::refresh", Level::DEBUG));
            assert!(!enabled!(target: "ax_web", Level::DEBUG));
            assert!(!enabled!(target: "ax_mcp", Level::DEBUG));
            assert!(!enabled!(target: "ax_git", Level::INFO));
        });
    }

    #[test]
    fn directives_for_released_targets_apply_to_the_moved_modules() {
        use tracing::{Level, enabled};
        use tracing_subscriber::layer::SubscriberExt as _;
        let filter = filter("warn,ax_query_node::http=debug,ax::roles::query=debug").unwrap();
        tracing::subscriber::with_default(tracing_subscriber::registry().with(filter), || {
            assert!(enabled!(target: "ax_query_node_http::trace", Level::DEBUG));
            assert!(enabled!(target: "ax_server::roles::query", Level::DEBUG));
            assert!(!enabled!(target: "ax_server::roles::ingest", Level::DEBUG));
        });
    }
}
