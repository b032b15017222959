//! Symbol lookups across all shards: finds the identifier at a position, its definitions and its
//! references.

use crate::{
    navigate_proto::{file_from_proto, origin_to_wire, place_from_proto, symbol_from_proto},
    peers::ShardNavigateRequest,
    revision::RevisionSearch,
    root::{
        Root, check_request_fault, index_state::IndexState, merge::SummaryBuilder,
        owners::OwnerLookup, request::resolve_token, sets::Sets, unknown_repository,
    },
    suggestions::Suggestions,
};
use ax_engine::{FileReferences, NameAtPosition, Origin, Symbol};
use ax_model::{Code, CodedError, RepoName, ShardId, VersionToken};
use ax_proto::search::{
    FoundPath, LeafSummary, NavigateRequest, NavigateResponse, PathQuestion, PlaceQuestion,
    ReferenceQuestion, Summary, SymbolQuestion, navigate_request::Question,
};
use ax_query::Query;
use ax_shard_cache::result_cache::ShardReply;
use bytes::Bytes;
use futures::{StreamExt, stream::FuturesUnordered};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// Maximum length of a file finder query, in bytes.
const MAX_LETTERS: usize = 512;

/// Options for a navigation request.
#[derive(Debug, Clone, Default)]
pub struct NavigateOptions {
    /// Maximum number of results. Zero selects the server's default.
    pub limit: u32,
    /// Number of results to skip, for pagination.
    pub offset: u32,
    /// Timeout. Zero selects the server's default.
    pub timeout: Duration,
    /// Arrival time of the request. The timeout for all of its steps starts then. `None` means now.
    pub begun: Option<Instant>,
    /// Version token to wait for, or empty to not wait.
    pub wait_for: String,
    /// Correlation id.
    pub request_id: String,
}

/// Navigation results and their summary.
#[derive(Debug, Clone, Default)]
pub struct NavigateAnswer<T> {
    /// The results, most likely first.
    pub found: Vec<T>,
    /// The missing shards, and the manifest versions that were read.
    pub summary: Summary,
}

/// A symbol search entered by a user.
#[derive(Debug, Clone)]
pub struct NameSearch {
    /// The request, including the query text.
    pub question: SymbolQuestion,
    /// The parsed query.
    pub query: Arc<Query>,
}

impl NameSearch {
    /// Converts any query to a search for symbols whose names contain its words, keeping its
    /// filters.
    pub async fn of(query: &Query, deadline: Instant) -> Result<Self, CodedError> {
        let text = query.for_symbols().to_string();
        let query = crate::query_parsing::parse(&text, deadline).await?;
        Ok(Self { question: SymbolQuestion { query: text, ..Default::default() }, query })
    }
}

/// The options with their defaults filled in.
pub struct ResolvedOptions {
    started: Instant,
    /// The deadline of the request.
    pub deadline: Instant,
    /// The maximum number of results.
    pub limit: u32,
    offset: u32,
    /// The version that the results must include.
    pub wait_for: VersionToken,
    /// The request's ID.
    pub request_id: String,
    /// The request's query, if it has been parsed.
    query: Option<Arc<Query>>,
}

impl ResolvedOptions {
    /// Returns the number of results to request from each shard. A single shard may supply the
    /// whole page.
    pub fn shard_limit(&self) -> u32 {
        self.offset + self.limit
    }

    /// Returns the requested page of the sorted results, and whether more follow.
    pub fn page<T>(&self, mut found: Vec<T>) -> (Vec<T>, bool) {
        let more = found.len() > self.shard_limit() as usize;
        found.truncate(self.shard_limit() as usize);
        found.drain(..found.len().min(self.offset as usize));
        (found, more)
    }
}

/// Looks up names in all shards, for one caller.
pub struct Lookups<'a> {
    root: &'a Root,
}

impl<'r> Lookups<'r> {
    /// Uses the permissions of `root`, and records gaps in it.
    pub fn new(root: &'r Root) -> Self {
        Self { root }
    }

    /// Waits for a permit to run a lookup. A refusal is recorded as a gap.
    async fn admit_lookup(&self, deadline: std::time::Instant) -> Result<impl Send, CodedError> {
        self.root
            .admission()
            .enter(deadline)
            .await
            .inspect_err(|fault| self.root.record_failure(fault))
    }

    /// Returns the identifier at a position, with its context. Fails with `AX-A013` if there is
    /// none.
    pub async fn place(
        &self,
        question: PlaceQuestion,
        options: &NavigateOptions,
    ) -> Result<NameAtPosition, CodedError> {
        let resolved = self.resolve_options(options)?;
        let _permit = self.admit_lookup(resolved.deadline).await?;
        let (line, column) = (question.line, question.column);
        let repo = RepoName::new(question.repo.as_str()).map_err(|error| {
            CodedError::new(Code::BadRequest, error.to_string()).in_field("repo")
        })?;
        let path = question.path.clone();
        let question = Question::Place(question);
        let mut answers = std::pin::pin!(self.navigate(&resolved, &question, &[]));
        let mut unanswered = None;
        while let Some((_, answer)) = answers.next().await {
            match answer {
                Ok(NavigateResponse { place: Some(place), .. }) => {
                    let place = place_from_proto(place);
                    if place.name.is_empty() {
                        return Err(no_name(line, column));
                    }
                    return Ok(place);
                }
                Ok(_) => {}
                Err(fault) => unanswered = Some(fault),
            }
        }
        IndexState::new(self.root).require_imported(repo.as_str()).await?;
        match unanswered {
            Some(fault) => {
                self.root.record_failure(&fault);
                Err(fault)
            }
            None if self.root.repository(&repo).await?.is_none() => Err(unknown_repository(&repo)),
            None => {
                let message = format!("`{repo}` has no indexed text for that version of `{path}`");
                Err(CodedError::new(Code::UnknownFile, message).in_field("path"))
            }
        }
    }

    /// Finds matching definitions, ranked relative to `origin`.
    pub async fn symbols(
        &self,
        question: SymbolQuestion,
        origin: &Origin,
        options: &NavigateOptions,
    ) -> Result<NavigateAnswer<Symbol>, CodedError> {
        let mut resolved = self.resolve_options(options)?;
        if !question.query.is_empty() {
            resolved.query =
                Some(crate::query_parsing::parse(&question.query, resolved.deadline).await?);
        }
        self.find_symbols(question, origin, resolved).await
    }

    async fn find_symbols(
        &self,
        question: SymbolQuestion,
        origin: &Origin,
        resolved: ResolvedOptions,
    ) -> Result<NavigateAnswer<Symbol>, CodedError> {
        let (limit, from) = (resolved.shard_limit(), Some(origin_to_wire(origin)));
        let question = Question::Symbols(SymbolQuestion { limit, origin: from, ..question });
        let (answers, mut summary) = self.gather_names(&resolved, question).await?;
        let found = answers.into_iter().flat_map(|answer| answer.symbols);
        let mut found: Vec<Symbol> = found.map(symbol_from_proto).collect();
        found.sort_by(|a, b| Symbol::order(a, b, origin));
        let (found, more) = resolved.page(found);
        summary.more |= more;
        Ok(NavigateAnswer { found, summary })
    }

    /// Finds the definitions that match a user's search. Adds suggestions if there are none.
    pub async fn symbols_or_advice(
        &self,
        search: NameSearch,
        options: &NavigateOptions,
    ) -> Result<NavigateAnswer<Symbol>, CodedError> {
        let NameSearch { mut question, mut query } = search;
        if query.revision()?.is_some_and(|filter| filter.is_certain) {
            crate::revision::check_filters(&query)?;
        }
        let repo = match question.repo.as_str() {
            "" => String::new(),
            name => format!(" repo:\"{}\"", name.replace('\\', "\\\\").replace('"', "\\\"")),
        };
        let text = format!("{}{repo}", question.query);
        let resolved = self.resolve_options(options)?;
        let expanded = Sets::new(self.root).expand_sets(&query, resolved.deadline).await?;
        if let Some(expanded) = expanded {
            (question.query, query) = (expanded.text, expanded.query);
        }
        let resolved = ResolvedOptions { query: Some(query.clone()), ..resolved };
        let mut answer = self.find_symbols(question, &Origin::default(), resolved).await?;
        if answer.found.is_empty()
            && options.offset == 0
            && !crate::root::has_shard_gap(&answer.summary)
        {
            answer
                .summary
                .advice
                .splice(..0, Suggestions::new(&self.root.detached()).advise_names(&text).await);
            let imports = IndexState::new(self.root).about_pushes(&query, &answer.summary.version);
            answer.summary.advice.splice(..0, imports);
        }
        Ok(answer)
    }

    /// Finds the references to a symbol, ranked relative to `origin`.
    pub async fn references(
        &self,
        question: ReferenceQuestion,
        origin: &Origin,
        options: &NavigateOptions,
    ) -> Result<NavigateAnswer<FileReferences>, CodedError> {
        let resolved = self.resolve_options(options)?;
        let (limit, from) = (resolved.shard_limit(), Some(origin_to_wire(origin)));
        let question = Question::References(ReferenceQuestion { limit, origin: from, ..question });
        let (answers, mut summary) = self.gather_names(&resolved, question).await?;
        let found = answers.into_iter().flat_map(|answer| answer.files);
        let mut found: Vec<FileReferences> = found.map(file_from_proto).collect();
        found.sort_by(|a, b| FileReferences::order(a, b, origin));
        let (found, more) = resolved.page(found);
        summary.more |= more;
        Ok(NavigateAnswer { found, summary })
    }

    /// Lists a directory in path order, or returns the best fuzzy matches for `letters`.
    pub async fn paths(
        &self,
        question: PathQuestion,
    ) -> Result<NavigateAnswer<FoundPath>, CodedError> {
        if question.letters.len() > MAX_LETTERS {
            let message = format!("the file name query is longer than {MAX_LETTERS} bytes");
            return Err(CodedError::new(Code::QueryTooLarge, message));
        }
        let limit = question.limit.min(self.root.limits().max_limit);
        let resolved = self.resolve_options(&NavigateOptions { limit, ..Default::default() })?;
        let question = Question::Paths(PathQuestion { limit: resolved.limit, ..question });
        let (answers, mut summary) = self.gather_names(&resolved, question).await?;
        let mut found: Vec<FoundPath> =
            answers.into_iter().flat_map(|answer| answer.paths).collect();
        found.sort_by(|a, b| (b.score, &a.repo, &a.path).cmp(&(a.score, &b.repo, &b.path)));
        found.dedup(); // a directory can appear in several shards
        let (found, more) = resolved.page(found);
        summary.more |= more;
        Ok(NavigateAnswer { found, summary })
    }

    /// Validates the options, and applies their defaults.
    pub fn resolve_options(
        &self,
        options: &NavigateOptions,
    ) -> Result<ResolvedOptions, CodedError> {
        let limits = self.root.limits();
        let refused = |field: &str, most: String| {
            let message = format!("`{field}` exceeds the maximum of {most}");
            Err(CodedError::new(Code::QueryBadValue, message).in_field(field))
        };
        if options.limit > limits.max_limit {
            return refused("limit", limits.max_limit.to_string());
        }
        let limit = if options.limit == 0 { limits.default_limit } else { options.limit };
        if options.offset > limits.max_limit.saturating_sub(limit) {
            return refused("offset", format!("{} minus `limit`", limits.max_limit));
        }
        if options.timeout > limits.max_timeout {
            return refused("timeout", format!("{} s", limits.max_timeout.as_secs()));
        }
        let or = |asked: Duration, default| if asked.is_zero() { default } else { asked };
        let started = options.begun.unwrap_or_else(Instant::now);
        Ok(ResolvedOptions {
            started,
            deadline: started + or(options.timeout, limits.default_timeout),
            limit,
            offset: options.offset,
            wait_for: resolve_token(
                &self.root.plain_token(&options.wait_for)?,
                self.root.cluster_limits(),
            )?,
            request_id: crate::root::request_id(options.request_id.clone()),
            query: None,
        })
    }

    /// Collects the responses from all shards, and reports which shards are missing. Fails if no
    /// shard responds.
    async fn gather_names(
        &self,
        resolved: &ResolvedOptions,
        question: Question,
    ) -> Result<(Vec<NavigateResponse>, Summary), CodedError> {
        let _permit = self.admit_lookup(resolved.deadline).await?;
        let mut builder =
            SummaryBuilder::new(self.root.sharding().generation, &resolved.request_id)
                .with_symbol_lookup(!matches!(question, Question::Paths(_)));
        IndexState::new(self.root).check_imports(resolved.deadline).await;
        let mut found = Vec::new();
        let owners = match (&question, &resolved.query) {
            (Question::Symbols(symbols), Some(query)) if !query.owners().is_empty() => {
                let lookup = OwnerLookup {
                    query,
                    text: &symbols.query,
                    wait_for: &resolved.wait_for,
                    request_id: &resolved.request_id,
                    deadline: resolved.deadline,
                };
                self.root.look_up_owners(lookup).await?
            }
            _ => Vec::new(),
        };
        let mut answers = std::pin::pin!(self.navigate(resolved, &question, &owners));
        while let Some((shard, result)) = answers.next().await {
            let reply = result.as_ref().map(to_shard_reply).map_err(Clone::clone);
            builder.add(shard, check_request_fault(reply)?);
            found.extend(result);
        }
        let mut summary =
            builder.finish(usize::MAX).inspect_err(|fault| self.root.record_failure(fault))?;
        IndexState::new(self.root).add_stale_sources(&mut summary, resolved.query.as_deref());
        let only = match &question {
            Question::Symbols(SymbolQuestion { repo, .. })
            | Question::References(ReferenceQuestion { repo, .. })
            | Question::Paths(PathQuestion { repo, .. })
            | Question::Place(PlaceQuestion { repo, .. }) => repo.as_str(),
            Question::CodeOwners(_) => "",
        };
        let is_searched = |name: &str| {
            (only.is_empty() || only == name)
                && resolved.query.as_ref().is_none_or(|query| query.expr.may_match_repository(name))
        };
        summary.missing.extend(
            IndexState::new(self.root)
                .import_gaps(&summary.version.parse().unwrap_or_default(), is_searched),
        );
        if let Some(query) = &resolved.query {
            summary
                .missing
                .extend(RevisionSearch::new(self.root).unindexed_revision_gaps(query).await?);
        }
        let elapsed = resolved.started.elapsed();
        summary.elapsed_us = u64::try_from(elapsed.as_micros()).unwrap_or(u64::MAX);
        metrics::histogram!("ax_query_root_navigate_seconds").record(elapsed);
        Ok((found, self.root.shown(summary)))
    }

    /// Sends the request to every shard, and yields the responses as they arrive. `owners` has each
    /// shard's CODEOWNERS rules, or is empty if the request needs none.
    fn navigate<'a>(
        &'a self,
        resolved: &'a ResolvedOptions,
        question: &'a Question,
        owners: &'a [Bytes],
    ) -> impl futures::Stream<Item = (ShardId, Result<NavigateResponse, CodedError>)> + 'a {
        let calls = (0..self.root.sharding().shards).map(ShardId).map(move |shard| async move {
            let deadline = resolved.deadline;
            let answer = self.root.ask(shard, deadline, |leaves, peer| {
                let mut question = resolved.for_shard(shard, question);
                question.request.owners = owners.get(shard.0 as usize).cloned();
                Box::pin(async move { leaves.navigate(&peer, question, deadline).await })
            });
            (shard, answer.await)
        });
        calls.collect::<FuturesUnordered<_>>()
    }
}

impl ResolvedOptions {
    /// Builds the request for one shard. Its timeout is slightly shorter than the remaining time,
    /// to allow for network latency.
    fn for_shard(&self, shard: ShardId, question: &Question) -> ShardNavigateRequest {
        let left = self.deadline.saturating_duration_since(Instant::now());
        let travel = (left / 10).min(Duration::from_millis(50));
        let request = NavigateRequest {
            shard: shard.0,
            timeout_ms: u32::try_from((left - travel).as_millis()).unwrap_or(u32::MAX).max(1),
            min_position: self.wait_for.positions.get(&shard).map_or(0, |offset| offset.0),
            request_id: self.request_id.clone(),
            question: Some(question.clone()),
            readable: None, // set by `Checked` on each call
            owners: None,   // set by `navigate`
        };
        ShardNavigateRequest { query: self.query.clone(), request }
    }
}

/// Converts a response's metadata to a search reply without files.
fn to_shard_reply(answer: &NavigateResponse) -> ShardReply {
    let NavigateResponse { answer, more, timed_out, unparsable, .. } = answer.clone();
    let summary = LeafSummary {
        answer,
        more,
        timed_out,
        num_unparsable: unparsable.len() as u64,
        unparsable,
        ..Default::default()
    };
    ShardReply::new(Vec::new(), summary)
}

fn no_name(line: u64, column: u32) -> CodedError {
    let message = format!("no identifier at line {line}, column {column}");
    let hint = "lines and columns start at 1, and columns count characters; the position just \
                after an identifier also selects it";
    CodedError::new(Code::NoName, message).in_field("col").hint(hint)
}
