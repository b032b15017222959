//! `/api/v1/shards`: rebuilds that an operator requests.

use super::{Call, PathParams, error::HttpFault, repos::admin_of};
use crate::{access::Audited, admin::AskedRebuild};
use ax_model::{Code, Fault, ShardId};
use axum::{
    Json,
    response::{IntoResponse, Response},
};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct RebuildsBody {
    /// The requested rebuilds, by shard.
    shards: Vec<RebuildBody>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "AskedRebuildBody")]
struct RebuildBody {
    shard: u32,
    /// It is done once `/api/v1/status` says that the shard is `rebuilt` to this number.
    number: u64,
    /// It had been requested or begun before.
    already: bool,
    /// Number of positions that the stream has for the shard; null when it does not answer.
    stream_positions: Option<u64>,
}

/// Requests the rebuild of one shard.
pub(super) async fn rebuild_one(state: Call, path: PathParams) -> Result<Response, HttpFault> {
    let (shard, shards) = (shard_of(&path)?, state.root.sharding().shards);
    if shard.0 >= shards {
        let message = format!("there is no shard {shard}; the last one is {}", shards - 1);
        return Err(Fault::new(Code::BadRequest, message).in_field("shard").into());
    }
    let asked = admin_of(&state)?.rebuild(state.root.sharding(), shard).await?;
    Ok(accepted(vec![asked]))
}

/// Requests the rebuild of every shard. After a failure, the rebuilds requested so far remain, and another
/// request does not change them.
pub(super) async fn rebuild_all(state: Call) -> Result<Response, HttpFault> {
    let mut asked = Vec::new();
    for shard in state.root.sharding().all() {
        asked.push(admin_of(&state)?.rebuild(state.root.sharding(), shard).await?);
    }
    Ok(accepted(asked))
}

fn accepted(asked: Vec<AskedRebuild>) -> Response {
    let audited =
        Audited::with(json!({"shards": asked.iter().map(|it| it.shard.0).collect::<Vec<_>>()}));
    let shards = asked.into_iter().map(RebuildBody::from).collect();
    (StatusCode::ACCEPTED, audited, Json(RebuildsBody { shards })).into_response()
}

impl From<AskedRebuild> for RebuildBody {
    fn from(asked: AskedRebuild) -> Self {
        Self {
            shard: asked.shard.0,
            number: asked.number.0,
            already: asked.already,
            stream_positions: asked.stream_positions,
        }
    }
}

/// The shard in the path.
pub(super) fn shard_of(path: &PathParams) -> Result<ShardId, Fault> {
    let shard = number_of(path, "shard")?;
    u32::try_from(shard).map(ShardId).map_err(|_| not_a_number("shard"))
}

/// A number in the path.
pub(super) fn number_of(path: &PathParams, name: &str) -> Result<u64, Fault> {
    text_of(path, name).parse().map_err(|_| not_a_number(name))
}

/// A part of the path; empty when it is no text.
pub(crate) fn text_of<'a>(path: &'a PathParams, name: &str) -> &'a str {
    path.iter().flatten().find(|(key, _)| *key == name).map_or("", |(_, value)| value)
}

fn not_a_number(field: &str) -> Fault {
    Fault::new(Code::BadRequest, format!("`{field}` is not a number")).in_field(field)
}
