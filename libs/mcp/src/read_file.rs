//! The `read_file` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted, max_bytes},
    scope::{Scope, from_root},
};
use ax_api::params::parse_repo_name;
use ax_http_api::HttpState;
use ax_model::{Code, CodedError};
use ax_proto::search::PathQuestion;
use ax_revisions::RepoHistory;
use ax_search::{
    lookups::Lookups,
    root::{Root, index_state::IndexState},
};
use schemars::JsonSchema;
use serde::Deserialize;

/// Reads a file or a range of its lines, with line numbers.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Repository name.
    repo: String,
    /// File path, relative to the repository root.
    path: String,
    /// Branch to read from. Default: the default branch.
    #[serde(default)]
    branch: String,
    /// Earlier revision to read instead: a commit ID, or a branch with ~N.
    #[serde(default)]
    rev: String,
    /// First line to read, starting at 1.
    #[serde(default)]
    start_line: usize,
    /// Last line to read, inclusive.
    #[serde(default)]
    end_line: usize,
    /// Maximum response size in tokens. Default: 4000.
    #[serde(default)]
    max_tokens: usize,
    /// Cursor from the previous response, to get the next page.
    #[serde(default)]
    cursor: String,
}

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, CodedError> {
    let (scope, cursor) = (
        Scope::single(state, &args.repo, &args.branch).await?,
        Cursor::read(&args.cursor, &state.root)?,
    );
    let path = from_root(&args.path);
    let file = if args.rev.is_empty() {
        state.root.file(&parse_repo_name(&scope.repo)?, &path, &scope.branch, "").await
    } else {
        RepoHistory::open(&state.root, &scope.repo).await?.file(&args.rev, &path).await
    };
    let file = match file {
        Err(fault) if fault.code == Code::UnknownFile => {
            return Err(fault.hint(near(&state.root, scope, &path).await));
        }
        file => file?,
    };
    if !file.skipped.is_empty() {
        let message = format!(
            "the contents of this file ({} bytes) are not indexed: {}",
            file.num_bytes, file.skipped
        );
        return Err(CodedError::new(Code::UnknownFile, message));
    }
    let (text, mark) =
        (String::from_utf8_lossy(&file.text), file.blob.get(..6).unwrap_or_default());
    let (total, before) =
        (text.lines().count(), cursor.before.max(args.start_line.saturating_sub(1)));
    let end = if args.end_line == 0 { total } else { args.end_line.min(total) };
    let most = max_bytes(args.max_tokens); // each line takes at least one byte
    let lines = (1..).zip(text.lines()).take(end).skip(before).take(most);
    let entries: Vec<_> =
        lines.map(|(number, line)| Entry::plain(format!("{number}: {line}"))).collect();
    let notes = [
        (entries.is_empty() && total > 0, "There are no lines between start_line and end_line."),
        (
            !cursor.mark.is_empty() && cursor.mark != mark,
            "The file has changed since the last page.",
        ),
    ];
    let branch = if scope.branch.is_empty() { file.branches.first() } else { Some(&scope.branch) };
    let on = match args.rev.as_str() {
        "" => branch.map(|branch| format!(" on {branch}")).unwrap_or_default(),
        rev => format!(" at {rev:.80}"),
    };
    let asked = if end < total { format!(", requested up to line {end}") } else { String::new() };
    let stale = ax_search::root::index_state::describe_stale(
        &IndexState::new(&state.root).repo_stale_sources(&scope.repo),
    );
    let answer = Answer {
        totals: format!("{}{on}{asked}", counted(total as u64, "line", true)),
        unit: "lines",
        before,
        entries,
        notes: notes
            .iter()
            .filter(|note| note.0)
            .map(|note| note.1.to_owned())
            .chain(stale)
            .collect(),
        ..Answer::default()
    };
    Ok(answer.text(&state.root, &cursor, usize::MAX, args.max_tokens, |_| mark.to_owned()))
}

/// Returns a hint that suggests files with a similar name.
async fn near(root: &Root, Scope { repo, branch }: Scope, path: &str) -> String {
    let letters = path.rsplit('/').next().unwrap_or_default().to_owned();
    let found = Lookups::new(root)
        .paths(PathQuestion { repo, branch, letters, limit: 3, ..Default::default() })
        .await;
    let near: String = found
        .iter()
        .flat_map(|response| &response.found)
        .map(|file| format!("{}? ", file.path))
        .collect();
    format!("{near}use list_files to see the contents of a directory")
}
