//! Finds the commits that a query's revisions name in each repository.

use super::names::{has_branch, has_matching_branch, is_commit_or_day};
use crate::{
    branch_filters::{is_commit_id, matches_branch},
    revision::RevisionSearch,
    root::{Resolution, disabled, has_commits},
};
use ax_common::{dates, plural};
use ax_engine::FileSearch;
use ax_model::{Code, CodedError};
use ax_proto::search::{GapKind, HistoryPart, HistoryRequest, Missing, Repository};
use ax_query::{Matcher, Query, RevisionFilter, RevisionTerm};
use futures::{StreamExt as _, stream};
use std::time::Instant;

/// Number of concurrent requests, which is the number that one ingest process handles at a time.
pub const AT_ONCE: usize = 2;
/// Maximum number of repositories, and of commits. Each needs its own requests to ingest.
const MAX_REPOSITORIES: usize = 200;
/// Maximum number of commits that a notice lists.
const MAX_DESCRIBED: usize = 20;

/// A commit to search.
#[derive(Debug, Clone)]
pub(super) struct Target {
    pub repo: Repository,
    /// The tag, or the revision as it was typed.
    pub name: String,
    pub commit: String,
    /// For a range, the commit whose history is left out.
    pub since: Option<String>,
}

/// The meaning of a query's branch filters.
#[derive(Debug, Default)]
pub(super) struct Targets {
    /// The commits, sorted by repository.
    pub commits: Vec<Target>,
    /// The filters that match indexed branches.
    pub indexed: Vec<Matcher>,
    /// Tell the user which commits are searched, and which revisions do not exist.
    pub notes: Vec<String>,
    /// Whether the index alone can answer the query.
    pub is_ordinary: bool,
}

/// The commits of a revision in one repository, or the reason why it has none.
type Found = Result<Vec<Target>, String>;

impl RevisionSearch<'_> {
    /// Resolves the revisions in the repositories that `rest` can match. A failed lookup is a gap.
    pub(super) async fn find_targets(
        &self,
        filter: &RevisionFilter,
        rest: &Query,
        deadline: Instant,
    ) -> Result<Targets, CodedError> {
        if filter.is_certain && !self.root.has_history() {
            return Err(disabled());
        }
        let repos = self.searched_repositories(rest).await?;
        let (mut all, mut is_certain) = (Targets::default(), filter.is_certain);
        for matcher in &filter.matchers {
            let is_indexed = !matcher.is_revision()
                && repos.iter().any(|repo| has_matching_branch(repo, matcher));
            let wanted = self.repositories_to_ask(matcher, &repos, rest, is_indexed)?;
            let own = self.root.detached();
            let (found, unknown) =
                RevisionSearch::new(&own).resolve_in_each(&wanted, matcher, deadline).await;
            if found.len() > self.max_targets() {
                return Err(too_many_commits(self.max_targets()));
            }
            // A commit that one repository has is not missing from the shallow clone of another.
            let is_located = is_commit_id(matcher.source()) && !found.is_empty();
            self.root.record(
                own.gaps()
                    .into_iter()
                    .filter(|gap| !is_located || gap.kind() != GapKind::ShallowClone),
            );
            // A date is not a misspelt branch, so the response must explain why it has no commit.
            is_certain |=
                !is_indexed && dates::is_iso_date(matcher.source()) && !unknown.is_empty();
            if !is_indexed || !found.is_empty() {
                all.notes.push(describe(matcher.source(), &found, &unknown, own.gaps().is_empty()));
            }
            if let ([], [reason, ..], RevisionTerm::Range(..)) =
                (&found[..], &unknown[..], matcher.revision_term())
                && self.root.gaps().is_empty()
            {
                let message =
                    format!("no selected repository has the range {}: {reason}", matcher.source());
                return Err(CodedError::new(Code::QueryBadValue, message).in_field("q"));
            }
            let is_tag = !found.is_empty();
            all.commits.extend(found);
            all.indexed.extend(is_indexed.then(|| matcher.clone()));
            if rest.shape.history.is_some() {
                is_certain |= is_tag || self.root.has_history() && needs_ancestors(matcher, &repos);
                all.commits.extend(indexed_targets(matcher, &repos, is_tag));
            }
        }
        all.is_ordinary = !is_certain && (all.commits.is_empty() || rest.shape.history.is_some());
        let key = |target: &Target| {
            (target.repo.name.clone(), target.commit.clone(), target.since.clone())
        };
        all.commits.sort_by_cached_key(key);
        all.commits.dedup_by_key(|target| key(target));
        if !all.is_ordinary && all.commits.len() > self.max_targets() {
            if filter.is_certain {
                return Err(too_many_commits(self.max_targets()));
            }
            self.root.record_gap(
                &all.commits[self.max_targets()].repo.name,
                Code::LimitReached,
                too_many_commits(self.max_targets()).message,
            );
            all.is_ordinary = !all.indexed.is_empty();
            all.commits.truncate(self.max_targets());
        }
        Ok(all)
    }

    /// Returns the number of repositories, and of commits, that one request may read from git.
    pub fn max_targets(&self) -> usize {
        self.root.limits().cap(MAX_REPOSITORIES)
    }

    /// Selects the repositories in which git has to look up a value.
    fn repositories_to_ask(
        &self,
        matcher: &Matcher,
        repos: &[Repository],
        rest: &Query,
        is_indexed: bool,
    ) -> Result<Vec<Repository>, CodedError> {
        let (mut wanted, is_few) = (Vec::new(), repos.len() <= self.max_targets());
        let name = match matcher.revision_term() {
            RevisionTerm::Pattern => return Ok(wanted),
            RevisionTerm::Name(name) => name,
            RevisionTerm::Fixed(tag)
                if !is_few && tag.starts_with("refs/tags/") && !tag.contains(['~', '^']) =>
            {
                tag.to_owned()
            }
            _ => return selected_repositories(repos.to_vec(), rest, self.max_targets()),
        };
        let tagged = self.repositories_with_tag(rest, &name);
        let is_branch = repos.iter().any(|repo| has_branch(repo, &name));
        for repo in repos.iter().filter(|repo| {
            has_commits(repo) && (!has_branch(repo, &name) || self.hides_tag(repo, &name))
        }) {
            // If no branch matches, the name may be a short commit ID, or a tag that is not reported yet.
            let is_possible =
                !is_indexed && self.root.has_history() && (is_few || !self.knows_tags(&repo.name));
            if repo.branches_left_out.contains(&name) && !tagged.contains(&repo.name) {
                self.root.record([self.root.not_indexed(&repo.name, &name)]);
            } else if is_possible
                || tagged.contains(&repo.name)
                || !is_branch && is_commit_or_day(&name)
            {
                wanted.push(repo.clone());
            }
        }
        let first = wanted.first().map(|repo| repo.name.clone()).unwrap_or_default();
        selected_repositories(wanted, rest, self.max_targets()).or_else(|fault| {
            if matcher.is_revision() {
                return Err(fault);
            }
            self.root.record_gap(
                &first,
                Code::LimitReached,
                format!("cannot look up {name} as a tag or a commit: {}", fault.message),
            );
            Ok(Vec::new())
        })
    }

    /// Returns the commits of a value, and a reason for each repository that lacks it.
    async fn resolve_in_each(
        &self,
        repos: &[Repository],
        matcher: &Matcher,
        deadline: Instant,
    ) -> (Vec<Target>, Vec<String>) {
        let mut lookups = Vec::new();
        for repo in repos {
            lookups.push(async move {
                (repo, before(deadline, self.resolve_term(repo, matcher)).await)
            });
        }
        let mut results = stream::iter(lookups).buffered(AT_ONCE);
        let (mut targets, mut unknown) = (Vec::new(), Vec::new());
        while targets.len() <= self.max_targets()
            && let Some((repo, found)) = results.next().await
        {
            match found {
                Ok(Ok(found)) => targets.extend(found),
                Ok(Err(reason)) => unknown.push(reason),
                Err(fault) => self.root.record([Missing {
                    revision: matcher.source().to_owned(),
                    ..self.root.failure(&repo.name, &fault)
                }]),
            }
        }
        (targets, unknown)
    }

    async fn resolve_term(
        &self,
        repo: &Repository,
        matcher: &Matcher,
    ) -> Result<Found, CodedError> {
        let (since, name) = match matcher.revision_term() {
            RevisionTerm::Pattern => return Ok(Ok(Vec::new())),
            RevisionTerm::Tags(glob) => return self.resolve_tags(repo, glob).await,
            RevisionTerm::Name(name) if has_branch(repo, &name) => {
                (None, format!("refs/tags/{name}"))
            }
            RevisionTerm::Name(name) => (None, name),
            RevisionTerm::Fixed(name) => (None, name.to_owned()),
            RevisionTerm::Range(from, to) => match self.root.resolve_revision(repo, from).await? {
                Resolution::Commit(since) => (Some(since), to.to_owned()),
                Resolution::Unknown(reason) => return Ok(Err(reason)),
            },
        };
        Ok(match self.root.resolve_revision(repo, &name).await? {
            Resolution::Commit(commit) => {
                Ok(vec![Target { repo: repo.clone(), name, commit, since }])
            }
            Resolution::Unknown(reason) => Err(reason),
        })
    }

    async fn resolve_tags(&self, repo: &Repository, glob: &str) -> Result<Found, CodedError> {
        let request = HistoryRequest {
            repo: repo.name.clone(),
            part: HistoryPart::Tags.into(),
            commit: glob.to_owned(),
            heads: repo.branches.iter().map(|branch| branch.commit.clone()).collect(),
            limit: self.max_targets() as u32 + 1,
            ..Default::default()
        };
        let tags = self.root.ask_history(request).await?.tags.into_iter();
        let found: Vec<_> = tags
            .map(|tag| Target {
                repo: repo.clone(),
                name: tag.name,
                commit: tag.commit,
                since: None,
            })
            .collect();
        Ok(if found.is_empty() { Err("no tag matches".to_owned()) } else { Ok(found) })
    }
}

/// Runs the lookup of a revision with a deadline.
pub async fn before<T>(
    deadline: Instant,
    lookup: impl Future<Output = Result<T, CodedError>>,
) -> Result<T, CodedError> {
    let late = || {
        CodedError::new(
            Code::QueryDeadline,
            "the deadline expired before the revision was looked up",
        )
    };
    if Instant::now() >= deadline {
        return Err(late());
    }
    tokio::time::timeout_at(deadline.into(), lookup).await.map_err(|_| late())?
}

/// The history index knows the commits of the default branch, but not which of them another branch shares.
fn needs_ancestors(matcher: &Matcher, repos: &[Repository]) -> bool {
    let RevisionTerm::Name(name) = matcher.revision_term() else { return false };
    repos.iter().filter(|repo| has_branch(repo, &name)).any(|repo| {
        repo.branches.iter().any(|branch| {
            branch.name != repo.default_branch && matcher.is_match(branch.name.as_bytes())
        })
    })
}

/// Returns the indexed branches whose history a value selects. An exact name selects only itself.
fn indexed_targets(matcher: &Matcher, repos: &[Repository], is_tag: bool) -> Vec<Target> {
    let exact = match matcher.revision_term() {
        _ if matcher.is_revision() => return Vec::new(),
        RevisionTerm::Name(name) if is_tag || repos.iter().any(|repo| has_branch(repo, &name)) => {
            Some(name)
        }
        _ => None,
    };
    let mut targets = Vec::new();
    for repo in repos.iter().filter(|repo| has_commits(repo)) {
        let selected = repo.branches.iter().filter(|branch| match &exact {
            Some(name) => branch.name == *name,
            None => matches_branch(matcher, &branch.name, &repo.default_branch),
        });
        targets.extend(selected.map(|branch| Target {
            repo: repo.clone(),
            name: branch.name.clone(),
            commit: branch.commit.clone(),
            since: None,
        }));
    }
    targets
}

fn describe(revision: &str, found: &[Target], unknown: &[String], is_complete: bool) -> String {
    let searched = match (found, unknown) {
        ([], _) if !is_complete => return format!("Cannot look up {revision}."),
        ([], [reason, others @ ..]) if others.iter().all(|other| other == reason) => {
            return format!("Cannot search {revision}: {reason}.");
        }
        ([], _) => return format!("The revision {revision} was not found in any repository."),
        (tags, _) if revision.contains(['*', '?']) => {
            let listed = tags
                .iter()
                .take(MAX_DESCRIBED)
                .map(|tag| format!("{} ({}@{:.12})", tag.name, tag.repo.name, tag.commit));
            let more = if tags.len() > MAX_DESCRIBED { ", …" } else { "" };
            format!(
                "{}: {}{more}",
                plural(tags.len(), "tag"),
                listed.collect::<Vec<_>>().join(", ")
            )
        }
        ([only], _) if only.since.is_some() => only.repo.name.clone(),
        ([only], _) => format!("commit {:.12} of {}", only.commit, only.repo.name),
        (all, _) => format!("{} repositories", all.len()),
    };
    match unknown.len() {
        0 => format!("Searched {revision} in {searched}."),
        number => format!(
            "Searched {revision} in {searched}. Skipped {} without that revision.",
            plural(number, "repository")
        ),
    }
}

fn too_many_commits(max: usize) -> CodedError {
    let message = format!("the query selects more than {max} revisions to read from git");
    CodedError::new(Code::QueryTooLarge, message)
        .in_field("q")
        .hint("select fewer tags or repositories")
}

/// Returns the git repositories that a query can match. Fails if there are too many.
pub fn selected_repositories(
    mut repos: Vec<Repository>,
    query: &Query,
    max: usize,
) -> Result<Vec<Repository>, CodedError> {
    repos.retain(|repo| has_commits(repo) && query.expr.may_match_repository(&repo.name));
    if repos.len() <= max {
        return Ok(repos);
    }
    let message = format!(
        "the query selects {} repositories, but at most {max} can be read from git",
        repos.len()
    );
    let fault = CodedError::new(Code::QueryTooLarge, message).in_field("q");
    Err(fault.hint("select fewer repositories with repo: or set:"))
}

/// Rejects the filters that need the index.
pub fn check_filters(query: &Query) -> Result<(), CodedError> {
    let Some(filter) = FileSearch::unsupported_filter(query) else { return Ok(()) };
    let message = format!("{filter} is not available for commits that are read from git");
    Err(CodedError::new(Code::QueryBadValue, message)
        .in_field("q")
        .hint("search for text instead, or select an indexed branch or tag, as in rev:^NAME$"))
}
