//! The repository table that `ax repos` prints.

use ax_api::{
    endpoints::{GET_CALLER, LIST_REPOSITORIES},
    repos::{KnownRepository, ProgressBody},
};
use ax_client::{ApiError, Client, Reply};
use ax_common::{format_age, format_bytes, plural};
use ax_model::now_ms;
use ax_terminal::{
    import_progress::describe_files,
    out::{line, visible},
    table::{Align, lines},
};

/// Maximum number of warnings to print below the table.
const MAX_WARNINGS: usize = 10;

/// Fetches all repositories, page by page. Reports missing shards on standard error.
pub async fn all(api: &Client) -> Result<Vec<Reply<KnownRepository>>, ApiError> {
    let mut repositories: Vec<Reply<KnownRepository>> = Vec::new();
    loop {
        let after = repositories.last().map_or("", |last| &last.name);
        let page = api.call(LIST_REPOSITORIES, []).query("after", after).send().await?;
        for repository in page.json_items("repositories") {
            repositories.push(Reply::from_json(repository.clone())?);
        }
        crate::suggestions::print_gaps(&page.coverage, &page.missing);
        if !page.more {
            return Ok(repositories);
        }
    }
}

/// Prints all repositories.
pub async fn run(api: &Client, as_json: bool) -> Result<(), ApiError> {
    let repositories = all(api).await?;
    if as_json {
        repositories.iter().for_each(|repo| line(&repo.json));
        return Ok(());
    }
    if repositories.is_empty() {
        line(match api.call(GET_CALLER, []).send().await {
            Ok(me) if me.num_repositories == Some(0) => {
                "you do not have access to any repositories; run `ax whoami` to see your groups \
                 and grants"
            }
            _ => "no repositories yet; add one with `ax repos add PATH|URL`",
        });
        return Ok(());
    }
    print_table(&repositories);
    print_warnings(&repositories);
    Ok(())
}

/// Prints the repositories' warnings to standard error, so that scripts can still parse the output.
pub fn print_warnings(repositories: &[Reply<KnownRepository>]) {
    let mut warnings = repositories.iter().flat_map(|repo| {
        repo.warnings.iter().map(move |warning| format!("{}: {warning}", repo.name))
    });
    for warning in warnings.by_ref().take(MAX_WARNINGS) {
        eprintln!("ax: {}", visible(&warning));
    }
    if let num_more @ 1.. = warnings.count() {
        let more = plural(num_more, "more warning");
        eprintln!("ax: and {more}; run `ax repos --json` to list them");
    }
}

fn print_table(repositories: &[Reply<KnownRepository>]) {
    let header = [
        ("repository", Align::Left),
        ("state", Align::Prose),
        ("branches", Align::Right),
        ("files", Align::Right),
        ("text", Align::Right),
        ("skipped", Align::Right),
        ("newest commit", Align::Right),
        ("attributes", Align::Left),
    ];
    let row = |repo: &Reply<KnownRepository>| {
        let committed = repo.committed_at_ms;
        vec![
            repo.name.clone(),
            state(repo),
            repo.branches.len().to_string(),
            repo.num_files.to_string(),
            format_bytes(repo.num_bytes),
            repo.num_skipped.to_string(),
            if committed == 0 { "-".to_owned() } else { format_age(now_ms() - committed) },
            facts(repo),
        ]
    };
    let rows: Vec<_> = repositories.iter().map(row).collect();
    lines(&header, &rows).iter().for_each(line);
}

/// Formats a repository's state with any import progress. A removal takes precedence over an
/// import.
pub fn state(repo: &KnownRepository) -> String {
    let (progress, state) = (&repo.progress.clone().unwrap_or_default(), repo.state.clone());
    let failure = progress.failure.clone();
    let state = match progress.phase.as_str() {
        "done"
            if state != "removing"
                && let Some(pending) = repo.history.as_ref().and_then(|it| it.pending()) =>
        {
            format!("{state}, {pending}")
        }
        "" | "done" | "failed" => state,
        _ if state == "removing" => format!("{state} {}", share(progress)),
        phase => format!("{phase} {}", share(progress)),
    };
    match failure.as_str() {
        "" => state.trim_end().to_owned(),
        _ if state == "removing" => format!("{state}, failing: {failure}"),
        _ => format!("failing: {failure}"),
    }
}

/// Formats a repository's metadata, such as `archived, rank 3`.
pub fn facts(repo: &KnownRepository) -> String {
    let facts = repo.facts;
    let mut all: Vec<String> = facts.names().map(str::to_owned).collect();
    if facts.rank > 0 {
        all.push(format!("rank {}", facts.rank));
    }
    all.join(", ")
}

fn share(progress: &ProgressBody) -> String {
    let (done, total) = (progress.files_done, progress.files_total);
    if matches!(progress.phase.as_str(), "scanning" | "diffing") {
        return describe_files(&progress.phase, done, total);
    }
    let percent = (done * 100).checked_div(total).map(|percent| format!("{percent}%"));
    let left = Some(progress.remaining_ms).filter(|left| *left > 0);
    let left = left.map(|left| format!("about {} left", format_age(left)));
    percent.into_iter().chain(left).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn repo(state: &str, phase: &str, failure: &str) -> KnownRepository {
        serde_json::from_value(json!({"state": state, "progress":
            {"phase": phase, "failure": failure, "files_done": 1, "files_total": 4}}))
        .unwrap()
    }

    #[test]
    fn state_includes_progress_and_failure() {
        for (given, shown) in [
            (repo("registered", "", ""), "registered"),
            (repo("indexed", "done", ""), "indexed"),
            (repo("registered", "emitting", ""), "emitting 25%"),
            (repo("registered", "scanning", ""), "scanning 1 of 4 files"),
            (repo("registered", "failed", "AX-R001: x"), "failing: AX-R001: x"),
            (repo("removing", "emitting", ""), "removing 25%"),
            (repo("removing", "failed", "AX-C003: x"), "removing, failing: AX-C003: x"),
        ] {
            assert_eq!(state(&given), shown);
        }
    }
}
