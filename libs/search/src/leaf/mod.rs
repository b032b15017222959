//! The leaf, which searches individual shards that are open on this node.

mod admission;
mod batch;
pub mod convert;
mod explain;
mod listing;
mod masks;
mod navigate;
mod owners;
mod paths;

pub use admission::Admission;

use crate::{
    grpc_error::LeafError,
    peers::{Leaves, Peer, ShardNavigateRequest, ShardSearch},
    query_parsing,
    ranking::{ActiveRanking, Ranking},
};
use async_trait::async_trait;
use ax_access::Readable;
use ax_engine::{
    EngineError, GroupBy, LongSearchCallback, SearchOptions, Snapshot, Stop, WantedRepositories,
};
use ax_model::{Code, CodedError, DocKey, Offset, RepoName, ShardId};
use ax_proto::search::{
    FileRequest, FileResponse, FileScope, LeafRequest, ListRequest, ListResponse, NavigateResponse,
    SearchOptions as Wanted, ShardAnswer,
};
use ax_query::{OutputOptions, Query, Select};
use ax_shard_cache::{
    result_cache::{RankingInputs, ResultCache, ResultKey, ShardReply, is_cacheable},
    shards::{ShardView, Shards},
};
use ax_telemetry::blocking;
use masks::Masks;
use parking_lot::Mutex;
use prost::Message as _;
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use tracing::Instrument;

/// Default number of entries in a listing.
const DEFAULT_LIST: usize = 1_000;
/// Approximate memory limit for the files and lines of one response.
const MAX_HELD_BYTES: usize = 256 << 20;
/// Timeout for requests that do not specify one.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);

/// Serves requests for individual shards. Each request reads a single view. Cheap to clone.
#[derive(Clone)]
pub struct Leaf {
    shards: Arc<Shards>,
    admission: Arc<Admission>,
    results: Option<Arc<ResultCache>>,
    ranking: Ranking,
    masks: Arc<Masks>,
    node_id: Arc<str>,
}

impl Leaf {
    /// Creates a leaf for node `node_id`, without a result cache.
    pub fn new(shards: Arc<Shards>, admission: Admission, node_id: &str) -> Self {
        let (admission, ranking) = (Arc::new(admission), Ranking::default());
        Self {
            shards,
            admission,
            results: None,
            ranking,
            masks: Arc::new(Masks::new()),
            node_id: node_id.into(),
        }
    }

    /// Sets the result cache.
    pub fn with_result_cache(self, results: Option<Arc<ResultCache>>) -> Self {
        Self { results, ..self }
    }

    /// Sets the ranking parameters.
    pub fn with_ranking(self, ranking: Ranking) -> Self {
        Self { ranking, ..self }
    }

    /// Parses the query in `request` and searches one shard, on behalf of a remote root. Dropping
    /// the future cancels the search.
    pub async fn search_shard(&self, request: LeafRequest) -> Result<ShardReply, CodedError> {
        self.run_search(None, request).await
    }

    /// Searches one shard for `parsed`, or for the query text in `request` if `parsed` is `None`.
    async fn run_search(
        &self,
        parsed: Option<Arc<Query>>,
        request: LeafRequest,
    ) -> Result<ShardReply, CodedError> {
        let (started, readable) = (Instant::now(), self.masks.readable(request.readable.as_ref())?);
        let shard = ShardId(request.shard);
        let span = tracing::info_span!("search_shard", %shard, request_id = request.request_id);
        let answer =
            self.search_in_span(parsed, request, &readable, started).instrument(span.clone()).await;
        span.in_scope(|| tracing::debug!(elapsed = ?started.elapsed(), "searched a shard"));
        metrics::histogram!("ax_query_leaf_seconds").record(started.elapsed());
        if let Err(fault) = &answer {
            metrics::counter!("ax_query_leaf_errors_total", "code" => fault.code.as_str())
                .increment(1);
        }
        answer
    }

    async fn search_in_span(
        &self,
        parsed: Option<Arc<Query>>,
        request: LeafRequest,
        readable: &Readable,
        started: Instant,
    ) -> Result<ShardReply, CodedError> {
        let (wanted, today) = (request.options.unwrap_or_default(), request.today);
        let deadline = started + effective_timeout(&wanted);
        let query = match parsed {
            Some(query) => query,
            None => query_parsing::parse(&request.query, deadline).await?,
        };
        let (shard, position) = (ShardId(request.shard), Offset(request.min_position));
        for attempt in 0.. {
            let view = self.shards.view_at(shard, position, deadline).await?;
            if lacks_repositories(&view, &query, &request, readable) {
                let mut reply = convert::reply(Default::default(), shard, false);
                reply.summary.answer = self.masks.answer(view.snapshot(), readable);
                return Ok(self.with_origin(reply, &view, false));
            }
            let ranking = self.ranking.active();
            let cache_entry =
                self.results.as_deref().filter(|_| !wanted.no_cache && request.scope.is_none());
            let cache_entry = cache_entry.map(|results| {
                let key = result_key(&view, readable, (&ranking, today), &query, &wanted);
                (results, key.with_owners(request.owners.as_deref()))
            });
            // A cache hit needs almost no CPU, so it does not wait for a permit.
            if let Some(reply) = cache_entry.as_ref().and_then(|(results, key)| results.get(key)) {
                return Ok(self.with_origin(reply, &view, true));
            }
            let permit = self.admission.enter(deadline).await?;
            let options = engine_options(&wanted, &query.shape, &ranking);
            let options =
                SearchOptions { today, num_shards: self.shards.len() as usize, ..options };
            let query = owners::attach_rules(query.clone(), request.owners.clone()).await?;
            // The blocking task owns the permit, so the permit is released when the task finishes,
            // whether this future is polled, paused or dropped. Long searches release it early, so
            // that they cannot starve short ones.
            let permit = Arc::new(Mutex::new(Some(permit)));
            let released = permit.clone();
            let on_long = LongSearchCallback::new(move || drop(released.lock().take()));
            let scope = request.scope.clone().map(FileScope::decode).transpose();
            let scope =
                scope.map_err(|_| CodedError::new(Code::BadRequest, "invalid file scope"))?;
            let history =
                query.shape.history.map(|_| (view.history(), self.masks.clone(), readable.clone()));
            let work = move |snapshot: &Snapshot, stop: &Stop| {
                let _permit = permit;
                if let Some((commits, masks, readable)) = history {
                    let (outcome, _) = masks.within(&commits, &readable, |snapshot| {
                        snapshot.search_history_within(&query, &options, scope.as_ref(), stop)
                    })?;
                    return Ok(convert::history_reply(outcome, shard));
                }
                let restricted = scope.map(|scope| snapshot.within(&scope));
                let snapshot = restricted.as_ref().unwrap_or(snapshot);
                // This runs first, so that the main search notices an expired deadline.
                let unparsed = snapshot.unparsed_with_symbol(&query, stop)?;
                let mut outcome = snapshot.search(&query, &options, stop)?;
                outcome.unparsed.extend(unparsed);
                Ok(convert::reply(outcome, shard, wanted.packed_lines))
            };
            match self.run_engine(&view, readable, Some(deadline), Some(on_long), work).await? {
                Ok((mut reply, of_set)) => {
                    reply.summary.answer = of_set;
                    reply.summary.applied_owners = request.owners.is_some();
                    reply.summary.applied_scope = request.scope.is_some();
                    reply.summary.applied_inversion = request.scope.is_some();
                    if let Some((results, key)) = cache_entry
                        && is_cacheable(&reply.summary, &view.answer(&self.node_id))
                    {
                        results.put(key, &reply);
                    }
                    return Ok(self.with_origin(reply, &view, false));
                }
                Err(error) if attempt == 0 && self.recover(&view, &error).await => {}
                Err(error) => return Err(engine_fault(&error)),
            }
        }
        unreachable!("the loop only exits by returning")
    }

    /// Tries to replace a view in which the engine failed. Returns true if a retry may succeed.
    async fn recover(&self, view: &Arc<ShardView>, error: &EngineError) -> bool {
        let shard = view.shard();
        match error {
            EngineError::Corrupt { .. } => {
                tracing::warn!(%shard, %error, "a segment is corrupt; reopening the shard");
                self.shards.close_damaged(view);
                true
            }
            EngineError::NotLoaded(_) if view.has_damaged_file() => {
                self.shards.close_damaged(view);
                true
            }
            // The segment may have been replaced and garbage collected since the view was opened.
            EngineError::NotLoaded(cause) if cause.code == Code::SegmentCorrupt => {
                self.shards.refresh(shard).await.is_ok_and(|newer| newer.id() != view.id())
            }
            _ => false,
        }
    }

    /// Adds the shard version metadata to the reply.
    fn with_origin(&self, mut reply: ShardReply, view: &ShardView, cached: bool) -> ShardReply {
        let origin = self.origin(view, reply.summary.answer.take());
        reply.summary.answer = Some(ShardAnswer { cached, analysed: view.analysed(), ..origin });
        reply
    }

    /// Returns the shard version metadata, including the set-dependent fields from
    /// [`Masks::within`].
    fn origin(&self, view: &ShardView, of_set: Option<ShardAnswer>) -> ShardAnswer {
        let whole = view.answer(&self.node_id);
        let ShardAnswer { readable, num_unparsed, unparsed_bytes, .. } =
            of_set.unwrap_or_else(|| whole.clone());
        ShardAnswer { readable, num_unparsed, unparsed_bytes, ..whole }
    }

    /// Runs engine work on a blocking thread, with permissions applied. All access to a view's
    /// documents goes through here.
    async fn run_engine<T: Send + 'static>(
        &self,
        view: &Arc<ShardView>,
        readable: &Readable,
        deadline: Option<Instant>,
        on_long: Option<LongSearchCallback>,
        work: impl FnOnce(&Snapshot, &Stop) -> Result<T, EngineError> + Send + 'static,
    ) -> Result<Result<(T, Option<ShardAnswer>), EngineError>, CodedError> {
        let cancel = CancelOnDrop(Arc::default());
        let stop = Stop { deadline, cancel: Some(cancel.0.clone()), on_long };
        let (view, masks, readable) = (view.clone(), self.masks.clone(), readable.clone());
        Ok(blocking(move || {
            masks.within(view.snapshot(), &readable, |snapshot| work(snapshot, &stop))
        })
        .await?)
    }

    /// Lists the repositories, files or skipped files of one shard.
    pub async fn list_shard(&self, request: ListRequest) -> Result<ListResponse, CodedError> {
        let readable = self.masks.readable(request.readable.as_ref())?;
        let view = self.shards.view(ShardId(request.shard)).await?;
        let limit = match request.limit as usize {
            0 => DEFAULT_LIST,
            limit => limit,
        };
        let query = match listing::query_text(&request) {
            "" => None,
            text => Some(query_parsing::parse(text, Instant::now() + DEFAULT_TIMEOUT).await?),
        };
        let work = move |snapshot: &Snapshot, _: &Stop| {
            if request.skipped {
                listing::skipped(snapshot, &request, limit)
            } else {
                Ok(listing::repositories(snapshot, &request, query.as_deref(), limit))
            }
        };
        let done = self.run_engine(&view, &readable, None, None, work).await?;
        let (list, of_set) = done.map_err(|error| engine_fault(&error))?;
        Ok(ListResponse { answer: Some(self.origin(&view, of_set)), ..list })
    }

    /// Reads one file from the shard that contains it.
    pub async fn get_file(&self, request: FileRequest) -> Result<FileResponse, CodedError> {
        let readable = self.masks.readable(request.readable.as_ref())?;
        let key = RepoName::new(request.repo).and_then(|repo| DocKey::new(repo, request.path));
        let key = key.map_err(|error| CodedError::new(Code::BadRequest, error.to_string()))?;
        let (shard, position) = (ShardId(request.shard), Offset(request.min_position));
        for attempt in 0.. {
            let view = match request.min_position {
                0 => self.shards.view(shard).await?,
                _ => self.shards.view_at(shard, position, Instant::now() + DEFAULT_TIMEOUT).await?,
            };
            let (key, branch, blob) = (key.clone(), request.branch.clone(), request.blob.clone());
            let work = move |snapshot: &Snapshot, _: &Stop| {
                snapshot.file_with_blob(
                    &key,
                    navigate::non_empty(&branch),
                    navigate::non_empty(&blob),
                )
            };
            match self.run_engine(&view, &readable, None, None, work).await? {
                Ok((found, of_set)) => return Ok(convert::file(found, self.origin(&view, of_set))),
                Err(error) if attempt == 0 && self.recover(&view, &error).await => {}
                Err(error) => return Err(engine_fault(&error)),
            }
        }
        unreachable!("the loop only exits by returning")
    }
}

/// Lets the root call the local leaf through the same interface as remote leaves, without using the
/// network.
#[async_trait]
impl Leaves for Leaf {
    async fn search(
        &self,
        _me: &Peer,
        search: ShardSearch,
        _deadline: Instant,
        max_bytes: usize,
    ) -> Result<ShardReply, LeafError> {
        let reply = self.run_search(Some(search.query), search.request).await?;
        Ok(reply.within(max_bytes))
    }

    async fn list(
        &self,
        _me: &Peer,
        request: ListRequest,
        _deadline: Instant,
    ) -> Result<ListResponse, LeafError> {
        Ok(self.list_shard(request).await?)
    }

    async fn file(
        &self,
        _me: &Peer,
        request: FileRequest,
        _deadline: Instant,
    ) -> Result<FileResponse, LeafError> {
        Ok(self.get_file(request).await?)
    }

    async fn navigate(
        &self,
        _me: &Peer,
        question: ShardNavigateRequest,
        _deadline: Instant,
    ) -> Result<NavigateResponse, LeafError> {
        Ok(Leaf::navigate(self, question).await?)
    }
}

/// Cancels the engine's work when the caller stops waiting.
struct CancelOnDrop(Arc<AtomicBool>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Checks whether a `repo:` filter rules out the whole shard. The root cannot know that, because a repository
/// moves to other shards when its spread changes. It also needs the shard's version.
fn lacks_repositories(
    view: &ShardView,
    query: &Query,
    request: &LeafRequest,
    readable: &Readable,
) -> bool {
    let is_plain = query.shape.history.is_none()
        && request.scope.is_none()
        && request.owners.is_none()
        && !request.options.is_some_and(|options| options.explain);
    is_plain
        && WantedRepositories::of(query)
            .is_some_and(|wanted| !wanted.may_be_in(view.snapshot(), readable))
}

fn result_key(
    view: &ShardView,
    readable: &Readable,
    (ranking, today): (&ActiveRanking, u32),
    query: &Query,
    wanted: &Wanted,
) -> ResultKey {
    let ranking = RankingInputs { ranking: ranking.version, today };
    ResultKey::new(view.id(), readable.digest(), ranking, query, wanted)
}

fn effective_timeout(wanted: &Wanted) -> Duration {
    match wanted.timeout_ms {
        0 => DEFAULT_TIMEOUT,
        ms => Duration::from_millis(ms.into()),
    }
}

/// Builds the engine options. The root has already applied the query's limits to `wanted`; sorting
/// and grouping come from the query.
fn engine_options(
    wanted: &Wanted,
    shape: &OutputOptions,
    ranking: &ActiveRanking,
) -> SearchOptions {
    let some_or = |number: u32, default: usize| match number {
        0 => default,
        number => number as usize,
    };
    let defaults = SearchOptions::default();
    SearchOptions {
        limit: if wanted.all { usize::MAX } else { some_or(wanted.limit, defaults.limit) },
        context_lines: wanted.context_lines as usize,
        count_only: wanted.count_only,
        explain: wanted.explain,
        signals: wanted.signals,
        no_cache: wanted.no_cache,
        prose: wanted.prose,
        skip_copies: wanted.skip_copies,
        max_lines_per_file: match shape.select {
            Select::File => 0,
            _ => some_or(wanted.max_lines_per_file, defaults.max_lines_per_file),
        },
        max_lines: some_or(wanted.max_lines, usize::MAX),
        max_bytes: MAX_HELD_BYTES,
        sort: shape.sort,
        group_by: match shape.select {
            Select::Repo => Some(GroupBy::Repo),
            Select::Language => Some(GroupBy::Language),
            Select::Label => Some(GroupBy::Label),
            Select::Match | Select::File => None,
        },
        ranking: ranking.parameters.clone(),
        ..defaults
    }
}

fn engine_fault(error: &EngineError) -> CodedError {
    CodedError::new(error.code(), error.to_string())
}
