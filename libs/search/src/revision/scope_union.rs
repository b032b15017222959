//! Combines the commits that two revisions select.

use ax_proto::search::BranchScope;

/// Returns the commits that are in either scope.
pub(crate) fn union(mut one: BranchScope, other: BranchScope) -> BranchScope {
    match (one.is_inverted, other.is_inverted) {
        (true, false) => return union(other, one),
        (true, true) => {
            one.excluded_commits.extend(other.excluded_commits);
            one.excluded_commits.sort_unstable();
            one.excluded_commits.dedup();
        }
        (false, _) => one.excluded_commits.retain(|id| !contains(&other, id)),
    }
    one
}

pub(crate) fn contains(scope: &BranchScope, id: &String) -> bool {
    scope.excluded_commits.binary_search(id).is_ok() == scope.is_inverted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn union_has_the_commits_of_either_scope() {
        let scope = |ids: [&str; 2], is_inverted| BranchScope {
            excluded_commits: ids.map(String::from).into(),
            is_inverted,
            ..Default::default()
        };
        for (first, second) in [(false, false), (false, true), (true, false), (true, true)] {
            let (one, other) = (scope(["b", "c"], first), scope(["a", "b"], second));
            let both = union(one.clone(), other.clone());
            for id in ["a", "b", "c", "d"].map(String::from) {
                assert_eq!(contains(&both, &id), contains(&one, &id) || contains(&other, &id));
            }
        }
    }
}
