//! The root, which sends a request to one replica of every shard and merges the results.

pub(crate) mod audit;
mod coverage;
pub(crate) mod goto_location;
pub(crate) mod hedged_call;
mod history;
pub mod index_state;
mod limits;
mod listing;
pub(crate) mod merge;
pub(crate) mod owners;
mod permission_check;
mod plugins;
pub(crate) mod question;
mod registrations;
pub(crate) mod request;
mod search_plugins;
pub mod sets;
mod shortlists;
mod unindexed_branches;
mod visibility;

pub use audit::shard_coverage;
pub use coverage::has_shard_gap;
pub(crate) use coverage::is_degraded;

pub use goto_location::is_same_file;
pub use history::{History, Resolution, disabled, has_commits, outdated_ingest};
pub use limits::RequestLimits;
pub use listing::{FoundFile, RepositoryPage, SkippedPage, unknown_repository};

pub use question::{EmbeddingAudit, EmbeddingRequest};
pub(crate) use request::{ResolvedSearch, parse_deadline};
pub use request::{request_id, to_ms, within};

pub use visibility::Visibility;

use crate::{
    cluster_view::ClusterView,
    grpc_error::{LeafError, is_request_error},
    hedge::{HedgeRule, RecentTimes},
    leaf::Admission,
    peers::{Leaves, Peer, Peers, ShardSearch},
    query_log::QueryLog,
    response_budget::{MIN_IDLE, Reservation, ResponseBudget},
    root::{
        index_state::{IndexState, pending_imports::PendingImports},
        sets::Sets,
    },
};
use ax_cluster::{GenerationWatch, Generations, standby::StandbyWatch};
use ax_model::{Code, CodedError, ShardId, Sharding};
use ax_plugins::Plugins;
use ax_proto::search::{LeafRequest, Missing, SearchRequest, SearchResponse, Summary};
use ax_shard_cache::result_cache::ShardReply;
use futures::{FutureExt, Stream, StreamExt, future::BoxFuture};
use limits::ClusterLimits;
use merge::{ShardResult, SummaryBuilder, best_files, encoded_size};
use parking_lot::Mutex;
use std::{sync::Arc, time::Instant};

/// The settings and dependencies of a root.
pub struct RootParts {
    /// The generation to search.
    pub sharding: Sharding,
    /// All generations.
    pub generations: GenerationWatch,
    /// Request limits.
    pub limits: RequestLimits,
    /// Bounds on the hedging delay.
    pub hedge: HedgeRule,
    /// Cluster members and shard placement.
    pub peers: Arc<Peers>,
    /// The leaf in this process.
    pub local: Arc<dyn Leaves>,
    /// The client for leaves on other nodes.
    pub remote: Arc<dyn Leaves>,
    /// The query log.
    pub query_log: QueryLog,
    /// Repository registrations and import progress. `None` if there is no coordination store.
    pub cluster: Option<Arc<ClusterView>>,
    /// The plugins, or `None` if this node runs none.
    pub plugins: Option<Plugins>,
    /// The source of git history, or `None` if history is not enabled.
    pub history: Option<Arc<dyn History>>,
    /// The embedding and chat models.
    pub models: Arc<ax_llm::Models>,
}

/// The handle through which one request searches the index and reads from git. It has the caller's
/// permissions, and collects the gaps of all reads. Clones are cheap, and share those gaps.
#[derive(Clone)]
pub struct Root {
    inner: Arc<Inner>,
    visibility: Visibility,
    gaps: Arc<Mutex<Vec<Missing>>>,
}

struct Inner {
    limits: ClusterLimits,
    hedge: HedgeRule,
    peers: Arc<Peers>,
    local: Arc<dyn Leaves>,
    remote: Arc<dyn Leaves>,
    times: Mutex<RecentTimes>,
    admission: Admission,
    response_budget: Arc<ResponseBudget>,
    query_log: QueryLog,
    cluster: Option<Arc<ClusterView>>,
    imports: Mutex<PendingImports>,
    registered_names: registrations::RegisteredNames,
    plugins: Option<Plugins>,
    history: Option<Arc<dyn History>>,
    models: Arc<ax_llm::Models>,
}

impl Root {
    /// Creates a root. It cannot read any repository until it is given a [`Visibility`].
    pub fn new(parts: RootParts) -> Self {
        let RootParts { sharding, generations, limits, hedge, peers, local, remote, .. } = parts;
        let RootParts { query_log, cluster, plugins, history, models, .. } = parts;
        let inner = Inner {
            limits: ClusterLimits { sharding, generations, requests: limits },
            hedge,
            peers,
            local,
            remote,
            times: Mutex::default(),
            admission: Admission::new(
                limits.max_requests,
                limits.max_queued,
                metrics::gauge!("ax_query_root_waiting"),
            ),
            response_budget: ResponseBudget::new(limits.held_answer_bytes, MIN_IDLE),
            query_log,
            cluster,
            imports: Mutex::new(PendingImports::new(sharding)),
            registered_names: Default::default(),
            plugins,
            history,
            models,
        };
        Self { inner: Arc::new(inner), visibility: Visibility::nothing(), gaps: Arc::default() }
    }

    /// Returns the request limits.
    pub fn limits(&self) -> RequestLimits {
        self.inner.limits.requests
    }

    /// Returns the generation that this root searches.
    pub fn sharding(&self) -> Sharding {
        self.inner.limits.sharding
    }

    /// Returns all generations.
    pub fn generations(&self) -> Arc<Generations> {
        self.inner.limits.generations.now()
    }

    /// Returns the memory budget for unread responses.
    pub fn response_budget(&self) -> &Arc<ResponseBudget> {
        &self.inner.response_budget
    }

    /// Returns the configured models.
    pub fn models(&self) -> &Arc<ax_llm::Models> {
        &self.inner.models
    }

    pub(crate) fn admission(&self) -> &Admission {
        &self.inner.admission
    }

    pub(crate) fn cluster_limits(&self) -> &ClusterLimits {
        &self.inner.limits
    }

    pub(crate) fn cluster(&self) -> Option<&Arc<ClusterView>> {
        self.inner.cluster.as_ref()
    }

    pub(crate) fn pending_imports(&self) -> &Mutex<PendingImports> {
        &self.inner.imports
    }

    /// Returns the query log.
    pub fn query_log(&self) -> &QueryLog {
        &self.inner.query_log
    }

    /// Counts the matches of a request that is already parsed, without waiting for a permit.
    pub(crate) async fn count_parsed(
        &self,
        request: SearchRequest,
        query: Arc<ax_query::Query>,
    ) -> Result<Summary, CodedError> {
        let search = ResolvedSearch::of(request, query, &self.inner.limits, Instant::now())?;
        let search = Sets::new(self).expand_search(search).await?;
        let mut builder = SummaryBuilder::new(self.sharding().generation, &search.request_id);
        let mut answers = std::pin::pin!(self.ask_shards(&search));
        while let Some((shard, result)) = answers.next().await {
            builder.add(shard, result);
        }
        builder.finish(0)
    }

    pub(crate) fn summary_builder(&self, resolved: &ResolvedSearch) -> SummaryBuilder {
        SummaryBuilder::new(self.sharding().generation, &resolved.request_id)
            .with_symbol_lookup(resolved.asks_names)
            .with_analysers(resolved.plugins.analysers)
    }

    pub(crate) fn finish(
        &self,
        builder: SummaryBuilder,
        resolved: &ResolvedSearch,
    ) -> Result<Summary, CodedError> {
        let mut summary = builder.finish(resolved.limit())?;
        if resolved.query.shape.select == ax_query::Select::Repo {
            permission_check::check_groups(&self.visibility.readable, &summary)?;
        }
        IndexState::new(self).add_stale_sources(&mut summary, Some(&resolved.query));
        let mut summary = IndexState::new(self).with_repository_gaps(summary, &resolved.query);
        if resolved.owners.is_some() {
            summary = self.with_all_gaps(summary); // The lookup of the owners can record gaps.
        }
        resolved.restore_set_names(&mut summary);
        let elapsed = resolved.started.elapsed().as_micros();
        summary.elapsed_us = u64::try_from(elapsed).unwrap_or(u64::MAX);
        Ok(summary)
    }

    /// Returns the deadline for a request that starts now with the default timeout.
    pub fn deadline(&self) -> Instant {
        Instant::now() + self.limits().default_timeout
    }

    pub(crate) async fn gather_files(
        &self,
        resolved: &ResolvedSearch,
        reservation: &Reservation,
    ) -> Result<SearchResponse, CodedError> {
        let mut builder = self.summary_builder(resolved);
        let (mut replies, mut reserved) = (Vec::new(), 0);
        let mut answers = std::pin::pin!(self.ask_shards(resolved));
        while let Some((shard, result)) = answers.next().await {
            let bytes = result.as_ref().map_or(0, |reply| reply.file_bytes as usize);
            let files = builder.add(shard, check_request_fault(result)?);
            reservation.grow(bytes)?;
            reserved += bytes;
            replies.push(files);
        }
        let max_bytes = self.inner.limits.requests.max_answer_bytes;
        let max_bytes = if reserved <= max_bytes { usize::MAX } else { max_bytes }; // everything fits: skip measuring
        let (mut files, cut) = best_files(replies, resolved.sort, resolved.bounds(max_bytes));
        let mut advice = Vec::from_iter(question::rerank(self, &mut files, resolved).await);
        advice.extend(resolved.plugins.rank(&mut files, resolved).await);
        let cut = goto_location::keep_closest(self, &mut files, resolved).await || cut;

        let is_changed = cut || resolved.is_reranked || resolved.plugins.num_ranked() > 0;
        let kept = if is_changed { encoded_size(&files) } else { reserved };
        reservation.release(reserved.saturating_sub(kept));
        reservation.grow(kept.saturating_sub(reserved))?; // rankers may add signals
        if resolved.place.is_some() {
            goto_location::add_line_of_place(self, &mut files, resolved).await;
            reservation.grow(encoded_size(&files).saturating_sub(kept))?;
        }
        builder.more(cut);
        Ok(SearchResponse {
            files,
            summary: Some(Summary { advice, ..self.finish(builder, resolved)? }),
        })
    }

    /// Searches every shard, and yields each result once it is final.
    pub(crate) fn ask_shards<'a>(
        &'a self,
        resolved: &'a ResolvedSearch,
    ) -> impl Stream<Item = (ShardId, ShardResult)> + 'a {
        let (num_shards, limit) = (self.sharding().shards, resolved.num_candidates());
        if let Some(length) = shortlists::length(resolved, num_shards) {
            let results = Box::pin(self.ask_for_shortlists(resolved, length));
            return results.map(futures::stream::iter).flatten_stream().left_stream();
        }
        let calls = (0..num_shards)
            .map(ShardId)
            .map(move |shard| async move { (shard, self.ask_shard(resolved, shard, limit).await) });
        futures::stream::FuturesUnordered::from_iter(calls).right_stream()
    }

    /// Searches one shard for at most `limit` files.
    async fn ask_shard(
        &self,
        resolved: &ResolvedSearch,
        shard: ShardId,
        limit: u32,
    ) -> ShardResult {
        let share = self.inner.limits.requests.max_answer_bytes / self.sharding().shards as usize;
        let rules = self.owners_for_shard(resolved, shard).await?;
        let asked = Instant::now();
        let deadline = resolved.deadline;
        let result = self
            .ask(shard, deadline, |leaves, peer| {
                let search = ShardSearch {
                    query: resolved.query.clone(),
                    text: resolved.text.clone(),
                    request: LeafRequest {
                        owners: rules.clone(),
                        ..resolved.for_shard(shard, limit)
                    },
                    batcher: resolved.batcher.clone(),
                };
                Box::pin(async move { leaves.search(&peer, search, deadline, share).await })
            })
            .await;
        if result.is_ok() {
            self.inner.times.lock().note(asked.elapsed());
        }
        let result =
            if resolved.scope.is_some() { require_scope(result, resolved) } else { result };
        if rules.is_some() { owners::require_applied(result) } else { result }
    }

    /// Makes a hedged call to the replicas of `shard`, giving up at `deadline`.
    pub(crate) async fn ask<T: hedged_call::Reply>(
        &self,
        shard: ShardId,
        deadline: Instant,
        call: impl Fn(Arc<dyn Leaves>, Peer) -> BoxFuture<'static, Result<T, LeafError>>,
    ) -> Result<T, CodedError> {
        self.check_standby()?;
        let peers = &*self.inner.peers;
        let hedge = || self.inner.times.lock().delay(self.inner.hedge);
        let (nodes, ends_with_fallback) = (peers.candidates(shard), peers.is_last_resort(shard));
        let candidates = (hedged_call::Candidates { nodes, ends_with_fallback }, deadline.into());
        let answer = hedged_call::first_answer(peers, candidates, hedge, |peer| {
            call(self.leaf_client(&peer), peer)
        });
        match tokio::time::timeout_at(deadline.into(), answer).await {
            Ok(result) => result,
            Err(_) => {
                let message = format!("shard {shard} did not respond before the deadline");
                Err(CodedError::new(Code::QueryDeadline, message))
            }
        }
    }

    /// Returns the watch of a standby region, or `None` if this cluster is a primary.
    fn standby(&self) -> Option<&StandbyWatch> {
        self.cluster().map(|view| &view.standby).filter(|standby| standby.is_standby())
    }

    /// Fails if this is a standby region that must not serve its index.
    fn check_standby(&self) -> Result<(), CodedError> {
        let Some(standby) = self.standby() else { return Ok(()) };
        // A standby begins with an empty generation, which this node may not have left yet.
        let (all, own) = (self.generations(), self.sharding().generation);
        if all.entry(own).is_none_or(|entry| entry.restored_as_of_ms == 0) {
            return Err(StandbyWatch::no_copy());
        }
        standby.check_fresh()
    }

    /// Returns the client for `peer`, wrapped in permission checks. The local leaf is called
    /// directly.
    fn leaf_client(&self, peer: &Peer) -> Arc<dyn Leaves> {
        let inner = &self.inner;
        let leaves = if inner.peers.is_me(peer) { &inner.local } else { &inner.remote };
        Arc::new(permission_check::Checked {
            leaves: leaves.clone(),
            readable: self.visibility.readable.clone(),
        })
    }
}

/// Propagates errors caused by the request itself, which affect every shard. Other errors stay in
/// the per-shard result.
pub(crate) fn check_request_fault(
    result: ShardResult,
) -> Result<Result<ShardReply, CodedError>, CodedError> {
    match result {
        Err(fault) if is_request_error(fault.code) => Err(fault),
        other => Ok(other),
    }
}

/// Rejects the result of a leaf that ignored the scope, and so searched other files.
fn require_scope(result: ShardResult, search: &ResolvedSearch) -> ShardResult {
    match result {
        Ok(reply)
            if !reply.summary.applied_scope
                || search.has_inverted_scope && !reply.summary.applied_inversion =>
        {
            let message = "a query node runs an older release that cannot search a revision";
            Err(CodedError::new(Code::OlderRelease, message).hint("finish the rollout first"))
        }
        other => other,
    }
}

#[cfg(test)]
mod tests;
