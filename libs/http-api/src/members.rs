//! `/api/v1/members`: drains cluster members.

use crate::{
    CallerContext, HttpError, PathParams, coordination::require_cluster, path_params::path_param,
    reply::Reply, request_body::parse_json_body,
};
use ax_api::cluster::{DrainBody, DrainedBody, DrainingBody};
use ax_auth::Audited;
use ax_cluster::{DrainRequest, confirms_drains};
use ax_model::{Code, CodedError};
use axum::{Extension, Json, extract::Request};
use http::StatusCode;
use serde_json::json;

pub(super) async fn drain(
    state: CallerContext,
    path: PathParams,
    request: Request,
) -> Result<impl Reply<DrainingBody>, HttpError> {
    let DrainBody { force } = parse_json_body(request, "{}").await?;
    let asked = require_cluster(&state)?.request_drain(path_param(&path, "member"), force).await?;
    let confirming = asked
        .iter()
        .filter(|member| confirms_drains(member))
        .map(|member| member.id.clone())
        .collect();
    let members: Vec<_> = asked.into_iter().map(|member| member.id).collect();
    Ok((
        StatusCode::ACCEPTED,
        Extension(Audited::with(json!({"members": members, "force": force}))),
        Json(DrainingBody { members, confirming }),
    ))
}

pub(super) async fn drained(
    state: CallerContext,
    path: PathParams,
) -> Result<Json<DrainedBody>, HttpError> {
    let id = path_param(&path, "member");
    let request =
        require_cluster(&state)?.get::<DrainRequest>(id).await.map_err(CodedError::from)?;
    let unknown = || {
        CodedError::new(
            Code::NotFound,
            format!("no drain of `{id}` has started or finished in the last minute"),
        )
    };
    Ok(Json(DrainedBody { done: request.ok_or_else(unknown)?.value.done }))
}
