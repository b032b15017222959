//! The leaf's two steps of a query with `owner:`. `root/owners.rs` explains the protocol.

use ax_engine::{EngineError, Snapshot, Stop};
use ax_model::{Code, CodedError};
use ax_proto::search::{NavigateResponse, ShardOwners};
use ax_query::Query;
use ax_telemetry::blocking;
use bytes::Bytes;
use prost::Message;
use std::sync::Arc;

/// Lists the shard's repositories that `query` can match, with the rules for its owners.
pub(super) fn answer(
    query: &Query,
    snapshot: &Snapshot,
    stop: &Stop,
) -> Result<NavigateResponse, EngineError> {
    let is_wanted = |repo: &str| query.expr.may_match_repository(repo);
    let owners = snapshot.code_owners(&query.owners(), &is_wanted, stop)?;
    Ok(NavigateResponse { owners, timed_out: stop.is_due(), ..Default::default() })
}

/// Attaches the rules that the root sent to the query's `owner:` filters, if it has any.
pub(super) async fn attach_rules(
    query: Arc<Query>,
    encoded: Option<Bytes>,
) -> Result<Arc<Query>, CodedError> {
    if query.owners().is_empty() {
        return Ok(query);
    }
    blocking(move || decode_and_attach(&query, encoded)).await?
}

fn decode_and_attach(query: &Query, encoded: Option<Bytes>) -> Result<Arc<Query>, CodedError> {
    let Some(owners) = encoded.and_then(|bytes| ShardOwners::decode(bytes).ok()) else {
        let message = "the request has an owner: filter, but no valid CODEOWNERS rules";
        return Err(CodedError::new(Code::BadRequest, message));
    };
    let mut rules = Vec::new();
    for repository in &owners.repositories {
        for entry in &repository.rules {
            rules.push((repository.repo.as_str(), entry.owner.as_str(), entry.rules.as_str()));
        }
    }
    Ok(Arc::new(query.with_owner_rules(&rules)))
}
