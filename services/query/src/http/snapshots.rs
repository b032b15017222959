//! `/api/v1/snapshots`. Whatever changes them is a job.

use super::{HttpFault, HttpState, shards::text_of};
use ax_snapshots::report::{self, SnapshotDetails, SnapshotList};
use axum::{
    Json,
    extract::{RawPathParams, State, rejection::RawPathParamsRejection},
};

pub(super) async fn list(State(state): State<HttpState>) -> Result<Json<SnapshotList>, HttpFault> {
    let (store, snapshots) = &*state.store;
    Ok(Json(report::list(store, snapshots).await?))
}

pub(super) async fn show(
    State(state): State<HttpState>,
    path: Result<RawPathParams, RawPathParamsRejection>,
) -> Result<Json<SnapshotDetails>, HttpFault> {
    Ok(Json(report::show(&state.store.0, text_of(&path, "snapshot")).await?))
}
