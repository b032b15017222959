//! The `read_diff` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted},
    scope::{Scope, from_root},
};
use ax_api::patch;
use ax_http_api::HttpState;
use ax_model::CodedError;
use ax_revisions::{DiffQuery, RepoHistory};
use schemars::JsonSchema;
use serde::Deserialize;

/// Shows a commit's message and unified diff, or compares two revisions.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Repository name.
    repo: String,
    /// Branch or commit ID, optionally with ~N. Default: the default branch.
    #[serde(default)]
    rev: String,
    /// Show the changes since rev diverged from this revision. Default: the parent of rev.
    #[serde(default)]
    base: String,
    /// File or directory. Default: the whole repository.
    #[serde(default)]
    path: String,
    /// Maximum response size in tokens. Default: 4000.
    #[serde(default)]
    max_tokens: usize,
    /// Cursor from the previous response, to get the next page.
    #[serde(default)]
    cursor: String,
}

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, CodedError> {
    let (cursor, path) = (Cursor::read(&args.cursor, &state.root)?, from_root(&args.path));
    let history =
        RepoHistory::open(&state.root, &Scope::single(state, &args.repo, "").await?.repo).await?;
    let (skipped, page) = cursor.position_in_page();
    let (rev, base) = (&args.rev, &args.base);
    let page = if page.is_empty() { &history.first_diff_page(base, rev).await? } else { page };
    let diff =
        history.diff(DiffQuery { rev, base, merge_base: true, path: &path, cursor: page }).await?;
    let mut lines = if base.is_empty() && cursor.before == skipped {
        patch::commit_header(&diff)
    } else {
        Vec::new()
    };
    for file in diff.files {
        lines.extend(patch::file_header(&file));
        for hunk in file.hunks {
            lines.push(patch::hunk_header(&hunk));
            lines.extend(hunk.lines);
        }
    }
    let answer = Answer {
        totals: format!(
            "{} at {:.12}",
            counted(diff.num_files, "changed file", true),
            diff.commit.id
        ),
        unit: "lines",
        entries: lines.into_iter().skip(skipped).map(Entry::plain).collect(),
        ..Answer::default()
    };
    Ok(answer.within_page(&state.root, &cursor, (page, diff.next.as_deref()), args.max_tokens))
}
