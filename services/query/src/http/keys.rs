//! `/api/v1/keys`.

use super::{Call, HttpFault, PathParams, request_body::json_of, shards::text_of};
use crate::access::{Audited, KeyBody};
use axum::{Json, extract::Request, response::IntoResponse};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

#[derive(Serialize, JsonSchema)]
pub(super) struct KeysBody {
    keys: Vec<KeyBody>,
}

pub(super) async fn list(call: Call) -> Result<Json<KeysBody>, HttpFault> {
    Ok(Json(KeysBody { keys: call.gate.keys_of(&call.caller)? }))
}

pub(super) async fn create(call: Call, request: Request) -> Result<impl IntoResponse, HttpFault> {
    let wanted = json_of(request, r#"{"name": "ci", "scope": "search"}"#).await?;
    let created = call.gate.create_key(&call.caller, wanted).await?;
    Ok((Audited::with(json!({"key": created.key})), Json(created)))
}

pub(super) async fn revoke(call: Call, path: PathParams) -> Result<impl IntoResponse, HttpFault> {
    let key = call.gate.revoke_key(&call.caller, text_of(&path, "key")).await?;
    Ok((Audited::with(json!({"key": key})), Json(key)))
}
