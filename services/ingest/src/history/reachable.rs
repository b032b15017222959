//! Checks that an object is still reachable from a branch or tag.

use super::{blob_at, gone, lacks};
use ax_ingest_git::{source::reftable, tree_diff::git_path};
use ax_model::CodedError;
use gix::{
    ObjectId, Repository, revision::walk::Sorting, traverse::commit::simple::CommitTimeOrder,
};
use std::{
    collections::HashSet,
    time::{Duration, Instant},
};

/// Time limit for one walk. Walks start at the newest commits, so only very old or unreachable
/// objects are slow.
const WALK_TIME: Duration = Duration::from_secs(5);
/// Time limit for finding a purged path, which requires walking the whole history.
const PURGE_TIME: Duration = Duration::from_secs(20 * 60);
/// References to start from, in addition to `HEAD`. Stashes and reflogs are excluded.
const PREFIXES: [&str; 3] = ["refs/heads/", "refs/remotes/", "refs/tags/"];
pub(super) const UNKNOWN_COMMIT: &str =
    "that commit is not available, because no branch or tag contains it";

/// Fails unless all `commits` are reachable.
pub(super) fn require_commits(
    repo: &Repository,
    commits: impl Iterator<Item = ObjectId>,
) -> Result<(), CodedError> {
    if has_commits(repo, commits)? { Ok(()) } else { Err(lacks(UNKNOWN_COMMIT)) }
}

/// Checks whether there are any `commits`, and whether all of them are reachable.
pub(super) fn has_commits(
    repo: &Repository,
    commits: impl Iterator<Item = ObjectId>,
) -> Result<bool, CodedError> {
    let mut left: HashSet<ObjectId> = commits.collect();
    if left.is_empty() || !left.iter().all(|id| repo.has_object(id)) {
        return Ok(false);
    }
    // The walk would reach an old tag only after all newer commits.
    let tips = tips(repo)?;
    left.retain(|commit| !tips.contains(commit));
    if left.is_empty() {
        return Ok(true);
    }
    let is_last = |commit| left.remove(&commit) && left.is_empty();
    Ok(find(repo, tips, WALK_TIME, is_last)?.is_some())
}

/// Returns the commit that a ref points to, given its full name.
pub(super) fn ref_commit(repo: &Repository, name: &str) -> Option<ObjectId> {
    let name = gix::refs::FullName::try_from(name).ok()?;
    let id = if reftable::is_used(repo.common_dir()) {
        let mut found =
            reftable::named_targets(repo.git_dir(), &name.to_string()).ok()?.into_iter();
        found.find(|(full_name, _)| full_name == name.as_bstr())?.1
    } else {
        // A lookup also tries other prefixes, which could lead to a branch that is not indexed.
        let found = repo.find_reference(&name).ok().filter(|found| found.name() == name.as_ref());
        found?.try_id()?.detach()
    };
    Some(repo.find_object(id).ok()?.peel_to_commit().ok()?.id)
}

/// Checks whether `commit` is in the history of one of `heads`.
pub(super) fn is_in_history(
    repo: &Repository,
    heads: HashSet<ObjectId>,
    commit: ObjectId,
) -> Result<bool, CodedError> {
    Ok(find(repo, heads, WALK_TIME, |id| id == commit)?.is_some())
}

/// Returns a reachable commit that has `blob` at `path`. The path matters, because filters and
/// purges match on paths.
pub(super) fn commit_with_blob(
    repo: &Repository,
    blob: ObjectId,
    path: &str,
) -> Result<ObjectId, CodedError> {
    if !repo.has_object(blob) {
        return Err(gone());
    }
    let found =
        find(repo, tips(repo)?, WALK_TIME, |commit| blob_at(repo, commit, path) == Some(blob))?;
    found.ok_or_else(gone)
}

/// Finds a reachable commit that has a file or directory at one of `paths`.
pub(crate) fn find_path(
    repo: &Repository,
    paths: &[String],
) -> Result<Option<ObjectId>, CodedError> {
    let has = |commit, path: &String| {
        let tree = repo.find_commit(commit).ok()?.tree().ok()?;
        tree.lookup_entry(git_path(path)?.split(|byte| *byte == b'/')).ok()?.map(drop)
    };
    if paths.is_empty() {
        return Ok(None);
    }
    find(repo, tips(repo)?, PURGE_TIME, |commit| {
        paths.iter().any(|path| has(commit, path).is_some())
    })
}

/// Returns the first commit in the history of `tips` for which `is_found` returns true.
fn find(
    repo: &Repository,
    tips: HashSet<ObjectId>,
    limit: Duration,
    mut is_found: impl FnMut(ObjectId) -> bool,
) -> Result<Option<ObjectId>, CodedError> {
    let began = Instant::now();
    let newest_first = Sorting::ByCommitTime(CommitTimeOrder::NewestFirst);
    let walk = repo.rev_walk(tips).sorting(newest_first).all();
    for commit in walk.map_err(|_| lacks("cannot read the commit history"))? {
        if let Some(found) = commit.ok().filter(|commit| is_found(commit.id)) {
            return Ok(Some(found.id));
        }
        if began.elapsed() >= limit {
            return Err(lacks(&format!("the history is too long to search within {limit:?}")));
        }
    }
    Ok(None)
}

fn tips(repo: &Repository) -> Result<HashSet<ObjectId>, CodedError> {
    if reftable::is_used(repo.common_dir()) {
        let targets = reftable::targets(repo.git_dir(), &PREFIXES)
            .map_err(|_| lacks("cannot read the branches and tags"))?;
        let commit = |id: ObjectId| Some(repo.find_object(id).ok()?.peel_to_commit().ok()?.id);
        return Ok(targets.into_iter().filter_map(commit).collect());
    }
    let mut tips = HashSet::from_iter(repo.head_commit().map(|commit| commit.id));
    let Ok(references) = repo.references() else { return Ok(tips) };
    for prefix in PREFIXES {
        for mut reference in references.prefixed(prefix).into_iter().flatten().flatten() {
            tips.extend(reference.peel_to_commit().map(|commit| commit.id));
        }
    }
    Ok(tips)
}
