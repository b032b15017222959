//! Records the outcome of a search in the metrics, the log and the query log.

use crate::{
    query_log::LoggedQuery,
    root::{ResolvedSearch, Root, audit, is_degraded},
};
use ax_model::CodedError;
use ax_proto::search::Summary;
use tracing::Instrument as _;

/// Records the outcome of a search in the metrics and logs.
pub(crate) fn note(
    root: &Root,
    resolved: &ResolvedSearch,
    answer: Result<Option<&Summary>, &CodedError>,
) {
    match answer {
        Ok(Some(summary)) => audit::audit(summary, root.sharding(), &resolved.wait_for),
        Ok(None) => {}
        Err(fault) => root.record_failure(fault),
    }
    note_answer(resolved, answer);
    log(root, resolved, answer);
}

pub(crate) fn log(
    root: &Root,
    resolved: &ResolvedSearch,
    answer: Result<Option<&Summary>, &CodedError>,
) {
    if !root.query_log().is_on() {
        return;
    }
    let took = resolved.started.elapsed();
    let query = LoggedQuery {
        request_id: resolved.request_id.clone(),
        ..LoggedQuery::asked(resolved.written_text(), &resolved.options, took)
    };
    root.query_log().note(match answer {
        Ok(summary) => query.answered(summary.unwrap_or(&Summary::default())),
        Err(fault) => LoggedQuery { code: fault.code.to_string(), ..query },
    });
}

fn note_answer(resolved: &ResolvedSearch, answer: Result<Option<&Summary>, &CodedError>) {
    metrics::counter!("ax_query_searches_total").increment(1);
    metrics::histogram!("ax_query_search_seconds").record(resolved.started.elapsed());
    let request_id = &resolved.request_id;
    match answer {
        Ok(summary) => {
            let partial = summary.is_some_and(|summary| summary.partial);
            if summary.is_some_and(is_degraded) {
                metrics::counter!("ax_query_partial_total").increment(1);
            }
            let num_files = summary.map_or(0, |summary| summary.num_files);
            let (elapsed, request_id) = (resolved.started.elapsed(), request_id.clone());
            // Logging takes about a tenth as long as a search for a rare identifier, so do it off
            // the response path.
            let line =
                async move { tracing::info!(request_id, num_files, partial, ?elapsed, "searched") };
            tokio::spawn(line.in_current_span());
        }
        Err(fault) => {
            metrics::counter!("ax_query_errors_total", "code" => fault.code.as_str()).increment(1);
            tracing::info!(request_id, code = %fault.code, "search failed");
        }
    }
}
