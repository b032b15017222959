//! `/api/v1/jobs`: what the leading coordinator is asked to do about snapshots and generations.

use super::{
    HttpFault, HttpState,
    repos::{cluster_of, json_of},
    shards::text_of,
};
use ax_cluster::jobs::{Job, job::Task};
use ax_model::{Code, Fault};
use axum::{
    Json,
    extract::{RawPathParams, Request, State, rejection::RawPathParamsRejection},
};
use http::StatusCode;

pub(super) async fn submit(
    State(state): State<HttpState>,
    request: Request,
) -> Result<(StatusCode, Json<Job>), HttpFault> {
    let task: Task = json_of(request, r#"{"create_snapshot": {"name": "monday"}}"#).await?;
    ax_snapshots::check_task(&task)?;
    Ok((StatusCode::ACCEPTED, Json(cluster_of(&state)?.submit(task).await?)))
}

pub(super) async fn show(
    State(state): State<HttpState>,
    path: Result<RawPathParams, RawPathParamsRejection>,
) -> Result<Json<Job>, HttpFault> {
    let id = text_of(&path, "job");
    let found = cluster_of(&state)?.get::<Job>(id).await.map_err(Fault::from)?;
    let unknown = || {
        Fault::new(Code::NotFound, format!("there is no job `{id}`"))
            .hint("a job goes an hour after its end, or with the data of coordination")
    };
    Ok(Json(found.ok_or_else(unknown)?.value))
}
