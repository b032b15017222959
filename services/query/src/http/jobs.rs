//! `/api/v1/jobs`: what the leading coordinator is asked to do about snapshots, generations and purges.

use super::{
    Call, HttpFault, PathParams, repos::cluster_of, request_body::json_of, shards::text_of,
};
use crate::access::Audited;
use ax_access::Scope;
use ax_cluster::jobs::{Job, job::Task};
use ax_model::{Code, Fault};
use axum::{Json, extract::Request, response::IntoResponse};
use http::StatusCode;
use serde_json::json;

pub(super) async fn submit(state: Call, request: Request) -> Result<impl IntoResponse, HttpFault> {
    let mut task: Task = json_of(request, r#"{"create_snapshot": {"name": "monday"}}"#).await?;
    ax_snapshots::check_task(&task)?;
    if let Task::Purge(purge) = &mut task {
        state.caller.require(Scope::Admin)?;
        *purge = ax_cluster::normalize_purge(purge)?;
    }
    let details = json!(task);
    let job = cluster_of(&state)?.submit(task).await?;
    Ok((StatusCode::ACCEPTED, Audited::with(details), Json(job)))
}

pub(super) async fn show(state: Call, path: PathParams) -> Result<Json<Job>, HttpFault> {
    let id = text_of(&path, "job");
    let found = cluster_of(&state)?.get::<Job>(id).await.map_err(Fault::from)?;
    let unknown = || {
        Fault::new(Code::NotFound, format!("there is no job `{id}`"))
            .hint("a job goes an hour after its end, or with the data of coordination")
    };
    Ok(Json(found.ok_or_else(unknown)?.value))
}
