//! The refs of a repository, and the commits that they point to.

use super::BranchTip;
use crate::SourceError;
use gix::{
    ObjectId,
    objs::{CommitRefIter, Kind},
};
use std::time::SystemTime;

/// The branches and their commits, plus the modification time of the configuration, which holds
/// repository metadata. If two values are equal, nothing has changed.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Refs {
    /// The branch that `HEAD` points to, even if it has no commits. Empty if `HEAD` is detached.
    pub default_branch: String,
    /// Branch names and commits, sorted by name.
    pub heads: Vec<(String, ObjectId)>,
    /// Remote-tracking branches of `origin`, named like `origin/main`, sorted by name.
    pub tracking: Vec<(String, ObjectId)>,
    /// Tag names and their unpeeled targets, sorted by name.
    pub tags: Vec<(String, ObjectId)>,
    /// Modification time of the git configuration.
    pub configured_at: Option<SystemTime>,
    /// Whether any branch is a symbolic ref, whose target may not be a branch.
    pub has_aliases: bool,
}

impl Refs {
    /// Returns a digest of the branches and tags, which is the same in all current mirrors of a remote.
    pub fn digest(&self) -> String {
        let lines = |refs: &[(String, ObjectId)]| {
            refs.iter().map(|(name, id)| format!("{id} {name}")).collect::<Vec<_>>().join("\n")
        };
        let text =
            format!("{}\0{}\0{}", self.default_branch, lines(&self.heads), lines(&self.tags));
        ax_model::ContentHash::of(text.as_bytes()).to_string()
    }
}

pub(crate) fn tip(
    repo: &gix::Repository,
    name: &str,
    commit: ObjectId,
) -> Result<BranchTip, SourceError> {
    let corrupt = |reason: String| SourceError::Corrupt(format!("branch {name}: {reason}"));
    let data = crate::tree_diff::read_verified(repo, commit, Kind::Commit)
        .map_err(|error| corrupt(error.to_string()))?;
    // Parse only the required fields, because old tools wrote names and times that cannot be
    // parsed.
    let parsed = || CommitRefIter::from_bytes(&data, repo.object_hash());
    let tree = parsed().tree_id().map_err(|error| corrupt(format!("commit {commit}: {error}")))?;
    let seconds = parsed().committer().map(|by| by.seconds()).unwrap_or_default();
    Ok(BranchTip {
        name: name.to_owned(),
        commit,
        tree,
        committed_at_ms: seconds.saturating_mul(1000).max(0),
    })
}

/// Branch name used for a detached `HEAD` in a repository with no branches. CI systems create such
/// clones, and their index must not be empty.
pub(crate) const DETACHED: &str = "HEAD";
