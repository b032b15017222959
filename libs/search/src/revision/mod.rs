//! Searches a commit, a tag or a date that is not indexed.
//!
//! 1. The root resolves the revision in each repository that the query can match.
//! 2. Ingest compares the commit with an indexed branch, and scans the files that differ.
//! 3. The shards search that branch, without the differing files.
//!
//! Steps 2 and 3 are repeated if a repository has several commits to search. Indexed branches that match
//! the filter are searched as well.
//!
//! In a history search, ingest instead lists the indexed commits that the revision does not contain.
//!
//! Scanned files have no score, so the results are sorted by path unless the query has `sort:`.

mod commits;
mod names;
mod scan;
mod scope_union;
mod targets;

pub use names::has_matching_branch;
pub use targets::{AT_ONCE, before, check_filters, selected_repositories};

use crate::{
    leaf::convert::unpack,
    response_budget::Reservation,
    root::{
        ResolvedSearch, Root,
        index_state::IndexState,
        merge::{best_files, encoded_size},
    },
    suggestions::Suggestions,
};
use ax_model::{Code, CodedError};
use ax_proto::search::{Advice, FileMatch, Group, SearchOptions, SearchResponse, Summary};
use ax_query::{Atom, Expr, Query, RevisionTerm, Select, Sort};
use futures::future::BoxFuture;
use prost::Message;
use scan::Scanned;
use std::{collections::BTreeMap, sync::Arc, time::Instant};
use targets::{Target, Targets};

/// A response, and whether it is for revisions instead of indexed branches.
type Searched = Result<(SearchResponse, bool), CodedError>;

/// Searches the revisions that a query names, for one caller.
pub struct RevisionSearch<'a> {
    root: &'a Root,
}

impl<'r> RevisionSearch<'r> {
    /// Uses the permissions of `root`, and records gaps in it.
    pub fn new(root: &'r Root) -> Self {
        Self { root }
    }

    /// Searches the index, and the revisions that the query names.
    pub(crate) async fn gather_files_or_revision(
        &self,
        resolved: &ResolvedSearch,
        reservation: &Reservation,
    ) -> Searched {
        if resolved.may_read_git {
            return self.search_revisions(resolved, None, reservation).await;
        }
        let indexed = self.root.gather_files(resolved, reservation).await?;
        self.revision_if_empty(resolved, indexed, reservation).await
    }

    /// Looks up the branch filter in git if the index has no match for it.
    pub(crate) async fn revision_if_empty(
        &self,
        resolved: &ResolvedSearch,
        indexed: SearchResponse,
        reservation: &Reservation,
    ) -> Searched {
        // A shard that did not respond may have the branch, and is a gap already.
        let is_empty = |summary: &Summary| {
            summary.num_files == 0 && summary.shards.len() == self.root.sharding().shards as usize
        };
        if resolved.revision.is_none()
            || !indexed.summary.as_ref().is_some_and(is_empty)
            || self.root.detached().confirms_indexed_branches(resolved).await
        {
            return Ok((indexed, false));
        }
        self.search_revisions(resolved, Some(indexed), reservation).await
    }

    /// `indexed` is the result of reading the filter as a branch pattern, if it is known. The future is
    /// boxed, so that it does not enlarge the future of every other search.
    fn search_revisions<'a>(
        &'a self,
        resolved: &'a ResolvedSearch,
        indexed: Option<SearchResponse>,
        reservation: &'a Reservation,
    ) -> BoxFuture<'a, Searched> {
        Box::pin(async move {
            let own = self.root.detached();
            let (mut response, is_revision) =
                match (RevisionSearch::new(&own).plan_revisions(resolved).await?, indexed) {
                    (Some((search, targets)), _) => (
                        RevisionSearch::new(&own)
                            .search_targets(&search, &targets, reservation)
                            .await?,
                        true,
                    ),
                    (None, Some(indexed)) => (indexed, false),
                    (None, None) => (own.gather_files(resolved, reservation).await?, false),
                };
            response.summary = response.summary.map(|summary| own.with_all_gaps(summary));
            Ok((response, is_revision))
        })
    }

    /// Returns the search without its revisions, and their commits. Returns `None` if only the index is
    /// to be searched.
    async fn plan_revisions(
        &self,
        resolved: &ResolvedSearch,
    ) -> Result<Option<(ResolvedSearch, Targets)>, CodedError> {
        let Some((filter, rest)) =
            resolved.revision.as_ref().zip(resolved.query.without_branch_filter())
        else {
            self.root.record(self.unindexed_revision_gaps(&resolved.query).await?);
            return Ok(None);
        };
        let mut ranges = filter
            .matchers
            .iter()
            .filter(|value| matches!(value.revision_term(), RevisionTerm::Range(..)));
        if let Some(range) = ranges.next().filter(|_| rest.shape.history.is_none()) {
            // In a search of files, the dots can still be those of a regex.
            let repos = self.searched_repositories(&rest).await?;
            if filter.matchers.len() == 1
                && repos.iter().any(|repo| has_matching_branch(repo, range))
            {
                return Ok(None);
            }
            let fault = CodedError::new(
                Code::QueryBadValue,
                "a range of revisions selects commits, not files",
            );
            return Err(fault
                .in_field("q")
                .hint("add type:diff or type:commit, or name one revision"));
        }
        let halfway =
            resolved.deadline - resolved.deadline.saturating_duration_since(Instant::now()) / 2;
        let targets = self.find_targets(filter, &rest, halfway).await?;
        if targets.commits.is_empty() && targets.indexed.is_empty() {
            self.root.require_available()?;
        }
        if targets.is_ordinary {
            return Ok(None);
        }
        if rest.shape.history.is_none()
            && let Err(fault) = check_filters(&rest)
        {
            if filter.is_certain || targets.indexed.is_empty() {
                return Err(fault);
            }
            self.root.record(
                targets
                    .commits
                    .iter()
                    .map(|target| self.root.not_indexed(&target.repo.name, &target.name)),
            );
            return Ok(None);
        }
        Ok(Some((without_revision(resolved, rest), targets)))
    }

    async fn search_targets(
        &self,
        search: &ResolvedSearch,
        targets: &Targets,
        reservation: &Reservation,
    ) -> Result<SearchResponse, CodedError> {
        let (is_history, mut all) =
            (search.query.shape.history.is_some(), SearchResponse::default());
        if let Some(of_branches) = branch_search(search, targets).filter(|_| !is_history) {
            all = self.root.gather_files(&of_branches, reservation).await?;
        }
        for round in rounds(&targets.commits, is_history) {
            let scanned = self.scan_targets(search, &round, reservation).await;
            if all.summary.is_none()
                && scanned.scope.branches.is_empty()
                && scanned.num_candidates == 0
            {
                self.root.require_available()?;
            }
            let mut indexed =
                match self.root.gather_files(&index_search(search, &scanned), reservation).await {
                    Err(fault) if all.summary.is_some() => {
                        self.root.record(
                            round.iter().map(|target| self.root.failure(&target.repo.name, &fault)),
                        );
                        break;
                    }
                    indexed => indexed?,
                };
            let reserved =
                scanned.file_bytes + encoded_size(&indexed.files) + encoded_size(&all.files);
            add_summary(&mut all, indexed.summary.unwrap_or_default());
            add_summary(&mut all, scan_summary(search, &scanned));
            indexed.files.extend(scanned.files);
            indexed
                .files
                .iter_mut()
                .for_each(|file| label(file, &round, search.options.packed_lines));
            let (files, is_cut) = best_files(
                vec![all.files, indexed.files],
                search.sort,
                search.bounds(self.root.limits().max_answer_bytes),
            );
            reservation.release(reserved);
            reservation.grow(encoded_size(&files))?;
            all.files = files;
            all.summary.get_or_insert_default().more |= is_cut;
        }
        let summary = all.summary.get_or_insert_default();
        merge_groups(summary, search.limit());
        summary.elapsed_us = search.started.elapsed().as_micros() as u64;
        summary.advice.extend(
            targets.notes.iter().map(|text| Advice { text: text.clone(), query: String::new() }),
        );
        summary.advice.extend(IndexState::new(self.root).about_history(&search.query));
        summary
            .advice
            .extend(Suggestions::new(self.root).about_structure(&search.query, &all.files).await);
        Ok(all)
    }
}

/// Splits the commits so that no round has two of one repository, because a result from the index does
/// not say which commit it stands for. There is always a first round, which gives the state of the shards.
fn rounds(commits: &[Target], is_history: bool) -> Vec<Vec<&Target>> {
    let mut rounds = vec![Vec::new()];
    for of_repo in commits.chunk_by(|a, b| !is_history && a.repo.name == b.repo.name) {
        rounds.resize(rounds.len().max(of_repo.len()), Vec::new());
        rounds.iter_mut().zip(of_repo).for_each(|(round, target)| round.push(target));
    }
    rounds
}

/// Returns the search of the indexed branches that the filters match, if there are any.
fn branch_search(search: &ResolvedSearch, targets: &Targets) -> Option<ResolvedSearch> {
    let branches = Expr::any(targets.indexed.iter().cloned().map(Atom::Branch).map(Expr::Atom))?;
    let query = Query {
        expr: Expr::all([search.query.expr.clone(), branches])?,
        ..Query::clone(&search.query)
    };
    Some(without_revision(&with_all_groups(search), query))
}

/// Returns the search for `rest`, which is the query without its revision.
fn without_revision(resolved: &ResolvedSearch, mut rest: Query) -> ResolvedSearch {
    if rest.shape.history.is_some() {
        rest.shape.sort = Sort::Recency;
    } else if rest.shape.sort == Sort::Relevance {
        rest.shape.sort = Sort::Path;
    }
    rest.shape.count = None; // the options already have it
    ResolvedSearch {
        text: rest.to_string().into(),
        sort: rest.shape.sort,
        query: Arc::new(rest),
        // The segments' caches are shared with searches of all files.
        options: SearchOptions { no_cache: true, ..resolved.options },
        place: None,
        revision: None,
        plugins: Default::default(),
        ..resolved.clone()
    }
}

/// Returns the search for the files that the revision shares with the index.
fn index_search(search: &ResolvedSearch, scanned: &Scanned) -> ResolvedSearch {
    ResolvedSearch {
        scope: Some(scanned.scope.encode_to_vec().into()),
        has_inverted_scope: scanned.scope.branches.iter().any(|scope| scope.is_inverted),
        ..with_all_groups(search)
    }
}

/// A group beyond the limit may move up when the scanned files are added.
fn with_all_groups(search: &ResolvedSearch) -> ResolvedSearch {
    let all = search.options.all || search.has_groups();
    ResolvedSearch { options: SearchOptions { all, ..search.options }, ..search.clone() }
}

/// Marks a file as part of the searched commit, whether it came from the index or from git.
fn label(file: &mut FileMatch, round: &[&Target], is_packed: bool) {
    if file.history.is_some() {
        return;
    }
    if let Ok(at) = round.binary_search_by(|target| target.repo.name.cmp(&file.repo)) {
        file.commit.clone_from(&round[at].commit);
    }
    file.branches.clear();
    file.score = 0.0;
    file.signals.clear();
    if !is_packed {
        unpack(file);
    }
}

fn scan_summary(search: &ResolvedSearch, scanned: &Scanned) -> Summary {
    let Scanned { has_more: more, num_candidates, num_bytes_verified, .. } = *scanned;
    let mut summary = Summary { more, num_candidates, num_bytes_verified, ..Summary::default() };
    for (repo, language) in &scanned.counts {
        summary.num_files += language.num_files;
        summary.num_lines += language.num_lines;
        summary.groups.extend(match search.query.shape.select {
            Select::Repo => Some(Group { name: repo.clone(), ..*language }),
            Select::Language => Some(language.clone()),
            Select::Match | Select::File | Select::Label => None,
        });
    }
    summary
}

/// Adds the counts and gaps of a part. The shard versions are those of the first part.
fn add_summary(response: &mut SearchResponse, part: Summary) {
    let Some(sum) = &mut response.summary else {
        response.summary = Some(part);
        return;
    };
    sum.more |= part.more;
    sum.num_files += part.num_files;
    sum.num_lines += part.num_lines;
    sum.num_candidates += part.num_candidates;
    sum.num_bytes_verified += part.num_bytes_verified;
    sum.groups.extend(part.groups);
    sum.missing.extend(part.missing);
}

/// Adds up the groups with the same name, and keeps the `limit` largest.
fn merge_groups(summary: &mut Summary, limit: usize) {
    let mut groups: BTreeMap<String, Group> = BTreeMap::new();
    for Group { name, num_files, num_lines } in summary.groups.drain(..) {
        let sum = groups.entry(name.clone()).or_insert(Group { name, ..Group::default() });
        sum.num_files += num_files;
        sum.num_lines += num_lines;
    }
    summary.groups = groups.into_values().collect();
    summary.groups.sort_by_key(|group| std::cmp::Reverse(group.num_files));
    summary.more |= summary.groups.len() > limit;
    summary.groups.truncate(limit);
}
