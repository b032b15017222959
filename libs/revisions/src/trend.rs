//! Counts a query's matches at a series of dates, in each repository. Ingest does the counting.

use ax_api::trend::{PointBody, SeriesBody, TrendBody, TrendOptions};
use ax_common::dates;
use ax_model::{Code, CodedError};
use ax_proto::search::{
    HistoryPart, HistoryRequest, HistorySearch, Repository, SearchOptions, TrendPoint,
};
use ax_query::{Atom, OutputOptions, Query, RevisionTerm};
use ax_search::{
    query_parsing,
    revision::{AT_ONCE, RevisionSearch, before, check_filters, selected_repositories},
    root::{
        Resolution, Root, disabled, index_state::IndexState, outdated_ingest, sets::Sets, to_ms,
        within,
    },
};
use futures::{StreamExt as _, future::BoxFuture, stream};
use std::time::{Duration, Instant};

/// A validated trend request.
struct TrendSearch {
    /// The query without settings and without its branch filter.
    query: Query,
    /// The revision whose first parents are counted. Empty for the default branch.
    start: String,
    /// The times of the points, newest first.
    times_ms: Vec<i64>,
    deadline: Instant,
}

/// Counts trends for one caller.
pub struct Trends<'a> {
    root: &'a Root,
}

impl<'r> Trends<'r> {
    /// Uses the permissions of `root`, and records gaps in it.
    pub fn new(root: &'r Root) -> Self {
        Self { root }
    }

    /// Counts the matches of `text` at each date. A repository that fails or runs out of time has
    /// unknown points, and does not fail the request.
    pub fn trend<'a>(
        &'a self,
        text: &'a str,
        options: TrendOptions<'a>,
    ) -> BoxFuture<'a, Result<TrendBody, CodedError>> {
        Box::pin(async move {
            let search = self.trend_search(text, options).await?;
            if !self.root.has_history() {
                return Err(disabled());
            }
            IndexState::new(self.root)
                .record_imports(|name| search.query.expr.may_match_repository(name))
                .await;
            let all = self.root.candidate_repositories(&search.query.to_string()).await?;
            let missing = self.root.gaps();
            let repos = selected_repositories(
                all.repositories,
                &search.query,
                RevisionSearch::new(self.root).max_targets(),
            )?;
            let mut counts = Vec::new();
            for repo in &repos {
                counts.push(self.series(&search, repo));
            }
            let mut results = stream::iter(counts).buffer_unordered(AT_ONCE);
            let (mut repositories, mut skipped) = (Vec::new(), Vec::new());
            while let Some(series) = results.next().await {
                match series {
                    Ok(series) => repositories.push(series),
                    Err(reason) => skipped.push(reason),
                }
            }
            if let Some(reason) =
                skipped.first().filter(|_| repositories.is_empty() && self.root.gaps().is_empty())
            {
                let fault = CodedError::new(Code::QueryBadValue, reason.clone()).in_field("q");
                return Err(
                    fault.hint("a trend needs the full name of a branch, a tag or a commit")
                );
            }
            repositories.sort_by(|a, b| a.repo.cmp(&b.repo));
            if repositories.iter().all(|series| series.points.iter().all(Option::is_none)) {
                self.root.require_available()?;
            }
            let coverage = self.root.coverage();
            Ok(TrendBody {
                dates: search.times_ms.iter().rev().map(|time| dates::format(*time)).collect(),
                unit: if search.query.has_text() { "lines" } else { "files" }.to_owned(),
                partial: !coverage.complete,
                coverage,
                missing: missing.into_iter().map(Into::into).collect(),
                repositories,
                num_skipped: skipped.len() as u64,
            })
        })
    }

    async fn trend_search(
        &self,
        text: &str,
        options: TrendOptions<'_>,
    ) -> Result<TrendSearch, CodedError> {
        let (began, limits) = (Instant::now(), self.root.limits());
        let times_ms = options.times_ms(ax_model::now_ms())?;
        let mut query = query_parsing::parse(text, self.root.deadline()).await?;
        if query.shape.history.is_some() {
            return Err(CodedError::new(
                Code::BadRequest,
                "a trend counts matches in files, not in commits",
            )
            .hint("remove type:diff or type:commit"));
        }
        let wanted = query.shape.timeout.map_or(options.timeout, |time| time.value);
        let (default, max) = (to_ms(limits.default_timeout), to_ms(limits.max_timeout));
        let deadline =
            began + Duration::from_millis(within("timeout", to_ms(wanted), default, max)?.into());
        if let Some(expanded) = Sets::new(self.root).expand_sets(&query, deadline).await? {
            query = expanded.query;
        }
        let (start, rest) = split_start(&query)?;
        let query =
            Query { shape: OutputOptions { mode: rest.shape.mode, ..Default::default() }, ..rest };
        check_filters(&query)?;
        Ok(TrendSearch { query, start, times_ms, deadline })
    }

    /// Fails with the reason if the repository lacks the starting revision.
    async fn series(&self, search: &TrendSearch, repo: &Repository) -> Result<SeriesBody, String> {
        let mut known = Vec::new();
        let outcome =
            match before(search.deadline, self.root.resolve_revision(repo, &search.start)).await {
                Ok(Resolution::Commit(commit)) => {
                    self.count_points(search, repo, commit, &mut known).await
                }
                Ok(Resolution::Unknown(reason)) => return Err(reason),
                Err(fault) => Err(fault),
            };
        let mut points: Vec<_> =
            known.into_iter().map(|point| Some(PointBody::from(point))).collect();
        points.resize(search.times_ms.len(), None);
        points.reverse();
        let (code, reason) = match outcome {
            Ok(()) => Default::default(),
            Err(fault) => {
                self.root.record([self.root.failure(&repo.name, &fault)]);
                (fault.code.as_str().to_owned(), fault.message)
            }
        };
        Ok(SeriesBody { repo: repo.name.clone(), points, code, reason })
    }

    /// Repeats the request until all points are known. Ingest caches its progress.
    async fn count_points(
        &self,
        search: &TrendSearch,
        repo: &Repository,
        commit: String,
        points: &mut Vec<TrendPoint>,
    ) -> Result<(), CodedError> {
        while points.len() < search.times_ms.len() {
            let request = HistoryRequest {
                repo: repo.name.clone(),
                part: HistoryPart::Trend.into(),
                commit: commit.clone(),
                search: Some(HistorySearch {
                    query: search.query.to_string(),
                    repository: Some(repo.clone()),
                    options: Some(SearchOptions { count_only: true, ..Default::default() }),
                    times_ms: search.times_ms[points.len()..].to_vec(),
                    branch: String::new(),
                }),
                ..Default::default()
            };
            let response =
                RevisionSearch::new(self.root).search_history(request, search.deadline).await?;
            let trend = response.trend.ok_or_else(outdated_ingest)?;
            points.extend(trend.points);
            if !trend.gap.is_empty() {
                return Err(CodedError::new(Code::NoHistory, trend.gap));
            }
        }
        Ok(())
    }
}

/// Separates the revision to start from, which is empty for the default branch, from the query.
fn split_start(query: &Query) -> Result<(String, Query), CodedError> {
    let filters = query.atoms().into_iter().filter_map(|(atom, _)| match atom {
        Atom::Branch(matcher) => Some(matcher),
        _ => None,
    });
    let start = match filters.collect::<Vec<_>>()[..] {
        [] => return Ok((String::new(), query.clone())),
        [only] if only.is_head() => Some(String::new()),
        [only] => query.revision()?.and(match only.revision_term() {
            RevisionTerm::Name(name) => Some(name),
            RevisionTerm::Fixed(name) => Some(name.to_owned()),
            _ => None,
        }),
        _ => None,
    };
    start.zip(query.without_branch_filter()).ok_or_else(|| {
        CodedError::new(Code::QueryBadValue, "a trend cannot follow several branches or a pattern")
            .in_field("q")
            .hint("give one name, as in branch:main, or remove the filter for the default branch")
    })
}
