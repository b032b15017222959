//! `/api/v1/snapshots`: lists and describes snapshots. Changes to them are submitted as jobs.

use crate::{CallerContext, HttpError, PathParams, path_params::path_param};
use ax_api::snapshots::{SnapshotDetails, SnapshotList};
use ax_snapshots::report;
use axum::Json;

pub(super) async fn list(state: CallerContext) -> Result<Json<SnapshotList>, HttpError> {
    let (store, snapshots) = &*state.store;
    Ok(Json(report::list(store, snapshots).await?))
}

pub(super) async fn show(
    state: CallerContext,
    path: PathParams,
) -> Result<Json<SnapshotDetails>, HttpError> {
    Ok(Json(report::show(&state.store.0, path_param(&path, "snapshot")).await?))
}
