//! Warnings about incomplete results, and suggestions that link to alternative queries.

use crate::html::{Name, address};
use ax_api::coverage::Coverage;
use ax_proto::search::{Advice, Summary};
use ax_search::root::index_state::describe_stale;
use maud::{Markup, html};

/// Renders a box with one line per suggestion, or nothing if there are none.
pub(super) fn list(advice: &[Advice], page: &'static str) -> Markup {
    list_with(advice, |_| page)
}

/// Like [`list`], for the Symbols tab. Links to symbol queries stay on that tab.
pub(super) fn list_names(advice: &[Advice]) -> Markup {
    list_with(advice, |query| if query.contains("sym:") { "/symbols" } else { "/" })
}

/// `target` returns the path of the page that a suggested query links to.
fn list_with(advice: &[Advice], target: impl Fn(&str) -> &'static str) -> Markup {
    if advice.is_empty() {
        return Markup::default();
    }
    html! {
        div class="box advice" role="note" {
            @for Advice { text, query } in advice {
                @let link = address(target(query), &[("q", query)]);
                p {
                    (Name(text))
                    @if !query.is_empty() { " " a href=(link) { code { (Name(query)) } } }
                }
            }
        }
    }
}

/// Returns the advice without the staleness notice, which [`partial`] shows as a warning.
pub(super) fn suggestions(summary: &Summary) -> Vec<Advice> {
    let notice = describe_stale(&summary.stale);
    summary.advice.iter().filter(|advice| Some(&advice.text) != notice.as_ref()).cloned().collect()
}

/// Renders warnings if the results are out of date or incomplete.
pub(super) fn partial(summary: &Summary) -> Markup {
    html! {
        @if let Some(notice) = describe_stale(&summary.stale) {
            div class="box warn" role="status" {
                p { b { "Results may be out of date." } " " (Name(notice)) }
            }
        }
        (gaps(&Coverage::new(&summary.missing).without_ingest_outage()))
    }
}

/// Renders a warning if a page has gaps.
pub(super) fn gaps(coverage: &Coverage) -> Markup {
    html! {
        @if !coverage.gaps.is_empty() {
            div class="box warn" role="status" {
                @for (number, notice) in coverage.notices().iter().enumerate() {
                    p { @if number == 0 { b { "Results are incomplete:" } } @else { "Also:" } " " (Name(notice)) "." }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str, query: &str) -> String {
        list(&[Advice { text: text.into(), query: query.into() }], "/").into_string()
    }

    #[test]
    fn text_and_query_are_never_markup() {
        let html = shown("<b> is read as text:", "\"<b>\" & x");
        assert!(
            html.contains("<p>&lt;b&gt; is read as text: <a href=\"/?q=%22%3Cb%3E%22%20%26%20x\">")
        );
        assert!(html.contains("<code>&quot;&lt;b&gt;&quot; &amp; x</code>"), "{html}");
        assert!(!shown("nothing to try", "").contains("<a"));
    }

    #[test]
    fn box_is_omitted_without_suggestions() {
        assert_eq!(list(&[], "/").into_string(), "");
    }
}
