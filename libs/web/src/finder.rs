//! The file finder, which fuzzy-matches file paths.

use crate::{
    Visit, facets,
    html::{Name, address, file_address, marked_name, plural},
    layout::{self, Head, Tab},
    suggestions,
};
use ax_api::params::parse_repo_name;
use ax_engine::Letters;
use ax_model::CodedError;
use ax_proto::search::{FoundPath, PathQuestion};
use ax_search::lookups::Lookups;
use axum::response::Response;
use maud::{Markup, html};

/// Maximum number of files shown.
const SHOWN: u32 = 50;

/// Shows the best paths for `q`, in `repo` on `branch` or on all default branches.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let (query, repo, branch) =
        (visit.query(), visit.params.text("repo"), visit.params.text("branch"));
    // A query from another tab may contain filters, and a pasted location may have a line number.
    let (filters, words): (Vec<&str>, Vec<&str>) =
        query.split_whitespace().partition(|word| is_filter(word));
    let letters =
        words.iter().filter_map(|word| word.split(':').next()).collect::<Vec<_>>().join(" ");
    let found = if letters.trim().is_empty() {
        html! {
            p class="sum" {
                "Type a few letters of a path, in order. For example, "
                code { "srmn" } " finds " code { "src/main.rs" } "."
            }
        }
    } else {
        let (repo, branch) = (repo.into(), branch.into());
        list(&visit, PathQuestion { repo, branch, letters, limit: SHOWN, ..Default::default() })
            .await?
    };
    let body = html! {
        (layout::tabs(query, Tab::Files, visit.can_ask()))
        @if !repo.is_empty() {
            @let link = address("/files", &[("q", query)]);
            p class="chips" { (facets::chip(&link, &format!("repo:{repo}"))) }
        }
        @if !filters.is_empty() {
            p class="sum" { "The file finder ignores filters: " code { (Name(filters.join(" "))) } }
        }
        (found)
    };
    let (kept, focus) = (&[("repo", repo), ("branch", branch)], query.is_empty());
    let head = Head::of(&visit.state);
    let head = Head { title: "Find a file", query, focus, tab: Tab::Files, kept, ..head };
    Ok(layout::page(head, &body))
}

async fn list(visit: &Visit, question: PathQuestion) -> Result<Markup, CodedError> {
    let answer = Lookups::new(&visit.state.root).paths(question.clone()).await?;
    if answer.found.is_empty() && !question.repo.is_empty() {
        let name = parse_repo_name(&question.repo)?;
        visit.state.root.require_repository(&name).await?;
    }
    let (count, mut letters) = (answer.found.len() as u64, Letters::new(&question.letters));
    Ok(html! {
        (suggestions::partial(&answer.summary))
        p class="sum" id="summary" {
            @if answer.summary.more {
                "Showing the best " b { (count) } (plural(count, " match", " matches"))
                ". Type more letters to find other files."
            } @else {
                b { (count) } (plural(count, " path contains", " paths contain"))
                " these letters in this order"
            }
        }
        ul class="groups paths" {
            @for FoundPath { repo, path, .. } in &answer.found {
                @let link = file_address("/file", [repo, path, &question.branch], &[]);
                li {
                    a data-result href=(link) { (marked_name(path, &letters.ranges(path))) }
                    span { (Name(repo)) }
                }
            }
        }
    })
}

fn is_filter(word: &str) -> bool {
    let is_name = |name: &str| name.trim_start_matches('-').bytes().all(|c| c.is_ascii_lowercase());
    word.split_once(':').is_some_and(|(name, _)| is_name(name))
}
