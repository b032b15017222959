//! The pages for git history: logs, commits, comparisons, and the blame gutter of the file page.

pub(crate) mod blame;
mod chart;
pub(crate) mod commit;
pub(crate) mod compare;
mod diff;
pub(crate) mod log;
pub(crate) mod search;
pub(crate) mod trend;

use crate::html::{Name, address};
use ax_api::history::CommitBody;
use maud::{Markup, html};

/// Returns the URL of a commit's page. A non-empty `path` limits the diff.
pub(crate) fn commit_address(repo: &str, id: &str, path: &str) -> String {
    address("/commit", &[("repo", repo), ("rev", id), ("path", path)])
}

fn short_id(id: &str) -> Markup {
    html! { code { (Name(format!("{id:.8}"))) } }
}

fn subject(commit: &CommitBody) -> Name<&str> {
    Name(if commit.subject.is_empty() { "(no message)" } else { &commit.subject })
}

/// Renders a list of commits, each with a link to its page.
fn commit_list(repo: &str, commits: &[CommitBody]) -> Markup {
    html! {
        ul class="lines" {
            @for commit in commits {
                li class="commit" {
                    a data-result href=(commit_address(repo, &commit.id, &commit.path)) {
                        (short_id(&commit.id)) " " (subject(commit))
                    } " "
                    span { (Name(&commit.author)) ", " (Name(&commit.date)) }
                }
            }
        }
    }
}

/// Renders the heading of a page that is about a whole repository.
fn heading(repo: &str, title: &str) -> Markup {
    html! {
        div class="top" {
            h1 class="crumb" {
                a href=(address("/tree", &[("repo", repo)])) { (Name(repo)) } " / " b { (Name(title)) }
            }
            a href=(address("/log", &[("repo", repo)])) { "History" }
        }
    }
}
