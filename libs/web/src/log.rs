//! The page of the commits that changed a file.

use crate::{
    Visit,
    html::{Html, address},
    layout::{self, Head},
    tree,
    version::{Version, history},
};
use ax_model::Fault;
use ax_proto::search::{Commit, HistoryPart};
use axum::response::Response;

/// The commits from `commit` on, or from the head of `branch`.
pub(super) async fn show(visit: Visit) -> Result<Response, Fault> {
    let version = Version::of(&visit).await?;
    let from =
        Some(visit.params.text("commit")).filter(|it| !it.is_empty()).unwrap_or(&version.commit);
    let log = history(&visit, HistoryPart::Log, from, "").await?;
    let mut html = Html::default();
    tree::crumbs(&mut html, &version.repo, &version.branch, &version.path, "/log");
    html.raw("<section class=\"box\"><h2>History</h2><ul class=\"lines\">");
    for one in &log.commits {
        commit(html.raw("<li class=\"commit\">"), &version, one).raw("</li>");
    }
    html.raw("</ul></section>");
    if !log.next.is_empty() {
        html.fill(
            "<p class=\"more\"><a href=\"{}\">Look at older commits</a></p>",
            &[&version.address("/log", &[("commit", &log.next)])],
        );
    }
    Ok(layout::page(
        Head { title: &format!("History of {}", version.path), ..Head::of(&visit.state) },
        &html,
    ))
}

/// A commit, with a link to the file as it left it.
pub(super) fn commit<'a>(html: &'a mut Html, version: &Version, commit: &Commit) -> &'a mut Html {
    let Commit { id, author, date, subject, path, .. } = commit;
    let link = address(
        "/file",
        &[
            ("repo", &version.repo.name),
            ("path", path),
            ("branch", &version.branch),
            ("commit", id),
        ],
    );
    html.fill(
        "<a data-result href=\"{}\">{} {}</a> <span>{}, {}</span>",
        &[&link, &format!("{id:.8}"), subject, author, date],
    )
}
