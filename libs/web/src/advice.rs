//! What an answer lacks, and what else could be asked, each with a link that asks it.

use crate::html::{Html, plural};
use ax_model::Code;
use ax_proto::search::{Advice, Missing, Summary};
use ax_query_node_search::root::describe_stale;

/// Most missing shards that are listed one by one.
const SHOWN_MISSING: usize = 5;

/// A box with a line for each advice; nothing when there is none.
pub(super) fn list(html: &mut Html, advice: &[Advice], page: &'static str) {
    list_with(html, advice, |_| page);
}

/// The same on the page of definitions, where a search for names stays.
pub(super) fn list_names(html: &mut Html, advice: &[Advice]) {
    list_with(html, advice, |query| if query.contains("sym:") { "/symbols" } else { "/" });
}

/// `target` has the page for a query.
fn list_with(html: &mut Html, advice: &[Advice], target: impl Fn(&str) -> &'static str) {
    if advice.is_empty() {
        return;
    }
    html.raw("<div class=\"box advice\" role=\"note\">");
    for Advice { text, query } in advice {
        html.raw("<p>").name(text);
        if !query.is_empty() {
            html.raw(" <a href=\"").link(target(query), &[("q", query)]);
            html.raw("\"><code>").name(query).raw("</code></a>");
        }
        html.raw("</p>");
    }
    html.raw("</div>");
}

/// A summary's advice without the notice about staleness, which [`partial`] shows as a warning.
pub(super) fn suggestions(summary: &Summary) -> Vec<Advice> {
    let notice = describe_stale(&summary.stale);
    summary.advice.iter().filter(|advice| Some(&advice.text) != notice.as_ref()).cloned().collect()
}

/// Warnings if the results are out of date, or if a part of them is missing.
pub(super) fn partial(html: &mut Html, summary: &Summary) {
    if let Some(notice) = describe_stale(&summary.stale) {
        html.raw("<div class=\"box warn\" role=\"status\"><p><b>Results may be out of date.</b> ");
        html.name(&notice).raw("</p></div>");
    }
    // Ingest being down affects every shard, and has its own notice.
    let is_of_shard = |missing: &&Missing| missing.code != Code::IngestDown.as_str();
    let missing: Vec<_> = summary.missing.iter().filter(is_of_shard).collect();
    if missing.is_empty() {
        return;
    }
    html.raw("<div class=\"box warn\" role=\"status\"><p><b>This answer is not complete.</b> ");
    html.number(missing.len() as u64);
    html.raw(plural(missing.len() as u64, " shard is", " shards are"));
    html.raw(" missing or cut short:</p>");
    for missing in missing.iter().take(SHOWN_MISSING) {
        html.raw("<p>Shard ").plain_number(missing.shard.into()).raw(": ");
        html.text(&missing.code).raw(" ").text(&missing.reason).raw("</p>");
    }
    if missing.len() > SHOWN_MISSING {
        html.raw("<p>…</p>");
    }
    html.raw("</div>");
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str, query: &str) -> String {
        let mut html = Html::default();
        list(&mut html, &[Advice { text: text.into(), query: query.into() }], "/");
        html.into_string()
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
    fn without_advice_there_is_no_box() {
        let mut html = Html::default();
        list(&mut html, &[], "/");
        assert_eq!(html.into_string(), "");
    }
}
