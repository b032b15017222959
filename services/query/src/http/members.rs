//! `/api/v1/members`: asks processes to drain.

use super::{
    HttpFault, HttpState,
    repos::{cluster_of, json_of},
    shards::text_of,
};
use axum::{
    Json,
    extract::{RawPathParams, Request, State, rejection::RawPathParamsRejection},
};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct DrainBody {
    /// Even if it is the last of its role.
    force: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct DrainingBody {
    /// Ids of those that drain. They have ended when `/api/v1/status` lists them no more.
    members: Vec<String>,
}

pub(super) async fn drain(
    State(state): State<HttpState>,
    path: Result<RawPathParams, RawPathParamsRejection>,
    request: Request,
) -> Result<(StatusCode, Json<DrainingBody>), HttpFault> {
    let DrainBody { force } = json_of(request, "{}").await?;
    let asked = cluster_of(&state)?.request_drain(text_of(&path, "member"), force).await?;
    Ok((
        StatusCode::ACCEPTED,
        Json(DrainingBody { members: asked.into_iter().map(|it| it.id).collect() }),
    ))
}
