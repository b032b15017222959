//! `/api/v1/status` and the replay of quarantined changes.

use crate::{
    CallerContext, PathParams,
    coordination::require_admin,
    error::HttpError,
    path_params::{path_number, path_shard},
    reply::Reply,
};
use ax_api::{
    params::Params,
    status::{ReplayedBody, StatusBody},
};
use ax_model::Offset;
use ax_query_node_auth::Audited;
use axum::{Json, extract::RawQuery};
use serde_json::json;

pub(super) const PARAMETERS: &[&str] = &["repositories"];

/// Returns the cluster status as seen from this node.
pub(super) async fn status(state: CallerContext, RawQuery(raw): RawQuery) -> Json<StatusBody> {
    // This request never fails, so it ignores invalid parameters.
    let params = Params::lenient(raw.as_deref());
    let has_repositories = params.and_then(|it| it.switch_or("repositories", true)).unwrap_or(true);
    let mut status = state.status.report().await;
    if !has_repositories {
        status.repositories.clear();
    }
    Json(status)
}

/// Appends a quarantined change to the stream again.
pub(super) async fn replay(
    state: CallerContext,
    path: PathParams,
) -> Result<impl Reply<ReplayedBody>, HttpError> {
    let shard = path_shard(&path)?;
    let offset = Offset(path_number(&path, "offset")?);
    let version = require_admin(&state)?.replay(state.root.sharding(), shard, offset).await?;
    let audited = Audited::with(json!({"shard": shard.0, "offset": offset.0}));
    Ok((audited, Json(ReplayedBody { version: version.to_string() })))
}
