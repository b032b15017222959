//! The footer of a result, which links to the file's other versions and identical copies.

use crate::{
    html::{Name, quantity},
    result_links::result_url,
};
use ax_proto::search::FileMatch;
use ax_search::grouping::FileGroup;
use maud::{Markup, html};

/// Maximum number of links in each list.
const MAX_LINKS: usize = 50;

/// Renders the footer, or nothing for a file without duplicates. `has_more` is true if the search
/// stopped before it had all matches, so that the group may be incomplete.
pub(super) fn footer(group: &FileGroup<'_>, query: &str, has_more: bool) -> Markup {
    let FileGroup { file, other_versions, copies } = group;
    let least = if has_more { "at least " } else { "" };
    let num_branches: usize = other_versions.iter().map(|other| other.branches.len()).sum();
    let branches = quantity(num_branches as u64, "branch", "branches");
    let places = quantity(copies.len() as u64, "identical copy", "identical copies");
    html! {
        (list(&format!("Also on {least}{branches}, with changes"), file, other_versions, query))
        (list(&format!("Also in {least}{places}"), file, copies, query))
    }
}

fn list(title: &str, shown: &FileMatch, others: &[&FileMatch], query: &str) -> Markup {
    if others.is_empty() {
        return Markup::default();
    }
    let num_left = others.len().saturating_sub(MAX_LINKS) as u64;
    html! {
        details class="also" {
            summary { (title) }
            ul {
                @for other in others.iter().take(MAX_LINKS) {
                    li {
                        a href=(result_url(other, query)) { (Name(link_text(shown, other))) }
                        @if other.num_matched_lines > 0 {
                            " " small { (quantity(other.num_matched_lines, "line", "lines")) }
                        }
                    }
                }
                @if num_left > 0 {
                    li class="note" { "And " (quantity(num_left, "more file", "more files")) }
                }
            }
        }
    }
}

/// Names the branches of `other`, and its location if that differs from the shown file.
fn link_text(shown: &FileMatch, other: &FileMatch) -> String {
    let (repo, path, branches) = (&other.repo, &other.path, other.branches.join(", "));
    if branches.is_empty() {
        format!("{repo} {path}")
    } else if *repo == shown.repo && *path == shown.path {
        branches
    } else {
        format!("{repo} {path} ({branches})")
    }
}
