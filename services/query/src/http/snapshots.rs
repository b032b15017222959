//! `/api/v1/snapshots`. Whatever changes them is a job.

use super::{Call, HttpFault, PathParams, shards::text_of};
use ax_snapshots::report::{self, SnapshotDetails, SnapshotList};
use axum::Json;

pub(super) async fn list(state: Call) -> Result<Json<SnapshotList>, HttpFault> {
    let (store, snapshots) = &*state.store;
    Ok(Json(report::list(store, snapshots).await?))
}

pub(super) async fn show(
    state: Call,
    path: PathParams,
) -> Result<Json<SnapshotDetails>, HttpFault> {
    Ok(Json(report::show(&state.store.0, text_of(&path, "snapshot")).await?))
}
