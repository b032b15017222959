//! Finds and applies the `branch:` filters of a query.

use ax_query::{Atom, Matcher, Query};

/// Returns the `branch:` filters of a query that are not negated.
pub fn branch_filters(query: &Query) -> Vec<&Matcher> {
    let filters = query.atoms().into_iter().filter_map(|(atom, is_negated)| match atom {
        Atom::Branch(matcher) if !is_negated => Some(matcher),
        _ => None,
    });
    filters.collect()
}

/// Checks whether a `branch:` filter selects `branch` of a repository.
pub(crate) fn matches_branch(filter: &Matcher, branch: &str, default_branch: &str) -> bool {
    filter.is_match(branch.as_bytes()) || filter.is_head() && branch == default_branch
}

/// Checks whether text looks like a commit ID, which git abbreviates to at least seven digits.
pub fn is_commit_id(text: &str) -> bool {
    (7..=64).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}
