//! `/export`: downloads all results of a query as CSV or JSON Lines.
//!
//! The response is not streamed, because its file name has to say whether it is complete.

use crate::{Visit, html::address};
use ax_api::{
    export::{Format, Row, rows},
    search::GroupBody,
};
use ax_model::{Code, CodedError};
use ax_proto::search::{SearchOptions, SearchRequest, SearchResponse};
use ax_search::{json::file_body, search::Searcher};
use ax_telemetry::blocking;
use axum::response::{IntoResponse as _, Response};
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use maud::{Markup, html};

/// Maximum size of a download. Every row repeats its path, so an export can be much larger than
/// the search response.
const MAX_BYTES: usize = 64 << 20;
/// Maximum number of matching lines, which lets the search stop early.
const MAX_LINES: u32 = 500_000;

/// Renders the links that download the results of `query`, after the link to its `trend`.
pub(super) fn links(query: &str, trend: Option<&str>) -> Markup {
    let link = |format: &str| address("/export", &[("q", query), ("format", format)]);
    html! {
        p class="export" {
            @if let Some(trend) = trend { a href=(trend) { "Trend" } " · " }
            @if ax_query::Mode::split_off(query).is_none() {
                a href=(address("/monitors/preview", &[("q", query)])) { "Monitor" } " · "
            }
            "Export as " a href=(link("csv")) { "CSV" } " or " a href=(link("jsonl")) { "JSON Lines" }
        }
    }
}

pub(super) async fn download(visit: Visit) -> Result<Response, CodedError> {
    let (format, extension, media_type) = match visit.params.text("format") {
        "" | "csv" => (Format::Csv, "csv", "text/csv; charset=utf-8"),
        "jsonl" => (Format::JsonLines, "jsonl", "application/x-ndjson"),
        _ => {
            let fault = CodedError::new(Code::BadRequest, "`format` must be `csv` or `jsonl`");
            return Err(fault.in_field("format"));
        }
    };
    let root = &visit.state.root;
    let options = SearchOptions {
        all: true,
        max_lines: MAX_LINES,
        max_lines_per_file: root.limits().max_lines_per_file,
        packed_lines: true,
        ..SearchOptions::default()
    };
    let request = SearchRequest {
        query: visit.query().to_owned(),
        options: Some(options),
        request_id: visit.id.0.clone(),
        ..SearchRequest::default()
    };
    let answer = Searcher::new(root).search(request).await?;
    let (text, is_complete) = blocking(move || encode(answer, format, MAX_BYTES)).await?;
    let name = if is_complete { "results" } else { "results-incomplete" };
    let disposition = format!("attachment; filename=\"{name}.{extension}\"");
    let headers = [(CONTENT_TYPE, media_type.to_owned()), (CONTENT_DISPOSITION, disposition)];
    Ok((headers, text).into_response())
}

/// Encodes the rows that fit in `max_bytes`. Also returns whether they cover every match.
fn encode(answer: SearchResponse, format: Format, max_bytes: usize) -> (String, bool) {
    let summary = answer.summary.unwrap_or_default();
    let is_current = summary.stale.iter().all(|source| source.repo.is_empty());
    let mut is_complete = !summary.more && !summary.partial && is_current;
    let mut text = format
        .header(!summary.groups.is_empty(), answer.files.iter().any(|file| file.history.is_some()));
    for group in summary.groups {
        text.push_str(&format.encode(&Row::Group(&GroupBody::from(group))));
    }
    for file in answer.files.into_iter().map(file_body) {
        is_complete &= !file.has_more_lines();
        for row in rows(&file) {
            let encoded = format.encode(&row);
            if text.len() + encoded.len() > max_bytes {
                return (text, false);
            }
            text.push_str(&encoded);
        }
    }
    (text, is_complete)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_proto::search::{FileMatch, Line, Span, Summary};

    /// Returns the number of rows in the export of a file with two lines, and whether it is complete.
    fn export(num_matched_lines: u64, partial: bool, max_bytes: usize) -> (usize, bool) {
        let ranges = vec![Span { start: 0, end: 1 }];
        let line = Line { number: 1, text: "x".repeat(1_000), ranges, cut: false };
        let file = FileMatch { lines: vec![line; 2], num_matched_lines, ..FileMatch::default() };
        let summary = Some(Summary { partial, ..Summary::default() });
        let answer = SearchResponse { files: vec![file], summary };
        let (text, is_complete) = encode(answer, Format::JsonLines, max_bytes);
        (text.lines().count(), is_complete)
    }

    #[test]
    fn export_is_incomplete_if_any_match_is_missing() {
        assert_eq!(export(2, false, MAX_BYTES), (2, true));
        assert_eq!(export(2, false, 1_500), (1, false), "too large");
        assert_eq!(export(3, false, MAX_BYTES), (2, false), "a line is missing");
        assert_eq!(export(2, true, MAX_BYTES), (2, false), "a shard is missing");
    }
}
