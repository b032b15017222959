//! Computes the indexed commits that the revisions of a history search select.

use super::{scan::Scanned, scope_union::union, targets::Target};
use crate::{response_budget::Reservation, revision::RevisionSearch, root::ResolvedSearch};
use ax_proto::search::BranchScope;
use std::time::Instant;

impl RevisionSearch<'_> {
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
        let own = self.root.detached();
        let mut start = RevisionSearch::new(&own)
            .scan_repository(search, (&target.repo, since), deadline, reservation)
            .await;
        match start.scope.branches.pop().zip(found.scope.branches.pop()) {
            Some((start, end)) => {
                found.scope.branches.push(complement(union(start, complement(end))))
            }
            None => self.root.record(own.gaps()),
        }
        found
    }
}

fn complement(scope: BranchScope) -> BranchScope {
    BranchScope { is_inverted: !scope.is_inverted, ..scope }
}
