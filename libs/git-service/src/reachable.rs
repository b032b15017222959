//! Checks that an object is still reachable from a branch or tag.
//!
//! A repository can have many thousands of tags, so they are listed only as a last resort. The
//! **witness** of a commit, which is the ref that last led to it, is tried first, and then the branches.

use super::{blob_at, gone, lacks};
use ax_git::{source::reftable, tree_diff::git_path};
use ax_model::CodedError;
use gix::{
    ObjectId, Repository, revision::walk::Sorting, traverse::commit::simple::CommitTimeOrder,
};
use quick_cache::sync::Cache;
use std::{
    collections::{HashMap, HashSet},
    path::PathBuf,
    sync::LazyLock,
    time::{Duration, Instant},
};

/// Time limit for one walk. Walks start at the newest commits, so only very old or unreachable
/// objects are slow.
const WALK_TIME: Duration = Duration::from_secs(5);
/// Time limit for finding a purged path, which requires walking the whole history.
const PURGE_TIME: Duration = Duration::from_secs(20 * 60);
/// References to start from, in addition to `HEAD`. Stashes and reflogs are excluded.
const PREFIXES: [&str; 3] = ["refs/heads/", "refs/remotes/", "refs/tags/"];
const BRANCHES: &[&str] = PREFIXES.split_at(2).0;
/// Number of commits to read from the branches before the tags are listed.
const MAX_BRANCH_COMMITS: usize = 20_000;
pub(super) const UNKNOWN_COMMIT: &str =
    "that commit is not available, because no branch or tag contains it";

/// The name and commit of a witness, by git directory and commit. It is valid until the ref changes.
static WITNESSES: LazyLock<Cache<(PathBuf, ObjectId), (String, ObjectId)>> =
    LazyLock::new(|| Cache::new(4096));

/// The commits that refs point to, each with the full name of one ref.
type Tips = HashMap<ObjectId, String>;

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
    let key = |commit| (repo.git_dir().to_owned(), commit);
    left.retain(|commit| {
        WITNESSES.get(&key(*commit)).is_none_or(|(name, tip)| ref_commit(repo, &name) != Some(tip))
    });
    let is_done = left.is_empty();
    let is_last = |commit, (name, tip): (&str, ObjectId)| {
        if left.remove(&commit) {
            WITNESSES.insert(key(commit), (name.to_owned(), tip));
        }
        left.is_empty()
    };
    Ok(is_done || find_reachable(repo, is_last)?.is_some())
}

/// Returns a reachable commit for which `is_found`, which also receives its witness, returns true.
fn find_reachable(
    repo: &Repository,
    mut is_found: impl FnMut(ObjectId, (&str, ObjectId)) -> bool,
) -> Result<Option<ObjectId>, CodedError> {
    let began = Instant::now();
    for (prefixes, max_commits, until) in
        [(BRANCHES, MAX_BRANCH_COMMITS, Some(began + WALK_TIME / 5)), (&PREFIXES, usize::MAX, None)]
    {
        // The walk would reach an old tip only after all newer commits.
        let tips = tips(repo, prefixes)?;
        if let Some((tip, _)) = tips.iter().find(|(tip, name)| is_found(**tip, (name, **tip))) {
            return Ok(Some(*tip));
        }
        let mut origins: HashMap<_, _> = tips.keys().map(|tip| (*tip, *tip)).collect();
        let (mut found, mut num_commits) = (None, 0);
        find(repo, tips.keys().copied(), WALK_TIME, |commit, parents| {
            let tip = origins.remove(&commit).unwrap_or(commit);
            origins.extend(parents.iter().map(|parent| (*parent, tip)));
            found = is_found(commit, (tips.get(&tip).map_or("", String::as_str), tip))
                .then_some(commit);
            num_commits += 1;
            found.is_some()
                || num_commits >= max_commits
                || until.is_some_and(|at| Instant::now() >= at)
        })?;
        if found.is_some() {
            return Ok(found);
        }
    }
    Ok(None)
}

/// Returns the commit that a branch or tag points to, given its full name.
pub(super) fn ref_commit(repo: &Repository, name: &str) -> Option<ObjectId> {
    let commit = peel(repo, ref_target(repo, name)?)?;
    if PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
        WITNESSES.insert((repo.git_dir().to_owned(), commit), (name.to_string(), commit));
    }
    Some(commit)
}

/// Returns `None` if there is no such tag, or if it is not of a commit. Fails if its object is missing.
pub(super) fn tag_commit(repo: &Repository, tag: &str) -> Result<Option<ObjectId>, CodedError> {
    let name = format!("refs/tags/{tag}");
    let commit = ref_commit(repo, &name);
    let is_broken = |id| repo.find_object(id).and_then(|object| object.peel_tags_to_end()).is_err();
    if commit.is_none() && ref_target(repo, &name).is_some_and(is_broken) {
        return Err(lacks(&format!("the git object of the tag `{tag}` is missing or corrupt")));
    }
    Ok(commit)
}

fn ref_target(repo: &Repository, name: &str) -> Option<ObjectId> {
    let name = gix::refs::FullName::try_from(name).ok()?;
    if reftable::is_used(repo.common_dir()) {
        let mut found =
            reftable::named_targets(repo.git_dir(), &name.to_string()).ok()?.into_iter();
        return Some(found.find(|(full_name, _)| full_name == name.as_bstr())?.1);
    }
    // A lookup also tries other prefixes, which could lead to a branch that is not indexed.
    let found = repo.find_reference(&name).ok().filter(|found| found.name() == name.as_ref());
    Some(found?.try_id()?.detach())
}

/// Checks whether `commit` is in the history of one of `heads`.
pub(super) fn is_in_history(
    repo: &Repository,
    heads: HashSet<ObjectId>,
    commit: ObjectId,
) -> Result<bool, CodedError> {
    Ok(find(repo, heads, WALK_TIME, |id, _| id == commit)?.is_some())
}

/// Checks whether `commit` is tagged, or is an ancestor of a tagged commit.
pub(super) fn is_in_history_of_tag(
    repo: &Repository,
    commit: ObjectId,
) -> Result<bool, CodedError> {
    let tagged = tips(repo, &["refs/tags/"])?;
    Ok(tagged.contains_key(&commit) || is_in_history(repo, tagged.into_keys().collect(), commit)?)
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
    find_reachable(repo, |commit, _| blob_at(repo, commit, path) == Some(blob))?.ok_or_else(gone)
}

/// Finds a reachable commit that has a file or directory at one of `paths`.
pub fn find_path(repo: &Repository, paths: &[String]) -> Result<Option<ObjectId>, CodedError> {
    let has = |commit, path: &String| {
        let tree = repo.find_commit(commit).ok()?.tree().ok()?;
        tree.lookup_entry(git_path(path)?.split(|byte| *byte == b'/')).ok()?.map(drop)
    };
    if paths.is_empty() {
        return Ok(None);
    }
    find(repo, tips(repo, &PREFIXES)?.into_keys(), PURGE_TIME, |commit, _| {
        paths.iter().any(|path| has(commit, path).is_some())
    })
}

/// Returns the first commit in the history of `tips` for which `is_found`, which also receives its
/// parents, returns true.
fn find(
    repo: &Repository,
    tips: impl IntoIterator<Item = ObjectId>,
    limit: Duration,
    mut is_found: impl FnMut(ObjectId, &[ObjectId]) -> bool,
) -> Result<Option<ObjectId>, CodedError> {
    let began = Instant::now();
    let newest_first = Sorting::ByCommitTime(CommitTimeOrder::NewestFirst);
    let walk = repo.rev_walk(tips).sorting(newest_first).all();
    let (unreadable, mut is_whole) = (|| lacks("cannot read the commit history"), true);
    for commit in walk.map_err(|_| unreadable())? {
        is_whole &= commit.is_ok();
        if let Some(found) = commit.ok().filter(|commit| is_found(commit.id, &commit.parent_ids)) {
            return Ok(Some(found.id));
        }
        if began.elapsed() >= limit {
            return Err(CodedError::new(
                ax_model::Code::QueryDeadline,
                format!("the history is too long to search within {limit:?}"),
            ));
        }
    }
    if is_whole { Ok(None) } else { Err(unreadable()) }
}

/// Lists `HEAD` and the refs under `prefixes`.
fn tips(repo: &Repository, prefixes: &[&str]) -> Result<Tips, CodedError> {
    let mut tips = Tips::new();
    if reftable::is_used(repo.common_dir()) {
        let targets = reftable::targets(repo.git_dir(), prefixes)
            .map_err(|_| lacks("cannot read the branches and tags"))?;
        tips.extend(targets.into_iter().filter_map(|(name, id)| Some((peel(repo, id)?, name))));
        return Ok(tips);
    }
    tips.extend(repo.head_commit().map(|commit| (commit.id, "HEAD".to_owned())));
    let references = repo.references().map_err(|_| lacks("cannot read the branches and tags"))?;
    for prefix in prefixes {
        for mut reference in references.prefixed(*prefix).into_iter().flatten().flatten() {
            let commit = reference.peel_to_id().ok().and_then(|id| peel(repo, id.detach()));
            tips.extend(commit.map(|commit| (commit, reference.name().to_string())));
        }
    }
    Ok(tips)
}

fn peel(repo: &Repository, id: ObjectId) -> Option<ObjectId> {
    #[cfg(feature = "test-support")]
    crate::NUM_REFS_READ.set(crate::NUM_REFS_READ.get() + 1);
    Some(repo.find_object(id).ok()?.peel_to_commit().ok()?.id)
}
