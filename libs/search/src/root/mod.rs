//! The root, which sends a request to one replica of every shard and merges the results.

mod audit;
pub(crate) mod branches;
mod coverage;
mod first_page;
mod goto_location;
mod hedged_call;
mod history;
mod history_search;
mod imports;
mod limits;
mod listing;
mod merge;
mod monitor_preview;
mod monitor_warnings;
mod navigate;
mod outcome;
mod owners;
mod paging;
mod pending_imports;
mod permission_check;
mod plugins;
mod question;
mod request;
mod revision;
mod search_plugins;
mod sets;
mod shortlists;
mod stale;
mod stream;
mod structure;
mod suggestions;
mod trend;
mod unordered;
mod visibility;

pub use audit::shard_coverage;
pub use coverage::has_shard_gap;
pub(crate) use coverage::shard_gap;
pub use goto_location::is_same_file;
pub use history::{History, Resolution, outdated_ingest};
pub use limits::RequestLimits;
pub use listing::{FoundFile, RepositoryPage, SkippedPage, unknown_repository};
pub(crate) use navigate::ResolvedOptions;
pub use navigate::{NameSearch, NavigateAnswer, NavigateOptions};
pub use question::{EmbeddingAudit, EmbeddingRequest};
pub use request::{request_id, within};
pub use stale::describe_stale;
pub use stream::EventStream;
pub use visibility::Visibility;

use crate::{
    cluster_view::ClusterView,
    grpc_error::{LeafError, is_request_error},
    hedge::{HedgeRule, RecentTimes},
    leaf::Admission,
    navigation::Resolvers,
    peers::{Leaves, Peer, Peers, ShardReply, ShardSearch},
    query_log::{LoggedQuery, QueryLog},
    query_parsing,
    response_budget::{MIN_IDLE, Reservation, ResponseBudget},
};
use ax_cluster::{GenerationWatch, Generations};
use ax_model::{Code, CodedError, ShardId, Sharding};
use ax_plugins::Plugins;
use ax_proto::search::{
    LeafRequest, Missing, SearchOptions, SearchRequest, SearchResponse, Summary,
};
use futures::{FutureExt, Stream, StreamExt, future::BoxFuture};
use limits::ClusterLimits;
use merge::{ShardResult, SummaryBuilder, best_files, encoded_size};
use parking_lot::Mutex;

use request::{ResolvedSearch, parse_deadline};
use std::{sync::Arc, time::Instant};
use tokio::sync::OwnedSemaphorePermit;
use tracing::Instrument;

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
    imports: Mutex<pending_imports::PendingImports>,
    resolvers: Resolvers,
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
            imports: Mutex::new(pending_imports::PendingImports::new(sharding)),
            resolvers: Resolvers::new(limits.max_queued),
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

    /// Returns the state that all navigation requests share.
    pub(crate) fn resolvers(&self) -> &Resolvers {
        &self.inner.resolvers
    }

    /// Returns the query log.
    pub fn query_log(&self) -> &QueryLog {
        &self.inner.query_log
    }

    /// Runs a search and returns the complete response, with the best files from all shards.
    pub fn search(
        &self,
        request: SearchRequest,
    ) -> BoxFuture<'_, Result<SearchResponse, CodedError>> {
        Box::pin(async move {
            let (resolved, _permit) = self.admit(request).await?;
            let span = search_span(&resolved);
            let reservation = self.inner.response_budget.reserve();
            let answer = self.gather(&resolved, &reservation).instrument(span).await;
            self.note(&resolved, answer.as_ref().map(|answer| answer.summary.as_ref()));
            answer.map(|it| SearchResponse { summary: it.summary.map(|it| self.shown(it)), ..it })
        })
    }

    /// Runs an auxiliary search, for example to compute totals for another search. It gets no
    /// suggestions, is not logged, and does not count towards the SLOs.
    pub async fn search_auxiliary(
        &self,
        query: impl ToString,
        options: SearchOptions,
    ) -> Result<SearchResponse, CodedError> {
        let request = SearchRequest {
            query: query.to_string(),
            options: Some(options),
            ..Default::default()
        };
        let (resolved, _permit) = self.admit(request).await?;
        let reservation = self.inner.response_budget.reserve();
        let answer = self.gather_files_or_revision(&resolved, &reservation).await;
        let (answer, _) = answer.inspect_err(|fault| self.record_failure(fault))?;
        Ok(SearchResponse { summary: answer.summary.map(|it| self.shown(it)), ..answer })
    }

    fn summary_builder(&self, resolved: &ResolvedSearch) -> SummaryBuilder {
        SummaryBuilder::new(self.sharding().generation, &resolved.request_id)
            .with_symbol_lookup(resolved.asks_names)
            .with_analysers(resolved.plugins.analysers)
    }

    fn finish(
        &self,
        builder: SummaryBuilder,
        resolved: &ResolvedSearch,
    ) -> Result<Summary, CodedError> {
        let mut summary = builder.finish(resolved.limit())?;
        if resolved.query.shape.select == ax_query::Select::Repo {
            permission_check::check_groups(&self.visibility.readable, &summary)?;
        }
        self.add_stale_sources(&mut summary, Some(&resolved.query));
        let mut summary = self.with_repository_gaps(summary, &resolved.query);
        resolved.restore_set_names(&mut summary);
        let elapsed = resolved.started.elapsed().as_micros();
        summary.elapsed_us = u64::try_from(elapsed).unwrap_or(u64::MAX);
        Ok(summary)
    }

    /// Returns the deadline for a request that starts now with the default timeout.
    pub fn deadline(&self) -> Instant {
        Instant::now() + self.limits().default_timeout
    }

    /// Resolves the request and waits for a permit until the request's deadline. Fails if the queue
    /// is full.
    async fn admit(
        &self,
        mut request: SearchRequest,
    ) -> Result<(ResolvedSearch, OwnedSemaphorePermit), CodedError> {
        let (limits, began) = (&self.inner.limits, Instant::now());
        request.request_id = request_id(request.request_id);
        let asked = self.query_log().is_on().then(|| {
            let options = request.options.unwrap_or_default();
            (request.query.clone(), options, request.request_id.clone())
        });
        let parse_deadline = parse_deadline(&request, &limits.requests, began);
        let resolving = async {
            let parsed = query_parsing::interpret(&request.query, parse_deadline).await?;
            request.wait_for = self.plain_token(&request.wait_for)?;
            let typed = std::mem::replace(&mut request.query, parsed.text.clone());
            let resolved = ResolvedSearch::of(request, parsed.query.clone(), limits, began)?;
            let resolved = self.expand_search(resolved).await?;
            let (others, place) = (parsed.others.clone(), parsed.place.clone());
            let is_reranked = self.reranks(&resolved);
            let resolved = ResolvedSearch { typed, others, place, is_reranked, ..resolved };
            let may_read_git = self.may_name_revision(&resolved);
            self.check_imports(resolved.deadline).await;
            Ok(ResolvedSearch {
                may_read_git,
                plugins: self.plugins_for_search(&resolved),
                ..resolved
            })
        };
        let resolved = resolving.await.inspect_err(|fault: &CodedError| {
            self.record_failure(fault);
            let Some((query, options, request_id)) = asked else { return };
            let refused = LoggedQuery::asked(&query, &options, began.elapsed());
            let code = fault.code.to_string();
            self.query_log().note(LoggedQuery { request_id, code, ..refused });
        })?;
        let admitted = self.inner.admission.enter(resolved.deadline).await;
        let permit = admitted.inspect_err(|fault| {
            self.record_failure(fault);
            self.log(&resolved, Err(fault));
        })?;
        Ok((resolved, permit))
    }

    async fn gather(
        &self,
        resolved: &ResolvedSearch,
        reservation: &Reservation,
    ) -> Result<SearchResponse, CodedError> {
        let (response, is_revision) = self.gather_files_or_revision(resolved, reservation).await?;
        if is_revision {
            return Ok(response); // suggestions are counted in the index, which lacks the revision
        }
        let SearchResponse { files, summary } = response;
        let mut summary = summary.unwrap_or_default();
        let of_rankers = std::mem::take(&mut summary.advice);
        let mut summary = self.detached().advised(summary, resolved).await;
        summary.advice.extend(self.about_structure(&resolved.query, &files).await);
        summary.advice.extend(of_rankers);
        summary.advice.splice(..0, goto_location::about_owner(&files, resolved));
        Ok(SearchResponse { files, summary: Some(summary) })
    }

    async fn gather_files(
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
        let mut advice = Vec::from_iter(self.rerank(&mut files, resolved).await);
        advice.extend(resolved.plugins.rank(&mut files, resolved).await);
        let cut = self.keep_closest(&mut files, resolved).await || cut;

        let is_changed = cut || resolved.is_reranked || resolved.plugins.num_ranked() > 0;
        let kept = if is_changed { encoded_size(&files) } else { reserved };
        reservation.release(reserved.saturating_sub(kept));
        reservation.grow(kept.saturating_sub(reserved))?; // rankers may add signals
        if resolved.place.is_some() {
            self.add_line_of_place(&mut files, resolved).await;
            reservation.grow(encoded_size(&files).saturating_sub(kept))?;
        }
        builder.more(cut);
        Ok(SearchResponse {
            files,
            summary: Some(Summary { advice, ..self.finish(builder, resolved)? }),
        })
    }

    /// Searches every shard, and yields each result once it is final.
    fn ask_shards<'a>(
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
        unordered::as_they_end(calls).right_stream()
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
        let result = if resolved.scope.is_some() {
            revision::require_scope(result, resolved)
        } else {
            result
        };
        if rules.is_some() { owners::require_applied(result) } else { result }
    }

    /// Makes a hedged call to the replicas of `shard`, giving up at `deadline`.
    async fn ask<T: hedged_call::Reply>(
        &self,
        shard: ShardId,
        deadline: Instant,
        call: impl Fn(Arc<dyn Leaves>, Peer) -> BoxFuture<'static, Result<T, LeafError>>,
    ) -> Result<T, CodedError> {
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
fn check_request_fault(result: ShardResult) -> Result<Result<ShardReply, CodedError>, CodedError> {
    match result {
        Err(fault) if is_request_error(fault.code) => Err(fault),
        other => Ok(other),
    }
}

/// Creates the span for a search. Like all logs, it omits the query text, which appears only in the
/// opt-in query log. The request id links the two.
fn search_span(resolved: &ResolvedSearch) -> tracing::Span {
    tracing::info_span!("search", request_id = resolved.request_id)
}

#[cfg(test)]
mod tests;
