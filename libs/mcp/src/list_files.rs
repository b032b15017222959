//! The tool `list_files`.

use crate::{
    answer::{Answer, Cursor, Entry, counted, limit_or},
    scope::{Scope, from_root},
};
use ax_model::Fault;
use ax_proto::search::PathQuestion;
use ax_query_node_http::HttpState;
use ax_query_node_search::root::describe_stale;
use schemars::JsonSchema;
use serde::Deserialize;

/// Lists the files and folders in a folder, or with `glob` the matching files at any depth below it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// The repository.
    repo: String,
    /// The folder; default: the root.
    #[serde(default)]
    path: String,
    /// As in `*.rs` or `src/**/test_*`; `**` for all.
    #[serde(default)]
    glob: String,
    /// Default: the default branch.
    #[serde(default)]
    branch: String,
    /// Paths of a page; default 200.
    #[serde(default)]
    limit: usize,
    /// Size of the answer; default 4000.
    #[serde(default)]
    max_tokens: usize,
    /// From the last answer, to go on.
    #[serde(default)]
    cursor: String,
}

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, Fault> {
    let scope = Scope::of_one(state, &args.repo, &args.branch).await?;
    scope.filters(&args.glob, "")?; // refuses one over the limits
    let (Scope { repo, branch }, cursor) = (scope, Cursor::read(&args.cursor, &state.root)?);
    let (before, after) = (cursor.before, cursor.mark.clone());
    let folder = format!("{}/", from_root(&args.path)).trim_start_matches('/').to_owned();
    let glob = args.glob.trim().to_owned();
    let all = PathQuestion { repo, branch, folder, limit: u32::MAX, ..Default::default() };
    let listed = state.root.paths(PathQuestion { glob, after, ..all.clone() }).await?;
    let (paths, summary) = (listed.found, listed.summary);
    let mut answer = Answer {
        totals: counted((before + paths.len()) as u64, "path", !summary.more && !summary.partial),
        unit: "paths",
        before,
        entries: paths.iter().map(|it| Entry::plain(it.path.clone())).collect(),
        more: summary.more,
        missing: summary.missing,
        notes: Vec::from_iter(describe_stale(&summary.stale)),
        ..Answer::default()
    };
    if paths.is_empty() && before == 0 && !summary.partial {
        answer.notes.push(match state.root.paths(all).await?.found.is_empty() {
            true => "There is no such folder. Leave `path` out for the root; read_file reads a file.".into(),
            false => "The folder is there, but no path matches `glob`. `*` stops at slashes, `**` does not.".into(),
        });
    }
    Ok(answer.text(&cursor, limit_or(args.limit, 200), args.max_tokens, |shown| {
        paths[shown - 1].path.clone()
    }))
}
