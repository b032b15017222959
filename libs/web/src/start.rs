//! The start page, which lists the repositories and example queries.

use crate::{
    html::{Name, Text, address, number, quantity},
    layout::{self, Head},
    onboarding,
};
use ax_api::repos::{KnownRepository, ProgressBody};
use ax_http_api::{CallerContext, known_repositories};
use axum::response::Response;
use maud::{Markup, html};

/// Maximum number of repositories per page.
const SHOWN: u32 = 200;
/// Maximum number of characters shown of an import error.
const REASON_CHARS: usize = 60;

/// Example queries and their descriptions.
const HELP: &[(&str, &str)] = &[
    ("open file", "files that contain both words"),
    ("\"open file\"", "an exact phrase"),
    ("/fn \\w+_test\\(/", "a regular expression"),
    ("sym:main", "definitions of a symbol"),
    ("sym:open symkind:method", "definitions of one kind"),
    ("parse lang:rust", "filter by language"),
    ("error file:*.go", "filter by file path"),
    ("todo repo:linux", "filter by repository"),
    ("fix branch:main", "filter by branch"),
    ("foo or bar", "either word"),
    ("alloc -file:test", "exclude files by path"),
    ("case:yes Parse", "case-sensitive search"),
    ("todo sort:recency", "most recently changed first"),
    ("todo select:repo", "list matching repositories"),
];

/// Renders the start page, with the repositories whose names sort after `after`.
pub(super) async fn page(state: &CallerContext, after: &str) -> Response {
    let listed = known_repositories(state, after, SHOWN).await;
    let registered = state.cluster.as_ref().map(|cluster| cluster.registrations.rows().len());
    let registered = state.root.num_readable().or(registered).unwrap_or(0);
    let has_repositories = listed.as_ref().is_ok_and(|(all, _)| !all.is_empty());
    let sets = crate::sets::sets_box(&state.root).await;
    let body = html! {
        div class="hero" {
            h1 { "Search your code" }
            @if let Ok((repositories, page)) = &listed {
                (extent(repositories, after.is_empty() && !page.more, registered))
            }
        }
        @if has_repositories { (onboarding::tour()) }
        (crate::admin::saved::links(state))
        div id="searches" class="scripted" {}
        (sets)
        div class="cols" {
            @match &listed {
                Ok(_) if state.root.num_readable() == Some(0) => (no_access_box()),
                Ok((all, page)) => (repositories_box(all, page.more, !page.missing.is_empty())),
                Err(fault) => div class="box warn" {
                    p { "Could not list the repositories: " (Text(&fault.to_string())) }
                },
            }
            (help_box())
        }
    };
    layout::page(Head { focus: true, ..Head::of(state) }, &body)
}

/// Renders the size of the index. The file count is known only if all repositories are listed.
fn extent(listed: &[KnownRepository], is_all: bool, registered: usize) -> Markup {
    let files = listed.iter().map(|repo| repo.num_files).sum();
    html! {
        p {
            @if is_all { (quantity(files, "file", "files")) " in " }
            @else if listed.len() >= registered { "more than " }
            (quantity(listed.len().max(registered) as u64, "repository", "repositories"))
        }
    }
}

fn no_access_box() -> Markup {
    html! {
        section class="box" {
            h2 { "Repositories" }
            p {
                "You do not have access to any repositories yet. "
                a href="/account" { "Your account" }
                " shows your groups and the code hosts that you can link."
            }
        }
    }
}

fn repositories_box(listed: &[KnownRepository], more: bool, partial: bool) -> Markup {
    let last = listed.last().map_or("", |repo| repo.name.as_str());
    html! {
        section class="box" {
            h2 { "Repositories" }
            @if partial {
                p class="note" { "Some shards did not respond, so this list may be incomplete." }
            }
            @if listed.is_empty() {
                (onboarding::first_repository())
            } @else {
                table class="list" {
                    tr {
                        th { "Name" } th class="num" { "Files" } th class="num" { "Size" }
                        th { "State" }
                    }
                    @for repo in listed { (repository(repo)) }
                }
            }
            @if more {
                p class="note" {
                    a href=(address("/", &[("after", last)])) { "Show more repositories" }
                    ", or run " code { "ax repos" } " to list them all."
                }
            }
        }
    }
}

fn repository(repo: &KnownRepository) -> Markup {
    let link = address("/tree", &[("repo", &repo.name)]);
    html! {
        tr {
            td { a data-result href=(link) title=(Text(&repo.source)) { (Name(&repo.name)) } }
            td class="num" { (number(repo.num_files)) }
            td class="num" { (ax_common::format_bytes(repo.num_bytes)) }
            td { (render_state(repo)) }
        }
    }
}

/// Renders the state of a repository. A running import takes precedence over the last result. A
/// finished import may have partly failed, for example because a partial clone lacks files.
fn render_state(repo: &KnownRepository) -> Markup {
    let is_news =
        |progress: &&ProgressBody| progress.phase != "done" || !progress.failure.is_empty();
    match repo.progress.as_ref().filter(is_news) {
        Some(progress) if !progress.failure.is_empty() => failed(&progress.failure),
        Some(ProgressBody { files_total, files_done, phase, .. }) => html! {
            @if *files_total > 0 {
                progress aria-label="Import" max=(files_total) value=(files_done) {} " "
            }
            (Text(phase))
        },
        None => html! {
            (Text(&repo.state))
            @for fact in repo.facts.names() { ", " (Text(fact)) }
            @if repo.num_skipped > 0 {
                ", " (quantity(repo.num_skipped, "file", "files")) " without indexed text"
            }
        },
    }
}

/// Renders the start of an import error. The tooltip has the full text.
fn failed(reason: &str) -> Markup {
    html! {
        span class="bad" title=(Name(reason)) {
            b { "failed" } " "
            @match reason.char_indices().nth(REASON_CHARS) {
                Some((end, _)) => { (Name(&reason[..end])) "…" },
                None => (Name(reason)),
            }
        }
    }
}

fn help_box() -> Markup {
    html! {
        section class="box" {
            h2 { "Query syntax" }
            table class="list" {
                @for (example, meaning) in HELP {
                    tr {
                        td { a href=(address("/", &[("q", example)])) { code { (example) } } }
                        td { (meaning) }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_example_is_a_query() {
        for (example, _) in HELP {
            let parsed = ax_query::parse(example, &ax_query::Limits::default());
            assert!(parsed.is_ok(), "{example}: {parsed:?}");
        }
    }

    #[test]
    fn repository_count_is_never_understated() {
        let listed: Vec<KnownRepository> = vec![KnownRepository::default(); 2];
        let shown = |is_all, registered| extent(&listed, is_all, registered).into_string();
        assert_eq!(shown(true, 2), "<p>0 files in 2 repositories</p>");
        assert_eq!(shown(false, 500), "<p>500 repositories</p>");
        assert_eq!(shown(false, 0), "<p>more than 2 repositories</p>");
    }

    /// Regression test: a partial clone was shown as indexed, although most files were missing.
    #[test]
    fn an_import_that_lacks_files_has_failed() {
        let shown = |failure: &str| {
            let progress = ProgressBody {
                phase: "done".to_owned(),
                failure: failure.to_owned(),
                ..ProgressBody::default()
            };
            let repo = KnownRepository {
                state: "indexed".to_owned(),
                progress: Some(progress),
                ..KnownRepository::default()
            };
            render_state(&repo).into_string()
        };
        assert_eq!(shown(""), "indexed");
        let partial = shown("144 files cannot be read");
        assert!(partial.ends_with("<b>failed</b> 144 files cannot be read</span>"), "{partial}");
    }

    #[test]
    fn long_error_is_truncated_with_full_text_in_tooltip() {
        let reason = format!("AX-R003: {} é", "x".repeat(500));
        let html = failed(&reason).into_string();
        let (title, shown) = html.split_once("\"><b>").unwrap();
        assert!(title.ends_with(&reason), "{html}");
        assert!(shown.chars().count() < 100 && shown.contains("x…"), "{html}");
        assert!(failed("AX-R001").into_string().ends_with("</b> AX-R001</span>"));
    }
}
