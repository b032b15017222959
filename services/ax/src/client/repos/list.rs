//! The table of `ax repos`, a row for each repository.

use crate::client::{
    http::{Api, ApiError},
    import_progress::describe_files,
    json::{number, text},
    out::{line, visible},
    table::{Align, age, lines, size},
};
use ax_model::{RepositoryFacts, now_ms};
use serde::Deserialize as _;
use serde_json::Value;

/// Asks for all repositories, a page at a time. Says on standard error what is missing.
pub async fn all(api: &Api) -> Result<Vec<Value>, ApiError> {
    let mut repositories = Vec::new();
    loop {
        let after = repositories.last().map(|last| text(last, "name")).unwrap_or_default();
        let page = api.get("/api/v1/repos", &[("after", after)]).await?;
        repositories.extend(page["repositories"].as_array().cloned().unwrap_or_default());
        for missing in page["missing"].as_array().into_iter().flatten() {
            let reason = text(missing, "reason");
            eprintln!("ax: not listed: shard {}: {}", missing["shard"], visible(&reason));
        }
        if !page["more"].as_bool().unwrap_or(false) {
            return Ok(repositories);
        }
    }
}

/// Prints all repositories.
pub async fn run(api: &Api, as_json: bool) -> Result<(), ApiError> {
    let repositories = all(api).await?;
    if as_json {
        repositories.iter().for_each(line);
        return Ok(());
    }
    if repositories.is_empty() {
        line(match api.get("/api/v1/me", &[]).await {
            Ok(me) if me["num_repositories"] == 0 => {
                "no repositories that you may read; `ax whoami` shows your groups and grants"
            }
            _ => "no repositories yet; add one with `ax repos add PATH|URL`",
        });
        return Ok(());
    }
    print_table(&repositories);
    Ok(())
}

fn print_table(repositories: &[Value]) {
    let header = [
        ("repository", Align::Left),
        ("state", Align::Left),
        ("branches", Align::Right),
        ("files", Align::Right),
        ("text", Align::Right),
        ("left out", Align::Right),
        ("newest commit", Align::Right),
        ("is", Align::Left),
    ];
    let row = |repo: &Value| {
        let committed = repo["committed_at_ms"].as_i64().unwrap_or(0);
        vec![
            text(repo, "name"),
            state(repo),
            count(repo, "branches"),
            number(repo, "num_files").to_string(),
            size(number(repo, "num_bytes")),
            number(repo, "num_skipped").to_string(),
            if committed == 0 { "-".to_owned() } else { age(now_ms() - committed) },
            facts(repo),
        ]
    };
    let rows: Vec<_> = repositories.iter().map(row).collect();
    lines(&header, &rows).iter().for_each(line);
}

/// The state, with the progress of an import under way. A repository that is being removed is no longer imported.
pub fn state(repo: &Value) -> String {
    let (progress, state) = (&repo["progress"], text(repo, "state"));
    let failure = text(progress, "failure");
    let state = match text(progress, "phase").as_str() {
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

/// The facts of a repository that hold, as in `archived, rank 3`.
pub fn facts(repo: &Value) -> String {
    let facts = RepositoryFacts::deserialize(repo).unwrap_or_default();
    let mut all: Vec<String> = facts.names().map(str::to_owned).collect();
    if facts.rank > 0 {
        all.push(format!("rank {}", facts.rank));
    }
    all.join(", ")
}

fn share(progress: &Value) -> String {
    let (done, total) = (number(progress, "files_done"), number(progress, "files_total"));
    if text(progress, "phase") == "scanning" {
        return describe_files("scanning", done, total);
    }
    let percent = (done * 100).checked_div(total).map(|percent| format!("{percent} %"));
    let left = progress["remaining_ms"].as_i64().filter(|left| *left > 0);
    let left = left.map(|left| format!("about {} left", age(left)));
    percent.into_iter().chain(left).collect::<Vec<_>>().join(", ")
}

fn count(value: &Value, name: &str) -> String {
    value[name].as_array().map_or(0, Vec::len).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn repo(state: &str, phase: &str, failure: &str) -> Value {
        json!({"state": state, "progress":
            {"phase": phase, "failure": failure, "files_done": 1, "files_total": 4}})
    }

    #[test]
    fn the_state_says_what_is_being_done() {
        for (given, shown) in [
            (repo("registered", "", ""), "registered"),
            (repo("indexed", "done", ""), "indexed"),
            (repo("registered", "emitting", ""), "emitting 25 %"),
            (repo("registered", "scanning", ""), "scanning 1 of 4 files"),
            (repo("registered", "failed", "AX-R001: x"), "failing: AX-R001: x"),
            (repo("removing", "emitting", ""), "removing 25 %"),
            (repo("removing", "failed", "AX-C003: x"), "removing, failing: AX-C003: x"),
        ] {
            assert_eq!(state(&given), shown);
        }
    }
}
