//! `/api/v1/status` and the replay of quarantined changes.

use super::{
    Call, PathParams,
    error::HttpFault,
    repos::admin_of,
    shards::{number_of, shard_of},
};
use crate::{access::Audited, status::StatusBody};
use ax_model::Offset;
use axum::{Json, response::IntoResponse};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

/// The cluster as this node sees it.
pub(super) async fn status(state: Call) -> Json<StatusBody> {
    Json(state.status.report().await)
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ReplayedBody {
    /// Token to wait for: the replayed change is applied there.
    version: String,
}

/// Appends a quarantined change again.
pub(super) async fn replay(state: Call, path: PathParams) -> Result<impl IntoResponse, HttpFault> {
    let shard = shard_of(&path)?;
    let offset = Offset(number_of(&path, "offset")?);
    let version = admin_of(&state)?.replay(state.root.sharding(), shard, offset).await?;
    let audited = Audited::with(json!({"shard": shard.0, "offset": offset.0}));
    Ok((audited, Json(ReplayedBody { version: version.to_string() })))
}
