//! `/api/v1/status` and the replay of quarantined changes.

use crate::{
    CallerContext, PathParams,
    coordination::require_admin,
    error::HttpError,
    path_params::{path_number, path_shard},
    reply::Reply,
};
use ax_api::status::{ReplayedBody, StatusBody};
use ax_model::Offset;
use ax_query_node_auth::Audited;
use axum::Json;
use serde_json::json;

/// Returns the cluster status as seen from this node.
pub(super) async fn status(state: CallerContext) -> Json<StatusBody> {
    Json(state.status.report().await)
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
