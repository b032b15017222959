//! The `list_repos` tool.

use crate::answer::{Answer, Cursor, Entry, counted, limit_or};
use ax_model::CodedError;
use ax_proto::search::Repository;
use ax_query_node_http::HttpState;
use schemars::JsonSchema;
use serde::Deserialize;
use std::collections::BTreeMap;

/// Lists repositories, with their indexed branches and commits.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Only list repositories whose name contains this text.
    #[serde(default)]
    query: String,
    /// Maximum repositories per page. Default: 100.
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
    let (cursor, indexed) =
        (Cursor::read(&args.cursor, &state.root)?, state.root.all_repositories().await?);
    let mut all = BTreeMap::new();
    if let Some(cluster) = state.cluster.as_ref().filter(|_| indexed.missing.is_empty()) {
        let registered = cluster.registrations.rows();
        let names = registered
            .values()
            .filter(|it| !it.removed && state.root.may_read(&it.name))
            .map(|it| it.name.clone());
        all.extend(
            names.map(|name| (name.clone(), Entry::plain(format!("{name}: not indexed yet")))),
        );
    }
    all.extend(indexed.repositories.iter().map(|repo| (repo.name.clone(), entry(repo))));
    let (num_all, part) = (all.len(), args.query.trim().to_lowercase());
    all.retain(|name, _| name.to_lowercase().contains(&part));
    let mut answer = Answer {
        totals: format!("{} of {num_all} repositories", all.len()),
        unit: "repositories",
        before: cursor.before,
        missing: indexed.missing,
        ..Answer::default()
    };
    if all.is_empty() && num_all > 0 {
        answer.notes.push(
            "No repository name contains `query`, which is matched as plain text, not as a \
             pattern."
                .to_owned(),
        );
    }
    let (names, entries): (Vec<_>, Vec<_>) =
        all.into_iter().filter(|(name, _)| *name > cursor.mark).unzip();
    Ok(Answer { entries, ..answer }.text(
        &cursor,
        limit_or(args.limit, 100),
        args.max_tokens,
        |shown| names[shown - 1].clone(),
    ))
}

/// Renders a repository in three forms: with all branches, with the default branch, and name only.
fn entry(repo: &Repository) -> Entry {
    let (default, others): (Vec<_>, Vec<_>) =
        repo.branches.iter().partition(|it| it.name == repo.default_branch);
    let default: String =
        default.iter().map(|it| format!("; {}@{:.10}", it.name, it.commit)).collect();
    let others: String = others.iter().map(|it| format!(", {}", it.name)).collect();
    let short = format!("{}: {}{default}", repo.name, counted(repo.num_files, "file", true));
    Entry {
        heading: String::new(),
        forms: vec![format!("{short}{others}"), short, repo.name.clone()],
    }
}
