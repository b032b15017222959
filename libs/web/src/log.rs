//! The history page, which lists the commits that changed a file.

use crate::{
    Visit,
    html::{Name, file_address},
    tree,
    version::{Version, history},
};
use ax_model::CodedError;
use ax_proto::search::{Commit, HistoryPart};
use axum::response::Response;
use maud::{Markup, html};

/// Lists the commits, starting at `commit` or at the head of `branch`.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let version = Version::of(&visit).await?;
    let from =
        Some(visit.params.text("commit")).filter(|it| !it.is_empty()).unwrap_or(&version.commit);
    let log = history(&visit, HistoryPart::Log, from, "").await?;
    let body = html! {
        (tree::crumbs(&version.repo, &version.branch, &version.path, "/log"))
        section class="box" {
            h2 { "History" }
            ul class="lines" {
                @for entry in &log.commits { li class="commit" { (commit(&version, entry)) } }
            }
        }
        @if !log.next.is_empty() {
            @let link = version.address("/log", &[("commit", &log.next)]);
            p class="more" { a href=(link) { "Show older commits" } }
        }
    };
    Ok(visit.page(&format!("History of {}", version.path), "", &body))
}

/// Renders a commit, with a link to the file as of that commit.
pub(super) fn commit(version: &Version, commit: &Commit) -> Markup {
    let Commit { id, author, date, subject, path, .. } = commit;
    let file = [version.repo.name.as_str(), path, &version.branch];
    let link = file_address("/file", file, &[("commit", id)]);
    html! {
        a data-result href=(link) { (Name(format!("{id:.8}"))) " " (Name(subject)) } " "
        span { (Name(author)) ", " (Name(date)) }
    }
}
