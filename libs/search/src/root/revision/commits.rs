//! Computes the indexed commits that the revisions of a history search select.

use super::{
    super::{ResolvedSearch, Root},
    scan::Scanned,
    targets::Target,
};
use crate::response_budget::Reservation;
use ax_proto::search::BranchScope;
use std::time::Instant;

impl Root {
    /// Scans a commit. For a range, the scope has only the commits that the start does not contain.
    pub(super) async fn scan_target(
        &self,
        search: &ResolvedSearch,
        target: &Target,
        deadline: Instant,
        reservation: &Reservation,
    ) -> Scanned {
        let mut found = self
            .scan_repository(search, (&target.repo, &target.commit), deadline, reservation)
            .await;
        let Some(since) = &target.since else { return found };
        // It does not matter whether the index has the commits that the range leaves out.
        let own = self.detached();
        let mut start =
            own.scan_repository(search, (&target.repo, since), deadline, reservation).await;
        match start.scope.branches.pop().zip(found.scope.branches.pop()) {
            Some((start, end)) => {
                found.scope.branches.push(complement(union(start, complement(end))))
            }
            None => self.record(own.gaps()),
        }
        found
    }
}

/// Returns the commits that are in either scope.
pub(super) fn union(mut one: BranchScope, other: BranchScope) -> BranchScope {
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

fn complement(scope: BranchScope) -> BranchScope {
    BranchScope { is_inverted: !scope.is_inverted, ..scope }
}

fn contains(scope: &BranchScope, id: &String) -> bool {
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
