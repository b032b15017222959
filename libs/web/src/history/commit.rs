//! The commit page: message, author, parents and diff.

use super::{commit_address, diff, heading, short_id};
use crate::{
    Visit,
    html::{Name, Text, plural},
};
use ax_api::history::DiffBody;
use ax_model::CodedError;
use ax_revisions::{DiffQuery, RepoHistory};
use ax_telemetry::blocking;
use axum::response::Response;
use maud::{Markup, html};

/// Shows the commit `rev` of `repo`.
pub(crate) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let history = RepoHistory::open(&visit.state.root, visit.params.required("repo")?).await?;
    let [rev, path, cursor] = ["rev", "path", "cursor"].map(|name| visit.params.text(name));
    let found = history.diff(DiffQuery { rev, path, cursor, ..Default::default() }).await?;
    let write = move || {
        let (repo, title) = (visit.params.text("repo"), format!("Commit {:.8}", found.commit.id));
        let body = html! {
            (heading(repo, &title))
            (summary(repo, &found))
            (diff::render(&visit, "/commit", &[("rev", &found.commit.id)], &found))
        };
        visit.page(&title, "", &visit.with_gaps(&body))
    };
    Ok(blocking(write).await?)
}

fn summary(repo: &str, DiffBody { commit, message, .. }: &DiffBody) -> Markup {
    let (title, body) = message.split_once('\n').unwrap_or((message, ""));
    html! {
        section class="box" id="message" {
            h2 { (Name(if title.is_empty() { "(no message)" } else { title })) }
            @if !body.is_empty() { pre { (Text(body.trim_start_matches('\n'))) } }
            p {
                b { (Name(&commit.author)) } " "
                span class="dim" { "<" (Name(&commit.email)) ">, " (Name(&commit.date)) }
            }
            p class="dim" {
                "Commit " code { (Name(&commit.id)) }
                @if !commit.parents.is_empty() {
                    " · " (plural(commit.parents.len() as u64, "Parent", "Parents"))
                }
                @for parent in &commit.parents {
                    " " a href=(commit_address(repo, parent, "")) { (short_id(parent)) }
                }
                @if commit.parents.len() > 1 { " · The diff is against the first parent." }
            }
        }
    }
}
