//! The `blame_file` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted},
    list_commits::describe,
    scope::{Scope, from_root},
};
use ax_api::history::BlameRangeBody;
use ax_http_api::HttpState;
use ax_model::CodedError;
use ax_revisions::RepoHistory;
use schemars::JsonSchema;
use serde::Deserialize;

/// Lists the commit that last changed each range of lines in a file.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Repository name.
    repo: String,
    /// Branch or commit ID, optionally with ~N. Default: the default branch.
    #[serde(default)]
    rev: String,
    /// File path, relative to the repository root.
    path: String,
    /// First line, starting at 1.
    #[serde(default)]
    start_line: u64,
    /// Last line, inclusive.
    #[serde(default)]
    end_line: u64,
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
    let blame = history.blame(&args.rev, &path).await?;
    let end_line = if args.end_line == 0 { u64::MAX } else { args.end_line };
    let entry = |range: &BlameRangeBody| {
        let first = range.line.max(args.start_line);
        let last = (range.line + range.num_lines.saturating_sub(1)).min(end_line);
        (first <= last).then(|| Entry::plain(format!("{first}-{last} {}", describe(&range.commit))))
    };
    let entries: Vec<_> = blame.ranges.iter().filter_map(entry).collect();
    let totals = format!("{} at {:.12}", counted(entries.len() as u64, "range", true), blame.rev);
    let answer = Answer { totals, unit: "ranges", entries, ..Answer::default() };
    Ok(answer.ranked(&state.root, &cursor, usize::MAX, args.max_tokens))
}
