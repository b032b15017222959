//! The blame gutter of the file page.

use super::{commit_address, subject};
use crate::{
    Visit,
    html::{Name, file_address},
    version::{Age, Version},
};
use ax_api::history::BlameRangeBody;
use ax_model::{Code, CodedError};
use ax_revisions::RepoHistory;
use maud::{Markup, html};

/// Fetches the blame, if the request has `blame`.
pub(crate) async fn fetch(
    visit: &Visit,
    version: &Version,
) -> Result<Vec<BlameRangeBody>, CodedError> {
    if !visit.params.switch("blame")? {
        return Ok(Vec::new());
    }
    // After a revert, an old commit has the same text as the branch, but a different blame.
    let (linked, blob) = (visit.params.text("commit"), visit.params.text("blob"));
    let is_linked = version.age == Age::Present && !linked.is_empty() && blob.is_empty();
    let commit = if is_linked { linked } else { &version.commit };
    let history = RepoHistory::open(&visit.state.root, &version.repo.name).await?;
    let found = history.blame(commit, &version.path).await?;
    if found.blob == version.file.blob {
        return Ok(found.ranges);
    }
    let reason = if version.is_indexed() {
        "the file is being indexed; try again"
    } else {
        "the link does not name this version's commit"
    };
    Err(CodedError::new(Code::NoHistory, reason))
}

/// Renders the gutter entry for the first line of a range.
pub(crate) fn entry(version: &Version, range: &BlameRangeBody) -> Markup {
    let (repo, commit) = (version.repo.name.as_str(), &range.commit);
    let title = format!("{:.8} {} ({}, {})", commit.id, commit.subject, commit.author, commit.date);
    let file = [repo, &range.previous_path, &version.branch];
    let before = file_address("/file", file, &[("commit", &range.previous), ("blame", "true")]);
    let label = "Blame before this change";
    html! {
        p class="origin" {
            time { (Name(&commit.date)) }
            span { (Name(&commit.author)) }
            a href=(commit_address(repo, &commit.id, &commit.path)) title=(Name(title)) { (subject(commit)) }
            @if !range.previous.is_empty() {
                a class="before" href={ (before) "#L" (range.source_line) } title=(label) aria-label=(label) { "↶" }
            }
        }
    }
}
