//! The latest record of each repository in a snapshot: its branches and metadata.
//!
//! A document stores the branches it was on when it was written. The repository's branch history
//! since then determines which branches it is on now. The newest segment with a record for the
//! repository takes precedence, so changing only branches or metadata rewrites no documents.

use crate::segment::{Segment, docs::Docs};
use ax_model::{RepoName, RepositoryFacts, RepositoryInfo};
use rustc_hash::FxHashMap;
use std::{collections::BTreeMap, sync::Arc};

/// The name that ingest gives to the only branch of a repository with a detached HEAD.
const DETACHED: &str = "HEAD";

/// The latest record of every repository in a snapshot. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct CurrentRepositories {
    repos: Arc<BTreeMap<RepoName, Arc<RepositoryInfo>>>,
}

/// The parts of a repository's record that affect ranking.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RankingFacts {
    pub(crate) metadata: RepositoryFacts,
    /// True if both the default branch and another branch are indexed.
    pub(crate) has_other_branches: bool,
}

impl CurrentRepositories {
    /// Applies the records and deletions of a newer segment. Copies the records only if they are
    /// shared.
    pub(crate) fn add_newer(&mut self, segment: &Segment) {
        if segment.deletions.is_empty() && segment.repositories.is_empty() {
            return;
        }
        let repos = Arc::make_mut(&mut self.repos);
        segment.deleted_repositories().for_each(|repo| drop(repos.remove(repo.as_str())));
        for info in &segment.repositories {
            repos.insert(info.name.clone(), Arc::new(info.clone()));
        }
    }

    /// Returns the `as_of` number of the last rewrite of `repo`, or zero if it was never rewritten.
    fn rewritten(&self, repo: &RepoName) -> u32 {
        self.repos.get(repo).map_or(0, |info| info.history.rewritten)
    }

    /// Returns the repositories that a newer segment rewrites, each with its new `as_of` number.
    pub(crate) fn rewritten_by<'a>(&self, segment: &'a Segment) -> Vec<(&'a RepoName, u32)> {
        let numbers = segment.repositories.iter().map(|info| (&info.name, info.history.rewritten));
        numbers.filter(|(repo, number)| *number > self.rewritten(repo)).collect()
    }

    /// Returns the branch that the repository's HEAD points to, or an empty string if unknown.
    pub(crate) fn repo_default_branch(&self, repo: &str) -> &str {
        self.repos.get(repo).map_or("", |info| &info.default_branch)
    }

    /// Returns a repository's metadata, or the defaults if the repository is unknown.
    pub(crate) fn repo_metadata(&self, repo: &str) -> RepositoryFacts {
        self.repos.get(repo).map_or_else(RepositoryFacts::default, |info| info.facts)
    }

    /// Returns the sorted names of the branches that contain a document.
    pub(crate) fn containing_branches<'a>(&'a self, docs: &'a Docs, doc: u32) -> Vec<&'a str> {
        self.shown(docs, BranchKey::of(docs, doc))
    }

    /// Returns a predicate that checks whether `holds` is true for any of a document's branches.
    pub(crate) fn on_matching_branch<'a>(
        &'a self,
        docs: &'a Docs,
        holds: impl Fn(&str) -> bool + 'a,
    ) -> impl FnMut(u32) -> bool + 'a {
        by_branch_key(docs, move |key| self.shown(docs, key).into_iter().any(&holds))
    }

    /// Returns a predicate that checks whether a document is on its repository's HEAD.
    ///
    /// A plain directory has no branches, so all its documents match. For an unknown repository,
    /// the first version of each path matches. That is HEAD's version whenever HEAD contains the
    /// path, so the fallback errs towards extra results rather than missing ones.
    pub(crate) fn on_head<'a>(&'a self, segment: &'a Segment) -> impl FnMut(u32) -> bool + 'a {
        let (docs, keys) = (&segment.docs, &segment.keys);
        let mut is_shown = by_branch_key(docs, move |key| self.head_shows(docs, key));
        move |doc| is_shown(doc).unwrap_or_else(|| keys.docs(docs.key(doc)).start == doc)
    }

    /// Returns a repository's ranking facts, or the defaults if the repository is unknown.
    pub(crate) fn ranking_facts(&self, repo: &str) -> RankingFacts {
        self.repos.get(repo).map_or_else(RankingFacts::default, |info| RankingFacts {
            metadata: info.facts,
            has_other_branches: has_other_branches(info),
        })
    }

    /// Returns a predicate that checks whether a document is only on branches other than the
    /// default. Unlike the opposite of [`Self::on_head`], it is false if the default branch is
    /// unknown or not indexed.
    pub(crate) fn off_default_branch<'a>(&'a self, docs: &'a Docs) -> impl FnMut(u32) -> bool + 'a {
        by_branch_key(docs, move |key| {
            self.with_other_branches(key.repo_name(docs)).is_some_and(|info| {
                let default = info.history.name_as_of(&info.default_branch, key.as_of);
                !docs.strings.branches(key.set).any(|name| Some(name) == default)
            })
        })
    }

    fn with_other_branches(&self, repo: &str) -> Option<&RepositoryInfo> {
        let info = &**self.repos.get(repo)?;
        has_other_branches(info).then_some(info)
    }

    /// Checks whether the branches include HEAD. Returns `None` if the repository is unknown.
    fn head_shows(&self, docs: &Docs, key: BranchKey) -> Option<bool> {
        if docs.strings.branches(key.set).next().is_none() {
            return Some(true);
        }
        let default = self.repos.get(key.repo_name(docs))?.default_branch.as_str();
        let is_head = |name: &str| name == default || name == DETACHED;
        Some(self.shown(docs, key).into_iter().any(is_head))
    }

    fn shown<'a>(&'a self, docs: &'a Docs, key: BranchKey) -> Vec<&'a str> {
        let named: Vec<&str> = docs.strings.branches(key.set).collect();
        let info = self.repos.get(key.repo_name(docs));
        info.and_then(|info| info.containing_branches(&named, key.as_of)).unwrap_or(named)
    }
}

fn has_other_branches(info: &RepositoryInfo) -> bool {
    info.branches.len() > 1 && info.branches.iter().any(|head| head.name == info.default_branch)
}

/// The document fields that determine its branches. Most documents share the same few values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct BranchKey {
    repo: u32,
    set: u32,
    as_of: u32,
}

impl BranchKey {
    fn of(docs: &Docs, doc: u32) -> Self {
        Self { repo: docs.repo(doc), set: docs.branches(doc), as_of: docs.as_of(doc) }
    }

    fn repo_name(self, docs: &Docs) -> &str {
        docs.strings.repos.get(self.repo as usize).map_or("", String::as_str)
    }
}

/// Returns a function that applies `holds` to a document's `BranchKey`, memoising the results.
fn by_branch_key<'a, T: Copy + 'a>(
    docs: &'a Docs,
    holds: impl Fn(BranchKey) -> T + 'a,
) -> impl FnMut(u32) -> T + 'a {
    let (mut known, mut last) = (FxHashMap::default(), None);
    move |doc| {
        let key = BranchKey::of(docs, doc);
        // Neighbouring documents nearly always have the same key.
        last.take_if(|(last, _)| *last != key);
        last.get_or_insert_with(|| (key, *known.entry(key).or_insert_with(|| holds(key)))).1
    }
}
