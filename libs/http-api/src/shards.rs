//! `/api/v1/shards`: shard rebuilds requested by an operator.

use crate::{
    CallerContext, PathParams, admin::RequestedRebuild, coordination::require_admin,
    error::HttpError, path_params::path_shard, reply::Reply,
};
use ax_api::cluster::{AskedRebuildBody, RebuildsBody};
use ax_auth::Audited;
use ax_model::{Code, CodedError};
use axum::{Extension, Json};
use http::StatusCode;
use serde_json::json;

/// Requests a rebuild of one shard.
pub(super) async fn rebuild_one(
    state: CallerContext,
    path: PathParams,
) -> Result<impl Reply<RebuildsBody>, HttpError> {
    let (shard, shards) = (path_shard(&path)?, state.root.sharding().shards);
    if shard.0 >= shards {
        let message =
            format!("shard {shard} does not exist; the highest shard number is {}", shards - 1);
        return Err(CodedError::new(Code::BadRequest, message).in_field("shard").into());
    }
    let asked = require_admin(&state)?.rebuild(state.root.sharding(), shard).await?;
    Ok(accepted(vec![asked]))
}

/// Requests a rebuild of every shard. If this fails partway, the rebuilds already requested
/// continue, and a retry does not restart them.
pub(super) async fn rebuild_all(
    state: CallerContext,
) -> Result<impl Reply<RebuildsBody>, HttpError> {
    let mut asked = Vec::new();
    for shard in state.root.sharding().all() {
        asked.push(require_admin(&state)?.rebuild(state.root.sharding(), shard).await?);
    }
    Ok(accepted(asked))
}

fn accepted(asked: Vec<RequestedRebuild>) -> impl Reply<RebuildsBody> {
    let audited = Extension(Audited::with(
        json!({"shards": asked.iter().map(|rebuild| rebuild.shard.0).collect::<Vec<_>>()}),
    ));
    let shards = asked.into_iter().map(AskedRebuildBody::from).collect();
    (StatusCode::ACCEPTED, audited, Json(RebuildsBody { shards }))
}

impl From<RequestedRebuild> for AskedRebuildBody {
    fn from(asked: RequestedRebuild) -> Self {
        Self {
            shard: asked.shard.0,
            number: asked.number.0,
            already: asked.already,
            stream_positions: asked.stream_positions,
        }
    }
}
