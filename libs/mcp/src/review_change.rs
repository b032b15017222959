//! The `review_change` tool.

use crate::answer::{Answer, Cursor, Entry, counted};
use ax_http_api::{CallerContext, review::review};
use ax_model::CodedError;
use schemars::JsonSchema;
use serde::Deserialize;

/// Report what a pushed change affects: callers in other repositories, tests, secrets, monitors
/// and reviewers.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Repository name.
    repo: String,
    /// The change's branch, tag or commit.
    rev: String,
    /// Revision that it will be merged into. Default: the parent of `rev`.
    #[serde(default)]
    base: String,
    /// Maximum response size in tokens. Default: 4000.
    #[serde(default)]
    max_tokens: usize,
    /// Cursor from the previous response, to get the next page.
    #[serde(default)]
    cursor: String,
}

pub(super) async fn run(call: &CallerContext, args: Arguments) -> Result<String, CodedError> {
    let cursor = Cursor::read(&args.cursor, &call.root)?;
    let time = std::time::Duration::from_secs(30).min(call.root.limits().max_timeout);
    let report = review(call, [&args.repo, &args.base, &args.rev], time).await?.body;
    let text = report.to_text();
    let answer = Answer {
        totals: counted(report.num_files, "changed file", true),
        unit: "rows",
        entries: text
            .lines()
            .filter(|line| !line.is_empty())
            .map(|line| Entry::plain(line.to_owned()))
            .collect(),
        is_excerpt: text.contains("which the JSON format lists"),
        ..Answer::default()
    };
    Ok(answer.ranked(&call.root, &cursor, usize::MAX, args.max_tokens))
}
