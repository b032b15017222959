//! Emits a new branch as a copy of an existing one. See [`ax_model::BranchHistory`] for how an
//! index interprets such copies.
//!
//! A branch that is not in the complete state is compared with the nearest existing branch, meaning
//! the one with the fewest differing paths. Only those paths are emitted. When a branch is deleted,
//! the file versions unique to it are deleted too. Other documents that refer to the branch are
//! left unchanged, because the repository record no longer lists it.

use crate::plan::Written;
use ax_git::{
    state::RepositoryState,
    tree_diff::{OldRoots, Roots, Trees, WalkError, WalkLimits, walk},
};
use ax_model::BranchHistory;
use gix::ObjectId;
use std::collections::BTreeSet;

/// Returns the branch history after the `added` branches of `target` are added to `complete`. Reads
/// trees. A branch whose tree is missing is never chosen as the origin of a new branch.
pub fn history(
    trees: &impl Trees,
    limits: WalkLimits,
    before: &BranchHistory,
    (complete, target): (&RepositoryState, &RepositoryState),
    (as_of, added): (u32, &[String]),
) -> Result<BranchHistory, WalkError> {
    let mut origins = Vec::new();
    for name in added {
        let Some(branch) = target.branches.iter().find(|branch| branch.name == *name) else {
            continue;
        };
        origins.push((name.as_str(), nearest(trees, limits, branch.tree, complete)?));
    }
    let heads: Vec<&str> = target.names().collect();
    Ok(before.with(as_of, origins, &heads))
}

/// Returns the branch of `complete` that differs from `tree` in the fewest paths, or `None` if an
/// empty tree is at least as close.
fn nearest<'a>(
    trees: &impl Trees,
    limits: WalkLimits,
    tree: ObjectId,
    complete: &'a RepositoryState,
) -> Result<Option<&'a str>, WalkError> {
    let mut best = (u64::MAX, None);
    for branch in complete.branches.iter().filter(|branch| !branch.name.is_empty()) {
        match distance(trees, limits, tree, Some(branch.tree), best.0) {
            Ok(paths) if paths < best.0 => best = (paths, Some(branch.name.as_str())),
            Ok(_) | Err(WalkError::OldGone(_)) => {}
            Err(error) => return Err(error),
        }
    }
    // Compare with the empty tree last, so that a similar branch does not cost a walk of all paths.
    let (paths, Some(name)) = best else { return Ok(None) };
    Ok((paths < distance(trees, limits, tree, None, paths + 1)?).then_some(name))
}

/// Counts the paths that differ, stopping at `enough`.
fn distance(
    trees: &impl Trees,
    limits: WalkLimits,
    new: ObjectId,
    old: Option<ObjectId>,
    enough: u64,
) -> Result<u64, WalkError> {
    let old = OldRoots { trees: vec![old], shows: vec![Some(0)] };
    let roots = Roots { new: vec![Some(new)], olds: vec![old], also: BTreeSet::new() };
    let mut paths = 0;
    let walked = walk(trees, &roots, limits, &mut |_| {
        paths += 1;
        paths < enough
    });
    match walked {
        Ok(()) | Err(WalkError::Stopped) => Ok(paths),
        Err(error) => Err(error),
    }
}

/// Returns the branch names of all states, and the roots to walk. The target's branches come first,
/// in their original order.
pub fn roots(
    target: &RepositoryState,
    olds: &[Written],
    history: &BranchHistory,
) -> (Vec<String>, Roots) {
    let mut names: Vec<String> = Vec::new();
    let states = std::iter::once(target).chain(olds.iter().map(|old| &old.state));
    for name in states.flat_map(RepositoryState::names) {
        if !names.iter().any(|known| known == name) {
            names.push(name.to_owned());
        }
    }
    let trees = |state: &RepositoryState| -> Vec<Option<ObjectId>> {
        let tree = |name: &String| {
            state.branches.iter().find(|branch| branch.name == *name).map(|branch| branch.tree)
        };
        names.iter().map(tree).collect()
    };
    let shows = |old: &Written| -> Vec<Option<usize>> {
        let place = |name: &String| {
            let then = history.name_as_of(name, old.as_of)?;
            let is_here = target.names().any(|head| head == name);
            names.iter().position(|known| known == then).filter(|_| is_here)
        };
        names.iter().map(place).collect()
    };
    let old = |old: &Written| OldRoots { trees: trees(&old.state), shows: shows(old) };
    let olds = olds.iter().map(old).collect();
    let roots = Roots { new: trees(target), olds, also: BTreeSet::new() };
    (names, roots)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_git::state::{BranchAt, Limits};

    fn at(branches: &[(&str, u8)]) -> RepositoryState {
        let branch = |(name, tree): &(&str, u8)| BranchAt {
            name: (*name).into(),
            commit: format!("{tree}"),
            tree: ObjectId::Sha1([*tree; 20]),
        };
        let branches = branches.iter().map(branch).collect();
        RepositoryState {
            branches,
            spread: 1,
            limits: Limits::new(100),
            ..RepositoryState::default()
        }
    }

    #[test]
    fn roots_line_up_by_branch() {
        let old = Written { state: at(&[("a", 3), ("old", 4)]), as_of: 0 };
        let added = [("b", Some("a"))];
        let history = BranchHistory::default().with(1, added, &["a", "b"]);
        let target = at(&[("b", 1), ("a", 2)]);
        let (names, roots) = roots(&target, std::slice::from_ref(&old), &history);
        assert_eq!(names, ["b", "a", "old"]);
        let tree = |n: u8| Some(ObjectId::Sha1([n; 20]));
        assert_eq!(roots.new, [tree(1), tree(2), None]);
        let trees = vec![None, tree(3), tree(4)];
        let shows = vec![Some(1), Some(1), None];
        assert_eq!(roots.olds, [OldRoots { trees, shows }]);
    }
}
