//! The error page, which points at the position of an error in the query.

use crate::{
    base_path,
    html::Text,
    layout::{self, Head, Tab},
    suggestions,
};
use ax_http_api::{CallerContext, HttpState, retry_after, status_for_code};
use ax_model::{Code, CodedError};
use ax_proto::search::Advice;
use ax_query::Suggestion;
use axum::response::Response;
use futures::future::BoxFuture;
use http::{header, request::Parts};
use maud::{Markup, html};

/// How many characters of the query to show before and after the error.
const AROUND: usize = 60;

/// Renders the error page for a request that matches no route.
pub fn error_page(
    state: HttpState,
    request: Parts,
    fault: CodedError,
) -> BoxFuture<'static, Response> {
    let call = CallerContext::of(&state, &request.extensions).ok();
    let response = page(call.as_ref().map(Head::of).unwrap_or_default(), &fault);
    Box::pin(async move { base_path::prefix(state.gate.base_path(), response).await })
}

/// Renders `fault`, with the query in the search box and links to suggested corrections.
pub(super) fn page(head: Head<'_>, fault: &CodedError) -> Response {
    let Head { tab, query, .. } = head;
    let place = fault.span.filter(|_| fault.field == "q");
    let meant = place.map(|(start, end)| ax_query::corrections(query, start..end, &fault.hint));
    let offer = |one: Suggestion| Advice { text: format!("{}:", one.why), query: one.query };
    let links: Vec<Advice> = meant.into_iter().flatten().map(offer).collect();
    let body = html! {
        @if fault.code == Code::NotFound {
            h1 class="title" { "Page not found" }
        } @else {
            h1 class="unseen" { "Error" }
        }
        div class="box bad" role="alert" {
            p { b { (fault.code.as_str()) } " " (Text(&fault.message)) }
            @if let Some((start, end)) = place { (pointer(query, start, end)) }
            @if !fault.hint.is_empty() { p { (Text(&fault.hint)) } }
            (manual_link(fault.code))
        }
        (suggestions::list(&links, if tab == Tab::Symbols { "/symbols" } else { "/" }))
    };
    let status = status_for_code(fault.code);
    let mut response = layout::page(Head { status, title: "Error", focus: true, ..head }, &body);
    if let Some(pause) = retry_after(fault.code) {
        response.headers_mut().insert(header::RETRY_AFTER, pause);
    }
    response.extensions_mut().insert(fault.code);
    response
}

/// Renders a link to the manual's entry for `code`.
pub(super) fn manual_link(code: Code) -> Markup {
    let anchor = code.as_str().to_lowercase();
    html! { p { a href={ "/docs/errors.md#" (anchor) } { "Read about this error in the manual" } } }
}

/// Renders the part of the query around an error, with carets under the error.
fn pointer(query: &str, start: usize, end: usize) -> Markup {
    let start = query.floor_char_boundary(start);
    let end = query.ceil_char_boundary(end).max(start);
    let before: Vec<char> = query[..start].chars().collect();
    let shown_before = &before[before.len().saturating_sub(AROUND)..];
    let inside: String = query[start..end].chars().take(AROUND).collect();
    let after: String = query[end..].chars().take(AROUND).collect();
    let line: String =
        shown_before.iter().copied().chain(inside.chars()).chain(after.chars()).map(flat).collect();
    let carets = "^".repeat(inside.chars().count().max(1));
    let indent = " ".repeat(shown_before.len());
    html! { pre tabindex="0" { (Text(&line)) "\n" (indent) span class="caret" { (carets) } } }
}

/// Replaces a control character with a space, so that the carets stay aligned.
fn flat(character: char) -> char {
    if character.is_control() { ' ' } else { character }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pointed(query: &str, start: usize, end: usize) -> String {
        let html = pointer(query, start, end).into_string();
        html.replace("<pre tabindex=\"0\">", "").replace("</span></pre>", "")
    }

    #[test]
    fn carets_are_under_the_error() {
        let shown = pointed("é (a b", 3, 4);
        assert_eq!(shown, "é (a b\n  <span class=\"caret\">^");
    }

    #[test]
    fn error_at_end_of_query_has_a_caret() {
        assert_eq!(pointed("ab", 2, 2), "ab\n  <span class=\"caret\">^");
        assert_eq!(pointed("ab", 9, 12), "ab\n  <span class=\"caret\">^");
    }

    #[test]
    fn long_query_is_truncated_around_the_error() {
        let query = format!("{}({}", "x".repeat(500), "y".repeat(500));
        let shown = pointed(&query, 500, 501);
        assert!(shown.len() < 400, "{}", shown.len());
        assert!(shown.starts_with("xxx"));
    }
}
