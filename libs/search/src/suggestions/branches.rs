//! Looks up the repositories for the notices about `branch:` filters.

use super::Suggestions;
use crate::{branch_filters::branch_filters, branch_notices::BranchNotices, root::ResolvedSearch};
use ax_proto::search::{Advice, ListRequest};

impl Suggestions<'_> {
    /// Returns notices about the query's `branch:` filters: that matching branches are not indexed
    /// or, if there are no results, that none exist.
    pub(crate) async fn about_branches(
        &self,
        resolved: &ResolvedSearch,
        is_empty: bool,
        has_no_unindexed: bool,
    ) -> Vec<Advice> {
        if branch_filters(&resolved.query).is_empty() {
            return Vec::new();
        }
        // Few searches need a notice, and these checks are cheaper than matching every branch.
        let exists = !is_empty || self.root.confirms_indexed_branches(resolved).await;
        if exists
            && (has_no_unindexed || !self.root.may_have_unindexed_branch(&resolved.text).await)
        {
            return Vec::new();
        }
        let branch_notices_query = resolved.text.to_string();
        let request = ListRequest { branch_notices_query, ..Default::default() };
        let Ok(found) = self.root.all_pages(request).await else { return Vec::new() };
        let mut notices = BranchNotices::new(&resolved.query);
        for repo in &found.repositories {
            notices.add_listed(repo);
        }
        notices.finish(is_empty && found.missing.is_empty())
    }
}
