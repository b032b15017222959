//! Searches a commit, a tag or a date that is not indexed.
//!
//! 1. The root resolves the revision in each repository that the query can match.
//! 2. Ingest compares the commit with an indexed branch, and scans the files that differ.
//! 3. The shards search that branch, without the differing files.
//!
//! In a history search, ingest instead lists the indexed commits that the revision does not contain.
//!
//! Scanned files have no score, so the results are sorted by path unless the query has `sort:`.

mod scan;
mod targets;

pub(super) use targets::{AT_ONCE, check_filters, selected_repositories};

use super::{ResolvedSearch, Root, merge::best_files, merge::encoded_size};
use crate::{leaf::convert::unpack, response_budget::Reservation};
use ax_model::{Code, CodedError};
use ax_proto::search::{Advice, FileMatch, Group, SearchOptions, SearchResponse, Summary};
use ax_query::{Query, RevisionFilter, Select, Sort};
use futures::future::BoxFuture;
use prost::Message;
use scan::Scanned;
use std::{collections::BTreeMap, sync::Arc};
use targets::Targets;

/// The outcome of trying a query's branch filter as a revision.
pub(super) enum Attempt {
    /// The results at the revision.
    Searched(Box<SearchResponse>),
    /// The filter does not name a revision. The note says why that could not be checked.
    NoRevision(Option<Advice>),
}

impl Root {
    /// Searches the index, or the revision that the query names. Also returns true in the second case.
    pub(super) async fn gather_files_or_revision(
        &self,
        resolved: &ResolvedSearch,
        reservation: &Reservation,
    ) -> Result<(SearchResponse, bool), CodedError> {
        let mut indexed = SearchResponse::default();
        if !resolved.is_revision() {
            indexed = self.gather_files(resolved, reservation).await?;
        }
        match self.try_revision(resolved, indexed.summary.as_ref(), reservation).await? {
            Attempt::Searched(response) => Ok((*response, true)),
            Attempt::NoRevision(note) => {
                indexed.summary.get_or_insert_default().advice.extend(note);
                Ok((indexed, false))
            }
        }
    }

    /// Searches the revision that the query names, if it names one. `indexed` is the result of
    /// reading the filter as a branch pattern, which takes precedence if it has any matches.
    pub(super) async fn try_revision(
        &self,
        resolved: &ResolvedSearch,
        indexed: Option<&Summary>,
        reservation: &Reservation,
    ) -> Result<Attempt, CodedError> {
        // A shard that did not respond may have the branch.
        let is_decided = indexed.is_some_and(|summary| {
            summary.num_files > 0 && resolved.query.shape.history.is_none()
                || summary.shards.len() < self.sharding().shards as usize
        });
        match resolved.revision.as_deref().filter(|_| !is_decided) {
            Some(filter) => self.search_revision(resolved, filter, reservation).await,
            None => Ok(Attempt::NoRevision(None)),
        }
    }

    /// The future is boxed, so that it does not enlarge the future of every other search.
    fn search_revision<'a>(
        &'a self,
        resolved: &'a ResolvedSearch,
        filter: &'a RevisionFilter,
        reservation: &'a Reservation,
    ) -> BoxFuture<'a, Result<Attempt, CodedError>> {
        Box::pin(async move {
            let Some(rest) = resolved.query.without_branch_filter() else {
                return Ok(Attempt::NoRevision(None));
            };
            let targets = match self.find_targets(resolved, filter, &rest).await? {
                Ok(targets) => targets,
                Err(note) => return Ok(Attempt::NoRevision(note)),
            };
            if rest.shape.history.is_none() {
                check_filters(&rest)?;
            }
            let search = without_revision(resolved, rest);
            let scanned = self.scan_targets(&search, &targets, reservation).await;
            let indexed = self.gather_files(&index_search(&search, &scanned), reservation).await?;
            let reserved = scanned.file_bytes + encoded_size(&indexed.files);
            let mut response = self.combine(&search, &targets, indexed, scanned);
            let note = self.about_structure(&search.query, &response.files).await;
            response.summary.get_or_insert_default().advice.extend(note);
            reservation.grow(encoded_size(&response.files).saturating_sub(reserved))?;
            Ok(Attempt::Searched(Box::new(response)))
        })
    }

    fn combine(
        &self,
        search: &ResolvedSearch,
        targets: &Targets,
        indexed: SearchResponse,
        scanned: Scanned,
    ) -> SearchResponse {
        let bounds = search.bounds(self.limits().max_answer_bytes);
        let (mut files, is_cut) =
            best_files(vec![indexed.files, scanned.files], search.sort, bounds);
        files.iter_mut().for_each(|file| label(file, targets, search.options.packed_lines));
        let mut summary = indexed.summary.unwrap_or_default();
        summary.more |= is_cut || scanned.has_more;
        summary.num_candidates += scanned.num_candidates;
        summary.num_bytes_verified += scanned.num_bytes_verified;
        for (_, group) in &scanned.counts {
            summary.num_files += group.num_files;
            summary.num_lines += group.num_lines;
        }
        add_groups(&mut summary, search, &scanned.counts);
        for (repo, fault) in targets.failures.iter().chain(&scanned.failures) {
            summary.missing.push(self.missing_repository(repo, fault));
        }
        for missing in &targets.missing {
            if !summary.missing.contains(missing) {
                summary.missing.push(missing.clone());
            }
        }
        summary.partial = !summary.missing.is_empty();
        summary.advice.push(Advice { text: targets.describe(), query: String::new() });
        summary.advice.extend(self.about_history(&search.query));
        SearchResponse { files, summary: Some(summary) }
    }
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
    // A group beyond the limit may move up when the scanned files are added.
    let all = search.options.all || search.has_groups();
    ResolvedSearch {
        scope: Some(scanned.scope.encode_to_vec().into()),
        options: SearchOptions { all, ..search.options },
        ..search.clone()
    }
}

/// Marks a file as part of the searched commit, whether it came from the index or from git.
fn label(file: &mut FileMatch, targets: &Targets, is_packed: bool) {
    if file.history.is_some() {
        return;
    }
    targets.commit_in(&file.repo).clone_into(&mut file.commit);
    file.branches.clear();
    file.score = 0.0;
    file.signals.clear();
    if !is_packed {
        unpack(file);
    }
}

/// Adds the scanned files to the groups. `counts` has a repository and the counts of one language.
fn add_groups(summary: &mut Summary, search: &ResolvedSearch, counts: &[(String, Group)]) {
    let mut groups: BTreeMap<String, Group> =
        summary.groups.drain(..).map(|group| (group.name.clone(), group)).collect();
    for (repo, language) in counts {
        let name = match search.query.shape.select {
            Select::Repo => repo,
            Select::Language => &language.name,
            Select::Match | Select::File | Select::Label => break,
        };
        let new = || Group { name: name.clone(), ..Group::default() };
        let group = groups.entry(name.clone()).or_insert_with(new);
        group.num_files += language.num_files;
        group.num_lines += language.num_lines;
    }
    summary.groups = groups.into_values().collect();
    summary.groups.sort_by_key(|group| std::cmp::Reverse(group.num_files));
    summary.more |= summary.groups.len() > search.limit();
    summary.groups.truncate(search.limit());
}

/// Rejects the result of a leaf that ignored the scope, and so searched other files.
pub(super) fn require_scope(result: super::ShardResult) -> super::ShardResult {
    match result {
        Ok(reply) if !reply.summary.applied_scope => {
            let message = "a query node runs an older release that cannot search a revision";
            Err(CodedError::new(Code::OlderRelease, message).hint("finish the rollout first"))
        }
        other => other,
    }
}
