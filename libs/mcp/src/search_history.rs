//! The `search_history` tool.

use crate::answer::{Answer, Cursor, Entry, counted, limit_or};
use ax_api::search::FileBody;
use ax_http_api::HttpState;
use ax_model::CodedError;
use ax_proto::search::{SearchOptions, SearchRequest};
use ax_revisions::MonitorQueries;
use ax_search::{json::file_body, search::Searcher};
use schemars::JsonSchema;
use serde::Deserialize;

const LINES_PER_COMMIT: u32 = 6;
const LINE_CHARS: usize = 160;

/// Finds the commits that added or removed text, newest first.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Words, "text" or /regex/, with repo: file: author: message: before: after: and
    /// select:commit.diff.added or .removed. type:commit searches messages instead.
    query: String,
    /// Maximum number of commits. Default: 20.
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
    let (cursor, limit) = (Cursor::read(&args.cursor, &state.root)?, limit_or(args.limit, 20));
    let (query, _) = MonitorQueries::new(&state.root).history_query(&args.query).await?;
    let options = SearchOptions { max_lines_per_file: LINES_PER_COMMIT, ..Default::default() };
    let request = SearchRequest { query, options: Some(options), ..Default::default() };
    let (commits, summary) =
        Searcher::new(&state.root).first_files(request, cursor.before + limit).await?;
    let groups = summary
        .groups
        .iter()
        .map(|group| format!("{} ({})", group.name, counted(group.num_files, "commit", true)));
    let answer = Answer {
        totals: counted(summary.num_files, "commit", !summary.more && !summary.partial),
        unit: "commits",
        entries: commits
            .into_iter()
            .map(file_body)
            .map(entry)
            .chain(groups.map(Entry::plain))
            .collect(),
        more: summary.more,
        notes: summary
            .advice
            .into_iter()
            .map(|advice| match advice.query.as_str() {
                "" => advice.text,
                query => format!("{} query={query}", advice.text),
            })
            .collect(),
        ..Answer::default()
    };
    Ok(answer.ranked(&state.root, &cursor, limit, args.max_tokens))
}

fn entry(result: FileBody) -> Entry {
    let omitted = result.omitted_changes().map(|more| format!("({more})"));
    let (found, date) =
        (result.history.unwrap_or_default(), ax_common::dates::format(result.committed_at_ms));
    let title =
        format!("{} {:.12} {date} {}: {}", result.repo, result.commit, found.author, found.subject);
    let lines = found.excerpt(LINE_CHARS).into_iter().chain(omitted);
    let full = lines.fold(title.clone(), |text, line| format!("{text}\n{line}"));
    Entry { heading: String::new(), forms: vec![full, title] }
}
