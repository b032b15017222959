//! `/api/v1/keys`: lists, creates and revokes API keys.

use crate::{
    CallerContext, HttpError, PathParams, path_params::path_param, reply::Reply,
    request_body::parse_json_body,
};
use ax_api::access::{CreatedKey, KeyBody, KeysBody};
use ax_auth::Audited;
use axum::{Extension, Json, extract::Request};
use serde_json::json;

pub(super) async fn list(call: CallerContext) -> Result<Json<KeysBody>, HttpError> {
    Ok(Json(KeysBody { keys: call.gate.list_keys(&call.caller)? }))
}

pub(super) async fn create(
    call: CallerContext,
    request: Request,
) -> Result<impl Reply<CreatedKey>, HttpError> {
    let wanted = parse_json_body(request, r#"{"name": "ci", "scope": "search"}"#).await?;
    let created = call.gate.create_key(&call.caller, wanted).await?;
    Ok((Extension(Audited::with(json!({"key": created.key}))), Json(created)))
}

pub(super) async fn revoke(
    call: CallerContext,
    path: PathParams,
) -> Result<impl Reply<KeyBody>, HttpError> {
    let key = call.gate.revoke_key(&call.caller, path_param(&path, "key")).await?;
    Ok((Extension(Audited::with(json!({"key": key}))), Json(key)))
}
