//! `/api/v1/members`: asks processes to drain.

use super::{
    Call, HttpFault, PathParams, repos::cluster_of, request_body::json_of, shards::text_of,
};
use crate::access::Audited;
use ax_cluster::{DrainRequest, confirms_drains};
use ax_model::{Code, Fault};
use axum::{Json, extract::Request, response::IntoResponse};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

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
    /// Those of them whose release confirms a drain.
    confirming: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct DrainedBody {
    /// The process has confirmed that its work is handed over.
    done: bool,
}

pub(super) async fn drain(
    state: Call,
    path: PathParams,
    request: Request,
) -> Result<impl IntoResponse, HttpFault> {
    let DrainBody { force } = json_of(request, "{}").await?;
    let asked = cluster_of(&state)?.request_drain(text_of(&path, "member"), force).await?;
    let confirming =
        asked.iter().filter(|it| confirms_drains(it)).map(|it| it.id.clone()).collect();
    let members: Vec<_> = asked.into_iter().map(|it| it.id).collect();
    Ok((
        StatusCode::ACCEPTED,
        Audited::with(json!({"members": members, "force": force})),
        Json(DrainingBody { members, confirming }),
    ))
}

pub(super) async fn drained(state: Call, path: PathParams) -> Result<Json<DrainedBody>, HttpFault> {
    let id = text_of(&path, "member");
    let request = cluster_of(&state)?.get::<DrainRequest>(id).await.map_err(Fault::from)?;
    let unknown = || {
        Fault::new(
            Code::NotFound,
            format!("no drain of `{id}` has begun or ended in the last minute"),
        )
    };
    Ok(Json(DrainedBody { done: request.ok_or_else(unknown)?.value.done }))
}
