//! `/healthz`, `/readyz` and `/metrics`: probes and Prometheus metrics.

use crate::{HttpState, error::HttpError};
use ax_model::CodedError;
use axum::{extract::State, response::IntoResponse};
use http::header;

/// Handles the liveness probe. It checks no dependencies, so that an outage elsewhere does not
/// restart the process.
pub(super) async fn alive() -> &'static str {
    "ok\n"
}

/// Handles the readiness probe. The node is ready if every shard placed on it is loaded or known to
/// be empty, its permissions are up to date, and it is not draining.
pub(super) async fn ready(State(state): State<HttpState>) -> Result<&'static str, HttpError> {
    match why_not_ready(&state) {
        None => Ok("ready\n"),
        Some(fault) => Err(HttpError(fault)),
    }
}

/// Returns the metrics of this process.
pub(super) async fn metrics(State(state): State<HttpState>) -> impl IntoResponse {
    metrics::gauge!("ax_query_ready").set(f64::from(why_not_ready(&state).is_none()));
    let kind = "text/plain; version=0.0.4; charset=utf-8";
    ([(header::CONTENT_TYPE, kind)], (state.render_metrics)())
}

fn why_not_ready(state: &HttpState) -> Option<CodedError> {
    // A standby region that is behind stays ready, or `ax promote` could not reach it.
    let is_stale = || state.gate.check_connected().err().filter(|_| state.gate.is_required());
    state.readiness.why_not().or_else(is_stale)
}
