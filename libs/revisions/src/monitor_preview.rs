//! Matches a monitor's query against commits in git. Monitors need no history index, so previews
//! and messages do not use it either.

use ax_api::{monitors::MonitorPreview, search::FileBody};
use ax_model::{CodedError, RepoName};
use ax_proto::{
    monitors::Event,
    search::{HistoryPart, HistoryRequest, HistorySearch, Repository, Scan, SearchOptions},
};
use ax_query::Query;
use ax_search::{
    json::file_body,
    query_parsing,
    revision::{AT_ONCE, RevisionSearch},
    root::{Root, disabled, has_commits, index_state::IndexState, outdated_ingest, sets::Sets},
};
use futures::{StreamExt, stream};
use std::{cmp::Reverse, sync::Arc};

/// A preview reads this many commits in each of the most recently changed repositories.
const PREVIEW_COMMITS: u32 = 100;
const PREVIEW_REPOSITORIES: usize = 20;
const MAX_LISTED: usize = 25;
const LINES_PER_COMMIT: u32 = 10;
const TIMEOUT_MS: u32 = 2_000;

/// Parses, checks and previews one caller's monitor queries.
pub struct MonitorQueries<'a> {
    pub(crate) root: &'a Root,
}

impl<'r> MonitorQueries<'r> {
    /// Uses the permissions of `root`, and records gaps in it.
    pub fn new(root: &'r Root) -> Self {
        Self { root }
    }

    /// Parses a query for commits. Returns its text with `type:diff`, unless it selects history
    /// already, and the query with its sets expanded.
    pub async fn history_query(&self, typed: &str) -> Result<(String, Arc<Query>), CodedError> {
        const PREFIX: &str = "type:diff ";
        let (typed, deadline) = (typed.trim(), self.root.deadline());
        let mut parsed = None;
        if typed.is_empty()
            || ax_query::mentions_history(typed)
            || ax_query::Mode::split_off(typed).is_some()
        {
            parsed = Some(query_parsing::interpret(typed, deadline).await?);
        }
        if let Some(mode) = parsed.as_ref().and_then(|parsed| parsed.query.shape.mode) {
            let fault = CodedError::new(
                ax_model::Code::QueryBadValue,
                format!("{mode} cannot match commits"),
            );
            return Err(fault.hint("use words or a /regex/"));
        }
        let parsed = match parsed.filter(|parsed| parsed.query.shape.history.is_some()) {
            Some(parsed) => parsed,
            None => query_parsing::interpret(&format!("{PREFIX}{typed}"), deadline)
                .await
                .map_err(|fault| CodedError { span: None, ..fault })?,
        };
        let expanded = Sets::new(self.root).expand_sets(&parsed.query, deadline).await?;
        Ok((
            parsed.text.clone(),
            expanded.map_or_else(|| parsed.query.clone(), |expanded| expanded.query),
        ))
    }

    /// Like [`history_query`](Self::history_query), but rejects a fixed revision, which no push changes.
    pub async fn monitor_query(&self, typed: &str) -> Result<(String, Arc<Query>), CodedError> {
        let (text, query) = self.history_query(typed).await?;
        if query.revision()?.is_some_and(|filter| filter.is_certain) {
            let fault = CodedError::new(
                ax_model::Code::QueryBadValue,
                "a monitor cannot watch a fixed revision",
            );
            return Err(fault.hint("name a branch, as in branch:main"));
        }
        Ok((text, query))
    }

    /// Like [`monitor_query`](Self::monitor_query), but `branch:main` does not also select `fix-domain`.
    pub async fn new_monitor_query(&self, typed: &str) -> Result<(String, Arc<Query>), CodedError> {
        let (text, query) = self.monitor_query(typed).await?;
        let written = query_parsing::parse(&text, self.root.deadline()).await?;
        match RevisionSearch::new(self.root).with_exact_branches(&written).await? {
            Some(exact) => self.monitor_query(&exact.to_string()).await,
            None => Ok((text, query)),
        }
    }

    /// Lists the recent commits that a monitor would have matched.
    pub async fn preview_monitor(&self, typed: &str) -> Result<MonitorPreview, CodedError> {
        let (text, query) = self.new_monitor_query(typed).await?;
        if !self.root.has_history() {
            return Err(disabled());
        }
        IndexState::new(self.root)
            .record_imports(|name| query.expr.may_match_repository(name))
            .await;
        let mut repos = RevisionSearch::new(self.root).searched_repositories(&query).await?;
        repos.retain(has_commits);
        repos.sort_by_key(|repo| Reverse(repo.committed_at_ms));
        let max = self.root.limits().cap(PREVIEW_REPOSITORIES);
        if let Some(next) = repos.get(max) {
            let reason = format!(
                "only the {max} most recently changed of {} repositories were checked",
                repos.len()
            );
            self.root.record_gap(&next.name, ax_model::Code::LimitReached, reason);
        }
        repos.truncate(max);
        let query = &query;
        let scans = stream::iter(repos).map(|repo| async move {
            let request = HistoryRequest { limit: PREVIEW_COMMITS, ..Default::default() };
            (repo.name.clone(), self.ask_for_matches(repo, query, request).await)
        });
        let mut preview = MonitorPreview {
            warnings: self.monitor_warnings(typed).await,
            query: text,
            ..Default::default()
        };
        for (name, scan) in scans.buffered(AT_ONCE).collect::<Vec<_>>().await {
            match scan {
                Ok(scan) => {
                    preview.num_repositories += 1;
                    preview.num_commits += scan.num_candidates;
                    preview.commits.extend(scan.files.into_iter().map(file_body));
                }
                Err(fault) => self.root.record([self.root.failure(&name, &fault)]),
            }
        }
        if preview.num_repositories == 0 {
            self.root.require_available()?;
        }
        preview.num_matches = preview.commits.len() as u64;
        preview.commits.sort_by_key(|commit| Reverse(commit.committed_at_ms));
        preview.commits.truncate(MAX_LISTED);
        Ok(MonitorPreview {
            coverage: self.root.coverage(),
            missing: self.root.gaps().into_iter().map(Into::into).collect(),
            ..preview
        })
    }

    /// Reads the matching lines of an event, with today's permissions, filters and purges. Returns
    /// `None` if they are not available.
    pub async fn event_matches(&self, query: &str, event: &Event) -> Option<FileBody> {
        if event.dropped || !event.unchecked.is_empty() {
            return None;
        }
        let (_, query) = self.history_query(query).await.ok()?;
        let repo = self.root.repository(&RepoName::new(&event.repo).ok()?).await.ok()??;
        let request = HistoryRequest {
            commit: event.commit.clone(),
            heads: event.branches.clone(),
            ..Default::default()
        };
        self.ask_for_matches(repo, &query, request).await.ok()?.files.pop().map(file_body)
    }

    async fn ask_for_matches(
        &self,
        repo: Repository,
        query: &Query,
        request: HistoryRequest,
    ) -> Result<Scan, CodedError> {
        let options = SearchOptions {
            timeout_ms: TIMEOUT_MS,
            max_lines_per_file: LINES_PER_COMMIT,
            ..Default::default()
        };
        let request = HistoryRequest {
            repo: repo.name.clone(),
            part: HistoryPart::Matches.into(),
            search: Some(HistorySearch {
                query: query.to_string(),
                repository: Some(repo),
                options: Some(options),
                ..Default::default()
            }),
            ..request
        };
        self.root.ask_history(request).await?.scan.ok_or_else(outdated_ingest)
    }
}
