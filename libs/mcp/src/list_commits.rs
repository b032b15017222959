//! The `list_commits` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted},
    scope::{Scope, from_root},
};
use ax_api::history::CommitBody;
use ax_http_api::HttpState;
use ax_model::CodedError;
use ax_revisions::RepoHistory;
use schemars::JsonSchema;
use serde::Deserialize;

/// Lists the commits of a repository, a directory or a file, newest first. Follows renames.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Repository name.
    repo: String,
    /// Branch or commit ID, optionally with ~N. Default: the default branch.
    #[serde(default)]
    rev: String,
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
    // A commit ID is also a cursor, which a push cannot change.
    let page = if page.is_empty() { &history.resolve(&args.rev).await? } else { page };
    let log = history.log("", &path, page, 0).await?;
    let entry = |commit: &CommitBody| {
        let is_renamed = commit.path != path.trim_matches('/');
        let note = if is_renamed { format!(" (as {})", commit.path) } else { String::new() };
        Entry::plain(format!("{}{note}", describe(commit)))
    };
    let entries: Vec<_> = log.commits.iter().skip(skipped).map(entry).collect();
    let totals = counted((cursor.before + entries.len()) as u64, "commit", log.next.is_none());
    let answer = Answer { totals, unit: "commits", entries, ..Answer::default() };
    Ok(answer.within_page(&state.root, &cursor, (page, log.next.as_deref()), args.max_tokens))
}

pub(super) fn describe(CommitBody { id, date, author, subject, .. }: &CommitBody) -> String {
    format!("{id:.12} {date} {author}: {subject}")
}
