//! The page that compares two revisions.

use super::{commit_list, diff, heading};
use crate::{
    Visit,
    html::{Name, Text, quantity},
};
use ax_api::history::DiffBody;
use ax_model::CodedError;
use ax_proto::search::Repository;
use ax_revisions::{DiffQuery, RepoHistory};
use ax_telemetry::blocking;
use axum::response::Response;
use maud::{Markup, html};

/// Shows the changes in `rev` since it diverged from `base`, or with `direct`, all differences.
pub(crate) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let params = &visit.params;
    let history = RepoHistory::open(&visit.state.root, params.required("repo")?).await?;
    let [base, rev, path, cursor] = ["base", "rev", "path", "cursor"].map(|name| params.text(name));
    let query = DiffQuery { base, rev, path, cursor, merge_base: !params.switch("direct")? };
    let found = if base.is_empty() { None } else { Some(history.diff(query).await) };
    let form = form(&history.repo, query);
    let write = move || {
        let body = html! {
            (heading(visit.params.text("repo"), "Compare"))
            (form)
            @match &found {
                Some(Ok(found)) => (comparison(&visit, found)),
                Some(Err(error)) => div class="box bad" role="alert" {
                    p { b { "Cannot compare: " } (Name(&error.message)) "." }
                    @if !error.hint.is_empty() { p { "Hint: " (Name(&error.hint)) "." } }
                },
                None => p class="dim" { "Enter branches, tags, commit IDs or dates. Add ~3 to go back three commits." },
            }
        };
        visit.page("Compare revisions", "", &visit.with_gaps(&body))
    };
    Ok(blocking(write).await?)
}

fn form(repo: &Repository, query: DiffQuery<'_>) -> Markup {
    html! {
        form class="box" id="compare" action="/compare" {
            input type="hidden" name="repo" value=(Text(&repo.name));
            @for (label, name, value) in [("Base", "base", query.base), ("Revision", "rev", query.rev)] {
                @let value = if value.is_empty() { &repo.default_branch } else { value };
                label { (label) " " input name=(name) value=(Text(value)) list="branches" required; }
            }
            datalist id="branches" {
                @for branch in &repo.branches { option value=(Text(&branch.name)) {} }
            }
            label {
                input type="checkbox" name="direct" value="true" checked[!query.merge_base];
                " Compare directly, not from the common ancestor"
            }
            button { "Compare" }
        }
    }
}

fn comparison(visit: &Visit, found: &DiffBody) -> Markup {
    let params = &visit.params;
    let direct = if params.switch("direct") == Ok(true) { "true" } else { "" };
    let revisions =
        [("base", params.text("base")), ("rev", params.text("rev")), ("direct", direct)];
    html! {
        @if !found.commits.is_empty() && params.text("cursor").is_empty() {
            details class="box" open[found.commits.len() <= 10] {
                summary {
                    @if found.more_commits { "The newest " }
                    (quantity(found.commits.len() as u64, "commit", "commits"))
                }
                (commit_list(params.text("repo"), &found.commits))
            }
        }
        (diff::render(visit, "/compare", &revisions, found))
    }
}
