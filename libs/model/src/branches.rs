//! Records how branches were added, so that adding a branch does not rewrite every document.
//!
//! A document lists the branches that contain it *as of* a number: the repository's count of branch
//! additions when the document was written. A branch added later starts as a copy of another
//! branch. Only the paths that differ are rewritten, and the history implies that the new branch
//! contains all the others. The cost of a new branch is therefore proportional to its diff, not to
//! the size of the repository.
//!
//! If ingest loses track of which documents exist, it rewrites the whole repository as of a new
//! number. The history marks the older documents as deleted only when that finishes, so no file is
//! missing in the meantime.
//!
//! Two alternatives were rejected. If documents listed all their current branches, a new branch
//! would rewrite all of them. Numbered branch sets would need a table that stays consistent with
//! the documents across crashes.

use serde::{Deserialize, Serialize};

/// The origin of a branch: at addition `number`, `branch` had the same contents as `from`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchOrigin {
    /// The count of additions, including this one. Documents written as of this number or later
    /// list the branch explicitly.
    pub number: u32,
    /// The name of the new branch.
    pub branch: String,
    /// The branch that it was copied from; `None` if all its paths were written explicitly.
    pub from: Option<String>,
}

/// The history of a repository's branches.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct BranchHistory {
    /// The count of additions so far. New documents are written as of this number.
    pub number: u32,
    /// The number at which the repository was last fully rewritten. Older documents are deleted.
    #[serde(default)]
    pub rewritten: u32,
    /// The additions that are still needed, oldest first.
    pub origins: Vec<BranchOrigin>,
}

impl BranchHistory {
    /// Creates the history for a repository that was fully rewritten as of `number`.
    pub fn rewritten(number: u32) -> Self {
        Self { number, rewritten: number, origins: Vec::new() }
    }

    /// Returns the name that represents `branch` in a document written as of `as_of`: either the
    /// branch itself, or the branch it was copied from. Returns `None` if the document predates the
    /// branch and the branch is not a copy.
    pub fn name_as_of<'a>(&'a self, branch: &'a str, as_of: u32) -> Option<&'a str> {
        let mut name = branch;
        let mut before = u32::MAX;
        let newest = |name: &str, before: u32| {
            let later = self.origins.iter().rev().filter(|o| o.number < before && o.number > as_of);
            later.into_iter().find(|origin| origin.branch == name)
        };
        while let Some(origin) = newest(name, before) {
            name = origin.from.as_deref()?;
            before = origin.number;
        }
        Some(name)
    }

    /// Returns the history after addition `number`. `added` pairs each new branch with the branch
    /// it was copied from. Origins that no branch in `heads` needs are dropped.
    pub fn with<'a>(
        &self,
        number: u32,
        added: impl IntoIterator<Item = (&'a str, Option<&'a str>)>,
        heads: &[&str],
    ) -> Self {
        let mut origins = self.origins.clone();
        origins.extend(added.into_iter().map(|(branch, from)| BranchOrigin {
            number,
            branch: branch.to_owned(),
            from: from.map(str::to_owned),
        }));
        let mut needed = vec![false; origins.len()];
        let mut ask: Vec<(&str, u32)> = heads.iter().map(|head| (*head, u32::MAX)).collect();
        while let Some((name, before)) = ask.pop() {
            let newest = origins.iter().rposition(|o| o.number < before && o.branch == name);
            if let Some(at) = newest.filter(|at| !needed[*at]) {
                needed[at] = true;
                ask.extend(origins[at].from.as_deref().map(|from| (from, origins[at].number)));
            }
        }
        let mut needed = needed.into_iter();
        origins.retain(|_| needed.next().unwrap_or_default());
        Self { number, rewritten: self.rewritten, origins }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_known_by_the_name_of_what_it_copied() {
        let heads = ["main", "foo", "bar"];
        let history = BranchHistory::default().with(1, [("foo", Some("main"))], &heads).with(
            2,
            [("bar", Some("foo"))],
            &heads,
        );
        assert_eq!(history.name_as_of("main", 0), Some("main"));
        assert_eq!(history.name_as_of("foo", 0), Some("main"));
        assert_eq!(history.name_as_of("bar", 0), Some("main"));
        assert_eq!(history.name_as_of("bar", 1), Some("foo"));
        assert_eq!(history.name_as_of("bar", 2), Some("bar"));
    }

    #[test]
    fn a_branch_of_nothing_is_not_in_older_documents() {
        let history = BranchHistory::default().with(3, [("foo", None)], &["foo"]);
        assert_eq!(history.name_as_of("foo", 2), None, "though another branch had the name once");
        assert_eq!(history.name_as_of("foo", 3), Some("foo"));
    }

    #[test]
    fn two_that_swap_names_in_one_addition_do_not_go_in_circles() {
        let swap = [("a", Some("b")), ("b", Some("a"))];
        let history = BranchHistory::default().with(1, swap, &["a", "b"]);
        assert_eq!(history.name_as_of("a", 0), Some("b"));
        assert_eq!(history.name_as_of("b", 0), Some("a"));
    }

    #[test]
    fn what_nothing_leads_to_is_dropped() {
        let mut history = BranchHistory::default();
        for number in 1..1000 {
            history = history.with(number, [("tmp", Some("main"))], &["main", "tmp"]);
        }
        assert_eq!(history.origins.len(), 1);
        let history = history.with(1000, [("kept", Some("tmp"))], &["main", "kept"]);
        assert_eq!(history.origins.len(), 2, "tmp is gone, and kept came from it");
        assert_eq!(history.name_as_of("kept", 5), Some("main"));
        let history = history.with(1001, [], &["main"]);
        assert_eq!((history.number, history.origins.len()), (1001, 0));
    }
}
