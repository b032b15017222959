//! Recognises the values of `branch:` that name a tag, without a request to ingest. A search of
//! indexed branches therefore never depends on ingest.

use crate::{
    branch_filters::{is_commit_id, matches_branch},
    revision::RevisionSearch,
    root::{ResolvedSearch, sets::Sets},
};
use ax_common::dates;
use ax_model::{Code, CodedError};
use ax_proto::search::{Missing, Repository};
use ax_query::{Atom, Matcher, Query, RevisionTerm};
use std::collections::BTreeSet;

/// Number of alternatives in a pattern that are compared with the names of tags.
const MAX_ALTERNATIVES: usize = 16;

impl RevisionSearch<'_> {
    /// Checks whether a search may need git even if indexed branches match.
    pub(crate) fn may_name_revision(&self, search: &ResolvedSearch) -> bool {
        let query = &search.query;
        search
            .revision
            .as_ref()
            .is_some_and(|filter| filter.is_certain || query.shape.history.is_some())
            || names(query).any(|(_, name, _)| {
                is_commit_or_day(&name) || !self.repositories_with_tag(query, &name).is_empty()
            })
    }

    /// Returns the searched repositories that may have a tag. Hashes can collide, so only git is certain.
    pub(super) fn repositories_with_tag(&self, query: &Query, name: &str) -> BTreeSet<String> {
        let Some(cluster) = self.root.cluster() else { return BTreeSet::new() };
        let short = name.strip_prefix("refs/tags/").or(name.strip_prefix("tags/")).unwrap_or(name);
        let (hashes, rows) = ([name, short].map(ax_model::tag_hash), cluster.progress.rows());
        let registrations = cluster.registrations.rows();
        let searched = self.root.searched_registrations(&registrations, query);
        let tagged =
            searched.filter_map(|registration| rows.get(&registration.name)).filter(|row| {
                row.tags.as_ref().is_some_and(|tags| {
                    tags.is_overflowing
                        || hashes.iter().any(|hash| tags.hashes.binary_search(hash).is_ok())
                })
            });
        tagged.map(|row| row.name.clone()).collect()
    }

    /// Checks whether an indexed branch has the name of a tag that is not indexed.
    pub(super) fn hides_tag(&self, repo: &Repository, name: &str) -> bool {
        let (Some(cluster), tag) = (self.root.cluster(), format!("tags/{name}")) else {
            return false;
        };
        let rows = cluster.progress.rows();
        let tags = rows.get(&repo.name).and_then(|row| row.tags.as_ref());
        tags.is_some_and(|tags| tags.hashes.binary_search(&ax_model::tag_hash(&tag)).is_ok())
            && !has_branch(repo, &tag)
    }

    /// Checks whether ingest has reported the tags of a repository. An older release does not.
    pub(super) fn knows_tags(&self, repo: &str) -> bool {
        self.root.cluster().is_some_and(|cluster| {
            cluster.progress.rows().get(repo).is_some_and(|row| row.tags.is_some())
        })
    }

    /// For a query that can use only the index, returns a gap for each unindexed tag that it names.
    /// Fails if a name can mean nothing but a revision.
    pub(crate) async fn unindexed_revision_gaps(
        &self,
        query: &Query,
    ) -> Result<Vec<Missing>, CodedError> {
        let mut gaps = Vec::new();
        for (matcher, name, is_negated) in names(query) {
            let tagged = self.repositories_with_tag(query, &name);
            // The files of an unindexed revision are not searched anyway, so excluding them is harmless.
            let is_harmless = is_negated && query.shape.history.is_none();
            if is_harmless || tagged.is_empty() && !is_commit_or_day(&name) {
                continue;
            }
            let repos = self.searched_repositories(query).await?;
            if !repos.iter().any(|repo| has_matching_branch(repo, matcher)) {
                if query.revision()?.is_some() {
                    super::check_filters(query)?;
                }
                return Err(matcher.misplaced_revision().into());
            }
            let unindexed = repos.iter().filter(|repo| {
                !is_negated && tagged.contains(&repo.name) && !has_branch(repo, &name)
            });
            gaps.extend(unindexed.map(|repo| self.root.not_indexed(&repo.name, &name)));
        }
        Ok(gaps)
    }

    /// Makes each `branch:` filter that is the whole name of a branch or tag match only that name.
    /// Returns `None` if there is no such filter.
    pub async fn with_exact_branches(&self, query: &Query) -> Result<Option<Query>, CodedError> {
        let mut exact: Vec<_> = names(query).map(|(_, name, _)| name).collect();
        if exact.is_empty() {
            return Ok(None);
        }
        let expanded =
            Sets::new(self.root).expand_sets(&query.clone().into(), self.root.deadline()).await?;
        let (own, searched) =
            (self.root.detached(), expanded.as_ref().map_or(query, |found| &found.query));
        let repos = RevisionSearch::new(&own).searched_repositories(searched).await?;
        let num_names = exact.len();
        exact.retain(|name| {
            repos.iter().any(|repo| has_branch(repo, name) || repo.branches_left_out.contains(name))
                || !self.repositories_with_tag(searched, name).is_empty()
        });
        if exact.len() < num_names && !own.gaps().is_empty() {
            return Err(CodedError::new(
                Code::ShardUnavailable,
                "cannot list the branches, because part of the index is unavailable",
            ));
        }
        Ok(query.with_exact_branches(&exact))
    }

    /// Lists the repositories that the `repo:` filters of `query` allow.
    pub async fn searched_repositories(
        &self,
        query: &Query,
    ) -> Result<Vec<Repository>, CodedError> {
        let mut repos = self.root.candidate_repositories(&query.to_string()).await?.repositories;
        repos.retain(|repo| query.expr.may_match_repository(&repo.name));
        Ok(repos)
    }
}

/// Lists the branch filters that are spelt like a name, with that name and whether they are negated.
fn names(query: &Query) -> std::vec::IntoIter<(&Matcher, String, bool)> {
    let mut found = Vec::new();
    for (atom, is_negated) in query.atoms() {
        let Atom::Branch(matcher) = atom else { continue };
        match matcher.revision_term() {
            RevisionTerm::Name(name) => found.push((matcher, name, is_negated)),
            // `v1|v2` is a pattern, but was probably meant as two revisions.
            RevisionTerm::Pattern if matcher.source().contains(['|', ',']) => {
                let parts =
                    matcher.source().trim_matches(['(', ')', '{', '}', '^', '$']).split(['|', ',']);
                found.extend(
                    parts
                        .take(MAX_ALTERNATIVES)
                        .map(|name| (matcher, name.replace('\\', ""), is_negated)),
                );
            }
            _ => {}
        }
    }
    found.into_iter()
}

pub(super) fn has_branch(repo: &Repository, name: &str) -> bool {
    repo.branches.iter().any(|branch| branch.name == name)
}

/// Checks whether a filter selects an indexed branch of `repo`.
pub fn has_matching_branch(repo: &Repository, matcher: &Matcher) -> bool {
    repo.branches.iter().any(|branch| matches_branch(matcher, &branch.name, &repo.default_branch))
}

pub(super) fn is_commit_or_day(name: &str) -> bool {
    is_commit_id(name) || dates::is_iso_date(name)
}
