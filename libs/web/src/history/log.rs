//! The history page, which lists the commits of a file, a directory or a repository.

use super::commit_list;
use crate::{Visit, html::file_address, tree};
use ax_model::CodedError;
use ax_revisions::RepoHistory;
use axum::response::Response;
use maud::html;

/// Lists the commits, starting at the cursor in `commit` or at the head of `branch`.
pub(crate) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let repo = visit.params.required("repo")?;
    let [path, branch, cursor] = ["path", "branch", "commit"].map(|name| visit.params.text(name));
    let history = RepoHistory::open(&visit.state.root, repo).await?;
    let log = history.log(branch, path, cursor, 0).await?;
    let body = html! {
        (tree::crumbs(&history.repo, branch, path, "/log"))
        section class="box" {
            h2 { "History" }
            @if !log.commits.is_empty() {
                (commit_list(repo, &log.commits))
            } @else if log.next.is_some() {
                p { "None of the commits that were checked for this page changed this path." }
            } @else if cursor.is_empty() {
                p { "No commit on this branch changed this path." }
            } @else {
                p { "No earlier commit changed this path." }
            }
        }
        @if let Some(next) = &log.next {
            @let link = file_address("/log", [repo, path, branch], &[("commit", next)]);
            p class="more" { a href=(link) { "Show older commits" } }
        }
    };
    Ok(visit.page(
        &format!("History of {}", if path.is_empty() { repo } else { path }),
        "",
        &visit.with_gaps(&body),
    ))
}
