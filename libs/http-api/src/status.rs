//! `/api/v1/status` and the replay of quarantined changes.

use crate::{
    CallerContext, PathParams,
    coordination::require_admin,
    error::HttpError,
    path_params::{path_number, path_shard},
    reply::Reply,
    status_report::Listed,
};
use ax_api::{
    params::Params,
    status::{ReplayedBody, StatusBody},
};
use ax_auth::Audited;
use ax_model::Offset;
use axum::{Extension, Json, extract::RawQuery};
use serde_json::json;

pub(super) const PARAMETERS: &[&str] = &["brief", "repositories"];

/// Returns the cluster status as seen from this node.
pub(super) async fn status(state: CallerContext, RawQuery(raw): RawQuery) -> Json<StatusBody> {
    // This request never fails, so it ignores invalid parameters.
    let params = Params::lenient(raw.as_deref()).unwrap_or_default();
    let listed = if !params.switch_or("repositories", true).unwrap_or(true) {
        Listed::Nothing
    } else if params.switch("brief").unwrap_or(false) {
        Listed::Brief
    } else {
        Listed::All
    };
    Json(state.status.report_with(listed).await)
}

/// Appends a quarantined change to the stream again.
pub(super) async fn replay(
    state: CallerContext,
    path: PathParams,
) -> Result<impl Reply<ReplayedBody>, HttpError> {
    let shard = path_shard(&path)?;
    let offset = Offset(path_number(&path, "offset")?);
    let version = require_admin(&state)?.replay(state.root.sharding(), shard, offset).await?;
    let audited = Extension(Audited::with(json!({"shard": shard.0, "offset": offset.0})));
    Ok((audited, Json(ReplayedBody { version: version.to_string() })))
}
