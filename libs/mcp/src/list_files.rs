//! The `list_files` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted, limit_or},
    scope::{Scope, from_root},
};
use ax_http_api::HttpState;
use ax_model::CodedError;
use ax_proto::search::PathQuestion;
use ax_search::{lookups::Lookups, root::index_state::describe_stale};
use schemars::JsonSchema;
use serde::Deserialize;

/// Lists the files and subdirectories of a directory. With `glob`, lists matching files at any
/// depth below it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Repository name.
    repo: String,
    /// Directory to list. Default: the repository root.
    #[serde(default)]
    path: String,
    /// Glob pattern, such as `*.rs` or `src/**/test_*`. Use `**` for all files.
    #[serde(default)]
    glob: String,
    /// Branch to list. Default: the default branch.
    #[serde(default)]
    branch: String,
    /// Maximum paths per page. Default: 200.
    #[serde(default)]
    limit: usize,
    /// Maximum response size in tokens. Default: 4000.
    #[serde(default)]
    max_tokens: usize,
    /// Cursor from the previous response, to get the next page.
    #[serde(default)]
    cursor: String,
}

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, CodedError> {
    let scope = Scope::single(state, &args.repo, &args.branch).await?;
    scope.filters(&args.glob, "")?; // rejects a glob that is too long
    let (Scope { repo, branch }, cursor) = (scope, Cursor::read(&args.cursor, &state.root)?);
    let (before, after) = (cursor.before, cursor.mark.clone());
    let folder = format!("{}/", from_root(&args.path)).trim_start_matches('/').to_owned();
    let glob = args.glob.trim().to_owned();
    let all = PathQuestion { repo, branch, folder, limit: u32::MAX, ..Default::default() };
    let listed =
        Lookups::new(&state.root).paths(PathQuestion { glob, after, ..all.clone() }).await?;
    let (paths, summary) = (listed.found, listed.summary);
    let mut answer = Answer {
        totals: counted((before + paths.len()) as u64, "path", !summary.more && !summary.partial),
        unit: "paths",
        before,
        entries: paths.iter().map(|file| Entry::plain(file.path.clone())).collect(),
        more: summary.more,
        notes: Vec::from_iter(describe_stale(&summary.stale)),
        ..Answer::default()
    };
    if paths.is_empty() && before == 0 && !summary.partial {
        answer.notes.push(match Lookups::new(&state.root).paths(all).await?.found.is_empty() {
            true => {
                "There is no such directory. Omit `path` to list the root, or use read_file to \
                 read a file."
                    .into()
            }
            false => "The directory exists, but no path matches `glob`. Use `**` to match across \
                      slashes; `*` does not."
                .into(),
        });
    }
    Ok(answer.text(&state.root, &cursor, limit_or(args.limit, 200), args.max_tokens, |shown| {
        paths[shown - 1].path.clone()
    }))
}
