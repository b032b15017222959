//! `ax search --export`, which writes all results as CSV or JSON Lines.

use super::{Outcome, SearchArgs};
use crate::suggestions;
use ax_api::{
    endpoints::SEARCH_STREAM,
    export::{Format, Row, rows},
    search::{FileBody, SummaryBody},
};
use ax_client::{
    ApiError, Client,
    sse::{SseEvent, SseParser},
};
use ax_query::{Count, Limits};
use ax_terminal::out::visible;
use clap::ValueEnum;
use futures::StreamExt;
use serde::de::DeserializeOwned;
use std::io::{self, IsTerminal, Write};

/// The server's maximum number of lines for one file (docs/reference/api-routes.md).
const MAX_LINES_PER_FILE: u32 = 100_000;

/// The values of `--export`.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum ExportFormat {
    /// CSV, with text escaped for spreadsheets.
    Csv,
    /// JSON Lines, with the exact text.
    Jsonl,
}

/// Writes the results of `query` to standard output. Unlike a plain search, fails if results are
/// missing that the arguments do not exclude.
pub(super) async fn run(
    args: &SearchArgs,
    query: &str,
    format: ExportFormat,
) -> Result<Outcome, ApiError> {
    let api = Client::new(&args.server.server)?;
    let request = api
        .call(SEARCH_STREAM, [])
        .query("q", query)
        .query_opt("limit", args.limit)
        .query_opt("all", args.limit.is_none().then_some(true))
        .query("lines", args.lines.unwrap_or(MAX_LINES_PER_FILE))
        .query_opt("max_lines", args.max_lines)
        .query_opt("wait_for", args.wait_for.as_ref())
        .query_opt("timeout", args.timeout.as_ref())
        .query_opt("cache", args.no_cache.then_some(false));
    let mut bytes = request.stream().await?.bytes_stream();
    let (mut parser, mut export) = (SseParser::default(), Export::new(format));
    while let Some(piece) = bytes.next().await {
        let piece = piece.map_err(|error| api.connection_error(&error))?;
        let events = parser.push(&piece);
        let text: Result<String, ApiError> =
            events.iter().map(|event| export.encode(event)).collect();
        match write_out(&text?) {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {
                return Ok(Outcome { num_files: 1, partial: false });
            }
            Err(error) => {
                return Err(ApiError::Aborted(format!("cannot write to standard output: {error}")));
            }
        }
    }
    let limits_files = args.limit.is_some() || has_count_limit(query);
    export.finish(limits_files || args.max_lines.is_some(), args.lines.or(args.max_lines).is_some())
}

/// Checks whether the query limits its results with `count:` and a number.
fn has_count_limit(query: &str) -> bool {
    let Ok(read) = ax_query::interpret(query, &Limits::default()) else { return false };
    read.query.shape.count.is_some_and(|count| count.value != Count::All)
}

/// The state of an export, which receives the events of a search stream.
struct Export {
    format: Format,
    has_header: bool,
    has_more_lines: bool,
    summary: Option<SummaryBody>,
}

impl Export {
    fn new(format: ExportFormat) -> Self {
        let format = match format {
            ExportFormat::Csv => Format::Csv,
            ExportFormat::Jsonl => Format::JsonLines,
        };
        Self { format, has_header: false, has_more_lines: false, summary: None }
    }

    /// Returns the text to write for an event.
    fn encode(&mut self, event: &SseEvent) -> Result<String, ApiError> {
        match event.name.as_str() {
            "file" => {
                let file: FileBody = parse(&event.data)?;
                self.has_more_lines |= file.has_more_lines();
                Ok(self.encode_rows(&rows(&file)))
            }
            "summary" => {
                let summary: SummaryBody = parse(&event.data)?;
                let groups: Vec<Row<'_>> = summary.groups.iter().map(Row::Group).collect();
                let text = self.encode_rows(&groups);
                self.summary = Some(summary);
                Ok(text)
            }
            "error" => Err(ApiError::Refused(Box::new(parse(&event.data)?))),
            _ => Ok(String::new()), // ignore events added by newer servers
        }
    }

    /// Encodes rows, after the header if they are the first.
    fn encode_rows(&mut self, found: &[Row<'_>]) -> String {
        let has_groups = matches!(found.first(), Some(Row::Group(_)));
        let mut text = if self.has_header {
            String::new()
        } else {
            self.format.header(has_groups, matches!(found.first(), Some(Row::Change(_))))
        };
        self.has_header = true;
        text.extend(found.iter().map(|row| self.format.encode(row)));
        text
    }

    /// Checks that the export is complete, apart from the files and lines that the user limited.
    fn finish(self, limits_files: bool, limits_lines: bool) -> Result<Outcome, ApiError> {
        let Some(summary) = self.summary else {
            return Err(ApiError::Unreadable("the stream ended unexpectedly".to_owned()));
        };
        suggestions::print_gaps(&summary.coverage, &summary.missing);
        suggestions::print_suggestions(&summary.advice);
        if let Some(source) = summary.stale.iter().find(|source| !source.repo.is_empty()) {
            return Err(ApiError::Aborted(format!(
                "the export may be incomplete: {} is out of date; run `ax repos` for details",
                visible(&source.repo)
            )));
        }
        let cause = if summary.partial {
            "some code was not searched"
        } else if (summary.more && !limits_files) || (self.has_more_lines && !limits_lines) {
            "the results exceed the server's size limit; narrow the query"
        } else {
            return Ok(Outcome { num_files: summary.num_files, partial: false });
        };
        Err(ApiError::Aborted(format!("the export is incomplete: {cause}")))
    }
}

fn parse<T: DeserializeOwned>(data: &str) -> Result<T, ApiError> {
    serde_json::from_str(data).map_err(|error| ApiError::Unreadable(error.to_string()))
}

/// Writes to standard output. Escapes control characters only for a terminal.
fn write_out(text: &str) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if out.is_terminal() {
        text.lines().try_for_each(|line| writeln!(out, "{}", visible(line)))
    } else {
        out.write_all(text.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str =
        r#"{"repo":"r","path":"a","num_matched_lines":2,"lines":[{"number":1,"ranges":[[0,0]]}]}"#;

    fn exported(events: &[(&str, &str)]) -> (Export, String) {
        let (mut export, mut text) = (Export::new(ExportFormat::Csv), String::new());
        for &(name, data) in events {
            let event = SseEvent { name: name.to_owned(), data: data.to_owned() };
            text.push_str(&export.encode(&event).unwrap());
        }
        (export, text)
    }

    #[test]
    fn header_is_written_once_even_without_results() {
        let header = Format::Csv.header(false, false);
        assert_eq!(exported(&[("summary", "{}")]).1, header);
        let text = exported(&[("file", FILE), ("file", FILE), ("summary", "{}")]).1;
        assert!(text.starts_with(&header) && text.lines().count() == 3, "{text}");
    }

    #[test]
    fn only_a_number_of_results_is_a_limit() {
        assert!(has_count_limit("retry count:5"));
        for query in ["retry", "retry count:all", "\"account:\"", "\"count:5\""] {
            assert!(!has_count_limit(query), "{query}");
        }
    }

    #[test]
    fn missing_results_are_an_error_unless_the_user_set_the_limit() {
        let is_ok =
            |events: &[(&str, &str)], files, lines| exported(events).0.finish(files, lines).is_ok();
        let (more, cut) = ([("summary", r#"{"more":true}"#)], [("file", FILE), ("summary", "{}")]);
        assert!(is_ok(&more, true, false) && !is_ok(&more, false, true));
        assert!(is_ok(&cut, false, true) && !is_ok(&cut, true, false));
        assert!(!is_ok(&[("summary", r#"{"partial":true}"#)], true, true));
        assert!(!is_ok(&[("file", FILE)], true, true), "the summary is missing");
    }
}
