//! Looks up the CODEOWNERS rules for a query with `owner:`.
//!
//! A repository's files can be in other shards than its CODEOWNERS file, so the query takes two
//! rounds. First, every shard lists its repositories, with the rules from the CODEOWNERS files that
//! it holds. Then the root sends each shard the query, with the rules for that shard's repositories.
//!
//! Storing the rules in repository records would save a round. But existing repositories would have
//! no owners until their next push, and an older indexer would silently drop the rules.

use super::{ResolvedSearch, Root, merge::ShardResult};
use crate::peers::ShardNavigateRequest;
use ax_model::{Code, CodedError, ShardId, VersionToken};
use ax_proto::search::{
    NavigateRequest, OwnerQuestion, RepositoryOwners, ShardOwners, navigate_request::Question,
};
use ax_query::{Query, omits_owner_rules};
use bytes::Bytes;
use futures::future::{BoxFuture, join_all};
use prost::Message;
use std::{collections::BTreeMap, sync::Arc, time::Instant};
use tokio::sync::OnceCell;

/// An encoded `ShardOwners` for each shard, in shard order.
type LookupResult = Result<Vec<Bytes>, CodedError>;

/// The lookup of one search. The first call to a shard runs it, and the other calls wait for it.
pub(crate) type SharedLookup = Arc<OnceCell<LookupResult>>;

/// The request for which rules are looked up.
#[derive(Clone, Copy)]
pub(crate) struct OwnerLookup<'a> {
    pub(crate) query: &'a Arc<Query>,
    /// The text that `query` was parsed from.
    pub(crate) text: &'a str,
    pub(crate) wait_for: &'a VersionToken,
    pub(crate) request_id: &'a str,
    pub(crate) deadline: Instant,
}

impl Root {
    /// Returns the rules to send to `shard`, or `None` if the search has no `owner:` filter.
    pub(crate) async fn owners_for_shard(
        &self,
        resolved: &ResolvedSearch,
        shard: ShardId,
    ) -> Result<Option<Bytes>, CodedError> {
        let Some(shared) = &resolved.owners else { return Ok(None) };
        let lookup = OwnerLookup {
            query: &resolved.query,
            text: &resolved.text,
            wait_for: &resolved.wait_for,
            request_id: &resolved.request_id,
            deadline: resolved.deadline,
        };
        match shared.get_or_init(|| self.look_up_owners(lookup)).await {
            Ok(by_shard) => Ok(by_shard.get(shard.0 as usize).cloned()),
            Err(fault) => Err(fault.clone()),
        }
    }

    /// Runs the first round. Fails unless every shard responds in full: without a repository's
    /// CODEOWNERS file, the other shards would return wrong files, and not merely too few.
    pub(crate) fn look_up_owners<'a>(
        &'a self,
        lookup: OwnerLookup<'a>,
    ) -> BoxFuture<'a, LookupResult> {
        let calls: Vec<_> = (0..self.sharding().shards)
            .map(|shard| self.list_owners(lookup, ShardId(shard)))
            .collect();
        Box::pin(async move {
            let mut lists = Vec::new();
            for list in join_all(calls).await {
                lists.push(list?);
            }
            for RepositoryOwners { repo, rules, .. } in lists.iter().flatten() {
                if rules.iter().any(|entry| omits_owner_rules(&entry.rules)) {
                    let reason = format!("{repo} has too many CODEOWNERS rules to apply them all");
                    self.record_gap(repo, Code::LimitReached, reason);
                }
            }
            Ok(rules_by_shard(&lists))
        })
    }

    async fn list_owners(
        &self,
        lookup: OwnerLookup<'_>,
        shard: ShardId,
    ) -> Result<Vec<RepositoryOwners>, CodedError> {
        let deadline = lookup.deadline;
        let answer = self.ask(shard, deadline, |leaves, peer| {
            let question = lookup.for_shard(shard);
            Box::pin(async move { leaves.navigate(&peer, question, deadline).await })
        });
        match answer.await {
            Ok(answer) if answer.timed_out => {
                let message = "the deadline expired before all CODEOWNERS files were read";
                Err(CodedError::new(Code::QueryDeadline, message))
            }
            Ok(answer) => Ok(answer.owners),
            // An older release does not know this type of request.
            Err(fault) if fault.code == Code::BadRequest => Err(older_release()),
            Err(fault) => Err(fault),
        }
    }
}

impl OwnerLookup<'_> {
    fn for_shard(self, shard: ShardId) -> ShardNavigateRequest {
        let left = self.deadline.saturating_duration_since(Instant::now());
        let request = NavigateRequest {
            shard: shard.0,
            timeout_ms: u32::try_from(left.as_millis()).unwrap_or(u32::MAX).max(1),
            min_position: self.wait_for.positions.get(&shard).map_or(0, |offset| offset.0),
            request_id: self.request_id.to_owned(),
            question: Some(Question::CodeOwners(OwnerQuestion { query: self.text.to_owned() })),
            ..Default::default()
        };
        ShardNavigateRequest { query: Some(self.query.clone()), request }
    }
}

/// Rejects the second-round result of a leaf that did not apply the rules. An older release usually
/// rejects the filter, but it can also mistake the whole query for pasted code.
pub(crate) fn require_applied(result: ShardResult) -> ShardResult {
    match result {
        Ok(reply) if !reply.summary.applied_owners => Err(older_release()),
        Err(fault) if fault.code == Code::QueryUnavailable => Err(older_release()),
        other => other,
    }
}

fn older_release() -> CodedError {
    let message = "a query node runs an older release that does not support owner:";
    CodedError::new(Code::OlderRelease, message).hint("finish the rollout first")
}

/// Picks each repository's first CODEOWNERS file among all shards, and encodes its rules for every
/// shard that listed the repository.
fn rules_by_shard(lists: &[Vec<RepositoryOwners>]) -> Vec<Bytes> {
    let mut first: BTreeMap<&str, &RepositoryOwners> = BTreeMap::new();
    for listed in lists.iter().flatten() {
        let known = first.entry(listed.repo.as_str()).or_insert(listed);
        if listed.location < known.location {
            *known = listed;
        }
    }
    let mut by_shard = Vec::new();
    for list in lists {
        let files = list.iter().map(|listed| first[listed.repo.as_str()]);
        let repositories = files.filter(|file| !file.rules.is_empty()).cloned().collect();
        by_shard.push(Bytes::from(ShardOwners { repositories }.encode_to_vec()));
    }
    by_shard
}
