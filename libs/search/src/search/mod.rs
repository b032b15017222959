//! A search from start to end: admission, the choice between the index and git, suggestions and
//! logging. The [`Root`] does the fan-out.

mod first_page;
mod outcome;
mod paging;
mod stream;

pub use stream::EventStream;

use crate::{
    query_log::LoggedQuery,
    query_parsing,
    response_budget::Reservation,
    revision::RevisionSearch,
    root::{
        ResolvedSearch, Root, goto_location, index_state::IndexState, parse_deadline, question,
        request_id, sets::Sets,
    },
    suggestions::Suggestions,
};
use ax_model::CodedError;
use ax_proto::search::{SearchOptions, SearchRequest, SearchResponse};
use futures::future::BoxFuture;
use std::time::Instant;
use tokio::sync::OwnedSemaphorePermit;
use tracing::Instrument;

/// Runs the searches of one caller.
#[derive(Clone, Copy)]
pub struct Searcher<'a> {
    root: &'a Root,
}

impl<'r> Searcher<'r> {
    /// Uses the permissions of `root`, and records gaps in it.
    pub fn new(root: &'r Root) -> Self {
        Self { root }
    }

    /// Runs a search and returns the complete response, with the best files from all shards.
    pub fn search(
        self,
        request: SearchRequest,
    ) -> BoxFuture<'r, Result<SearchResponse, CodedError>> {
        Box::pin(async move {
            let (resolved, _permit) = self.admit(request).await?;
            let span = search_span(&resolved);
            let reservation = self.root.response_budget().reserve();
            let answer = self.gather(&resolved, &reservation).instrument(span).await;
            outcome::note(
                self.root,
                &resolved,
                answer.as_ref().map(|answer| answer.summary.as_ref()),
            );
            answer.map(|response| SearchResponse {
                summary: response.summary.map(|summary| self.root.shown(summary)),
                ..response
            })
        })
    }

    /// Runs an auxiliary search, for example to compute totals for another search. It gets no
    /// suggestions, is not logged, and does not count towards the SLOs.
    pub async fn search_auxiliary(
        self,
        query: impl ToString,
        options: SearchOptions,
    ) -> Result<SearchResponse, CodedError> {
        let request = SearchRequest {
            query: query.to_string(),
            options: Some(options),
            ..Default::default()
        };
        let (resolved, _permit) = self.admit(request).await?;
        let reservation = self.root.response_budget().reserve();
        let answer =
            RevisionSearch::new(self.root).gather_files_or_revision(&resolved, &reservation).await;
        let (answer, _) = answer.inspect_err(|fault| self.root.record_failure(fault))?;
        Ok(SearchResponse {
            summary: answer.summary.map(|summary| self.root.shown(summary)),
            ..answer
        })
    }

    /// Resolves the request and waits for a permit until the request's deadline. Fails if the queue
    /// is full.
    async fn admit(
        self,
        mut request: SearchRequest,
    ) -> Result<(ResolvedSearch, OwnedSemaphorePermit), CodedError> {
        let (limits, began) = (self.root.cluster_limits(), Instant::now());
        request.request_id = request_id(request.request_id);
        let asked = self.root.query_log().is_on().then(|| {
            let options = request.options.unwrap_or_default();
            (request.query.clone(), options, request.request_id.clone())
        });
        let parse_deadline = parse_deadline(&request, &limits.requests, began);
        let resolving = async {
            let parsed = query_parsing::interpret(&request.query, parse_deadline).await?;
            request.wait_for = self.root.plain_token(&request.wait_for)?;
            let typed = std::mem::replace(&mut request.query, parsed.text.clone());
            let resolved = ResolvedSearch::of(request, parsed.query.clone(), limits, began)?;
            let resolved = Sets::new(self.root).expand_search(resolved).await?;
            let (others, place) = (parsed.others.clone(), parsed.place.clone());
            let is_reranked = question::reranks(self.root, &resolved);
            let resolved = ResolvedSearch { typed, others, place, is_reranked, ..resolved };
            let may_read_git = RevisionSearch::new(self.root).may_name_revision(&resolved);
            IndexState::new(self.root).check_imports(resolved.deadline).await;
            Ok(ResolvedSearch {
                may_read_git,
                plugins: self.root.plugins_for_search(&resolved),
                ..resolved
            })
        };
        let resolved = resolving.await.inspect_err(|fault: &CodedError| {
            self.root.record_failure(fault);
            let Some((query, options, request_id)) = asked else { return };
            let refused = LoggedQuery::asked(&query, &options, began.elapsed());
            let code = fault.code.to_string();
            self.root.query_log().note(LoggedQuery { request_id, code, ..refused });
        })?;
        let admitted = self.root.admission().enter(resolved.deadline).await;
        let permit = admitted.inspect_err(|fault| {
            self.root.record_failure(fault);
            outcome::log(self.root, &resolved, Err(fault));
        })?;
        Ok((resolved, permit))
    }

    async fn gather(
        self,
        resolved: &ResolvedSearch,
        reservation: &Reservation,
    ) -> Result<SearchResponse, CodedError> {
        let (response, is_revision) =
            RevisionSearch::new(self.root).gather_files_or_revision(resolved, reservation).await?;
        if is_revision {
            return Ok(response); // suggestions are counted in the index, which lacks the revision
        }
        let SearchResponse { files, summary } = response;
        let mut summary = summary.unwrap_or_default();
        let of_rankers = std::mem::take(&mut summary.advice);
        let mut summary = Suggestions::new(&self.root.detached()).advised(summary, resolved).await;
        summary
            .advice
            .extend(Suggestions::new(self.root).about_structure(&resolved.query, &files).await);
        summary.advice.extend(of_rankers);
        summary.advice.splice(..0, goto_location::about_owner(&files, resolved));
        Ok(SearchResponse { files, summary: Some(summary) })
    }
}

/// Creates the span for a search. Like all logs, it omits the query text, which appears only in the
/// opt-in query log. The request id links the two.
fn search_span(resolved: &ResolvedSearch) -> tracing::Span {
    tracing::info_span!("search", request_id = resolved.request_id)
}
