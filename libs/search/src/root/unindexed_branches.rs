//! Finds the branches that a query names exactly, but that are not indexed.

use super::{ResolvedSearch, Root};
use crate::branch_filters::branch_filters;
use ax_api::coverage::shard_gap;
use ax_model::Code;
use ax_proto::search::{ListRequest, Missing};
use ax_query::Matcher;

/// The result of a lookup.
#[derive(Default)]
pub(crate) struct UnindexedBranches {
    /// A gap for each such branch, and for each shard that could not be asked.
    pub gaps: Vec<Missing>,
    /// Whether it is known that the filters match no unindexed branch, even as part of its name.
    pub has_none: bool,
}

impl Root {
    /// Makes no request unless a `branch:` filter is a name. Does not record the gaps.
    pub(crate) async fn unindexed_branches(&self, search: &ResolvedSearch) -> UnindexedBranches {
        let filters = branch_filters(&search.query);
        let names: Vec<_> = filters.into_iter().filter_map(Matcher::named_branch).collect();
        if names.is_empty() {
            return UnindexedBranches::default();
        }
        let (own, unindexed_branches_query) = (self.detached(), search.text.to_string());
        let listing = own.all_pages(ListRequest { unindexed_branches_query, ..Default::default() });
        let Ok(listed) = tokio::time::timeout_at(search.deadline.into(), listing).await else {
            let gap = shard_gap(0, Code::QueryDeadline, "the branches were not listed in time");
            return UnindexedBranches { gaps: vec![gap], has_none: false };
        };
        let repos = listed.map(|page| page.repositories).unwrap_or_default(); // `own` has the failure
        for repo in repos.iter().filter(|repo| search.query.expr.may_match_repository(&repo.name)) {
            let left_out = names.iter().filter(|name| repo.branches_left_out.contains(name));
            own.record(left_out.map(|name| own.not_indexed(&repo.name, name)));
        }
        let gaps = own.gaps();
        UnindexedBranches { has_none: repos.is_empty() && gaps.is_empty(), gaps }
    }
}
