//! `/api/v1/jobs`: the jobs that the leading coordinator runs, such as snapshots and purges.

use crate::{
    CallerContext, HttpError, PathParams, coordination::require_cluster, path_params::path_param,
    reply::Reply, request_body::parse_json_body,
};
use ax_access::Scope;
use ax_auth::Audited;
use ax_cluster::jobs::{Job, job::Task};
use ax_model::{Code, CodedError};
use axum::{Extension, Json, extract::Request};
use http::StatusCode;
use serde_json::json;

pub(super) async fn submit(
    state: CallerContext,
    request: Request,
) -> Result<impl Reply<Job>, HttpError> {
    let mut task: Task =
        parse_json_body(request, r#"{"create_snapshot": {"name": "monday"}}"#).await?;
    ax_snapshots::check_task(&task)?;
    match task {
        Task::Promote(_) => state.caller.require(Scope::Admin)?,
        _ => state.gate.standby.check_writable()?,
    }
    if let Task::Purge(purge) = &mut task {
        state.caller.require(Scope::Admin)?;
        *purge = ax_api::purge::normalize_purge(purge)?;
    }
    let details = json!(task);
    let job = require_cluster(&state)?.submit(task).await?;
    Ok((StatusCode::ACCEPTED, Extension(Audited::with(details)), Json(job)))
}

pub(super) async fn show(state: CallerContext, path: PathParams) -> Result<Json<Job>, HttpError> {
    let id = path_param(&path, "job");
    let found = require_cluster(&state)?.get::<Job>(id).await.map_err(CodedError::from)?;
    let unknown = || {
        CodedError::new(Code::NotFound, format!("job `{id}` not found")).hint(
            "jobs are deleted one hour after they finish, and are lost if the coordination store \
             is reset",
        )
    };
    Ok(Json(found.ok_or_else(unknown)?.value))
}
