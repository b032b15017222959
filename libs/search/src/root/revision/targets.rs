//! Finds the repositories that have a revision, and the commit in each of them.

use super::super::{
    Resolution, ResolvedSearch, Root,
    branches::{matches_branch, may_search},
    history::{disabled, has_commits},
};
use ax_common::{dates, plural};
use ax_engine::FileSearch;
use ax_model::{Code, CodedError, RepoName, Router};
use ax_proto::search::{Advice, Missing, Repository};
use ax_query::{Query, RevisionFilter};
use futures::{StreamExt as _, stream};
use std::time::{Duration, Instant};

/// Number of concurrent requests, which is the number that one ingest process handles at a time.
pub(in crate::root) const AT_ONCE: usize = 2;
/// Maximum number of repositories, each of which needs its own requests to ingest.
const MAX_REPOSITORIES: usize = 200;
/// Time limit for resolving a value that may be only a misspelt branch.
const UNCERTAIN_TIME: Duration = Duration::from_secs(3);

/// The commits to search.
#[derive(Debug, Default)]
pub(super) struct Targets {
    /// The repositories that have the revision, sorted by name, with the commit's ID.
    pub commits: Vec<(Repository, String)>,
    /// The repositories in which the revision could not be looked up.
    pub failures: Vec<(String, CodedError)>,
    /// The shards whose repositories could not all be listed.
    pub missing: Vec<Missing>,
    /// For each repository without the revision, the reason.
    unknown: Vec<String>,
    revision: String,
}

impl Root {
    /// Resolves the revision in the repositories that `rest` can match. If the filter turns out to
    /// be an ordinary branch filter, the inner result is an error with an optional note for the user.
    pub(super) async fn find_targets(
        &self,
        resolved: &ResolvedSearch,
        filter: &RevisionFilter,
        rest: &Query,
    ) -> Result<Result<Targets, Option<Advice>>, CodedError> {
        if !self.has_history() {
            return if filter.is_certain { Err(disabled()) } else { Ok(Err(None)) };
        }
        if rest.shape.history.is_none() && self.confirms_indexed_branches(resolved).await {
            return Ok(Err(None));
        }
        let all = match self.candidate_repositories(&resolved.text).await {
            Err(_) if !filter.is_certain => return Ok(Err(None)),
            all => all?,
        };
        let revision = &filter.name();
        let has_branch = |repo: &Repository| {
            let mut names = repo.branches.iter().map(|branch| branch.name.as_str());
            let is_left_out = repo.branches_left_out.iter().any(|name| name == revision);
            may_search(&rest.expr, &repo.name)
                && (is_left_out
                    || names
                        .any(|name| matches_branch(&filter.matcher, name, &repo.default_branch)))
        };
        // The history index knows the commits of the default branch, but not which of them another
        // branch shares.
        let needs_ancestors = |repo: &Repository| {
            rest.shape.history.is_some()
                && may_search(&rest.expr, &repo.name)
                && repo.branches.iter().any(|it| {
                    it.name != repo.default_branch && filter.matcher.is_match(it.name.as_bytes())
                })
                && repo.branches.iter().any(|it| {
                    it.name.trim_start_matches("refs/tags/")
                        == revision.trim_start_matches("refs/tags/")
                })
        };
        if all.repositories.iter().any(has_branch) && !all.repositories.iter().any(needs_ancestors)
        {
            return Ok(Err(None));
        }
        let limit = if filter.is_certain { Duration::MAX } else { UNCERTAIN_TIME };
        let time_left = resolved.deadline.saturating_duration_since(Instant::now());
        let deadline = Instant::now() + limit.min(time_left / 2);
        let found = match selected_repositories(all.repositories, rest) {
            Ok(repos) => self.resolve_in_each(repos, revision, deadline).await,
            Err(fault) if filter.is_certain => return Err(fault),
            Err(fault) => return Ok(Err(Some(unchecked(revision, &fault)))),
        };
        // A date is not a misspelt branch, so the response must explain why it has no commit.
        let is_date = dates::is_iso_date(revision) && !found.unknown.is_empty();
        if filter.is_certain || is_date || !found.commits.is_empty() {
            return Ok(Ok(Targets { missing: all.missing, ..found }));
        }
        Ok(Err(found.failures.first().map(|(_, fault)| unchecked(revision, fault))))
    }

    async fn resolve_in_each(
        &self,
        repos: Vec<Repository>,
        revision: &str,
        deadline: Instant,
    ) -> Targets {
        let mut lookups = Vec::new();
        for repo in repos {
            lookups.push(async move {
                let found = self.resolve_before(&repo, revision, deadline).await;
                (repo, found)
            });
        }
        let mut results = stream::iter(lookups).buffered(AT_ONCE);
        let mut targets = Targets { revision: revision.to_owned(), ..Targets::default() };
        while let Some((repo, found)) = results.next().await {
            match found {
                Ok(Resolution::Commit(commit)) => targets.commits.push((repo, commit)),
                Ok(Resolution::Unknown(reason)) => targets.unknown.push(reason),
                Err(fault) => targets.failures.push((repo.name, fault)),
            }
        }
        targets
    }

    /// Like [`Self::resolve_revision`], with a deadline.
    pub(in crate::root) async fn resolve_before(
        &self,
        repo: &Repository,
        revision: &str,
        deadline: Instant,
    ) -> Result<Resolution, CodedError> {
        let late = || {
            let message = "the deadline expired before the revision was looked up";
            CodedError::new(Code::QueryDeadline, message)
        };
        if Instant::now() >= deadline {
            return Err(late());
        }
        let lookup = self.resolve_revision(repo, revision);
        tokio::time::timeout_at(deadline.into(), lookup).await.map_err(|_| late())?
    }

    /// Reports a repository as missing. Responses list missing parts by shard, so this names the
    /// shard that has the repository's record.
    pub(in crate::root) fn missing_repository(&self, repo: &str, fault: &CodedError) -> Missing {
        let router = Router::new(self.sharding().partitions);
        Missing {
            shard: RepoName::new(repo).map_or(0, |name| router.home_of_repo(&name).0),
            code: fault.code.as_str().to_owned(),
            reason: format!("{repo}: {}", fault.message),
        }
    }
}

impl Targets {
    /// Returns the commit that is searched in a repository.
    pub fn commit_in(&self, name: &str) -> &str {
        let found = self.commits.binary_search_by(|(repo, _)| repo.name.as_str().cmp(name));
        found.map_or("", |index| &self.commits[index].1)
    }

    /// Tells the user which commits were searched.
    pub fn describe(&self) -> String {
        let revision = &self.revision;
        let searched = match (&self.commits[..], &self.unknown[..]) {
            ([], _) if !self.failures.is_empty() => return format!("Cannot look up {revision}."),
            ([], [reason, others @ ..]) if others.iter().all(|other| other == reason) => {
                return format!("Cannot search {revision}: {reason}.");
            }
            ([], _) => return format!("The revision {revision} was not found in any repository."),
            ([(repo, commit)], _) => format!("commit {commit:.12} of {}", repo.name),
            (all, _) => format!("{} repositories", all.len()),
        };
        match self.unknown.len() {
            0 => format!("Searched {revision} in {searched}."),
            number => format!(
                "Searched {revision} in {searched}. Skipped {} without that revision.",
                plural(number, "repository")
            ),
        }
    }
}

/// Returns the git repositories that a query can match. Fails if there are too many.
pub(in crate::root) fn selected_repositories(
    mut repos: Vec<Repository>,
    query: &Query,
) -> Result<Vec<Repository>, CodedError> {
    repos.retain(|repo| has_commits(repo) && may_search(&query.expr, &repo.name));
    if repos.len() <= MAX_REPOSITORIES {
        return Ok(repos);
    }
    let message = format!(
        "the query selects {} repositories, but at most {MAX_REPOSITORIES} can be read from git",
        repos.len()
    );
    let fault = CodedError::new(Code::QueryTooLarge, message).in_field("q");
    Err(fault.hint("select fewer repositories with repo: or set:"))
}

/// Rejects the filters that need the index.
pub(in crate::root) fn check_filters(query: &Query) -> Result<(), CodedError> {
    let Some(filter) = FileSearch::unsupported_filter(query) else { return Ok(()) };
    let message = format!("{filter} is not available for commits that are read from git");
    Err(CodedError::new(Code::QueryBadValue, message)
        .in_field("q")
        .hint("search for text instead, or select an indexed branch or tag, as in rev:^NAME$"))
}

fn unchecked(revision: &str, fault: &CodedError) -> Advice {
    let text = format!("Cannot check whether {revision} is a tag or a commit: {}.", fault.message);
    Advice { text, query: String::new() }
}
