//! The `list_repos` tool.

use crate::answer::{Answer, Cursor, Entry, counted, limit_or};
use ax_http_api::HttpState;
use ax_model::CodedError;
use ax_proto::search::Repository;
use ax_search::root::RepositoryPage;
use schemars::JsonSchema;
use serde::Deserialize;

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
    let cursor = Cursor::read(&args.cursor, &state.root)?;
    let (mut all, _) = state.root.repository_names().await?;
    let (num_all, part) = (all.len(), args.query.trim().to_lowercase());
    all.retain(|name| part.is_empty() || name.to_lowercase().contains(&part));
    let rest = &all[all.partition_point(|name| *name <= cursor.mark)..];
    let names = &rest[..rest.len().min(limit_or(args.limit, 100))];
    let page = state.root.repositories_named(names).await?;
    let mut answer = Answer {
        totals: format!("{} of {num_all} repositories", all.len()),
        unit: "repositories",
        before: cursor.before,
        entries: names.iter().map(|name| find_entry(&page, name)).collect(),
        more: names.len() < rest.len(),
        ..Answer::default()
    };
    if all.is_empty() && num_all > 0 {
        answer.notes.push(
            "No repository name contains `query`, which is matched as plain text, not as a \
             pattern."
                .to_owned(),
        );
    }
    Ok(answer
        .text(&state.root, &cursor, names.len(), args.max_tokens, |shown| names[shown - 1].clone()))
}

fn find_entry(page: &RepositoryPage, name: &str) -> Entry {
    match page.repositories.binary_search_by(|repo| repo.name.as_str().cmp(name)) {
        Ok(at) => entry(&page.repositories[at]),
        Err(_) if page.missing.is_empty() => Entry::plain(format!("{name}: not indexed yet")),
        Err(_) => Entry::plain(name.to_owned()),
    }
}

/// Renders a repository in three forms: with all branches, with the default branch, and name only.
fn entry(repo: &Repository) -> Entry {
    let (default, others): (Vec<_>, Vec<_>) =
        repo.branches.iter().partition(|branch| branch.name == repo.default_branch);
    let default: String =
        default.iter().map(|branch| format!("; {}@{:.10}", branch.name, branch.commit)).collect();
    let others: String = others.iter().map(|branch| format!(", {}", branch.name)).collect();
    let short = format!("{}: {}{default}", repo.name, counted(repo.num_files, "file", true));
    Entry {
        heading: String::new(),
        forms: vec![format!("{short}{others}"), short, repo.name.clone()],
    }
}
