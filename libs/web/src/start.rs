//! The start page: what can be searched, and how to ask.

use crate::{
    html::{Html, plural},
    layout::{self, Head},
};
use ax_api::repos::{KnownRepository, ProgressBody};
use ax_query_node_http::{CallerContext, known_repositories};
use axum::response::Response;

/// Repositories listed on the page.
const SHOWN: u32 = 200;
/// Characters shown of the reason why an import failed.
const REASON_CHARS: usize = 60;

/// Examples of queries, and what they find.
const HELP: &[(&str, &str)] = &[
    ("open file", "files with both words, anywhere"),
    ("\"open file\"", "these words in this order"),
    ("/fn \\w+_test\\(/", "a regular expression"),
    ("sym:main", "definitions of that name"),
    ("sym:open symkind:method", "of that kind"),
    ("parse lang:rust", "in files of a language"),
    ("error file:*.go", "in files by path"),
    ("todo repo:linux", "in some repositories"),
    ("fix branch:main", "on some branches"),
    ("foo or bar", "one or the other"),
    ("alloc -file:test", "without"),
    ("case:yes Parse", "exactly these letters"),
    ("todo sort:recency", "what changed last first"),
    ("todo select:repo", "the repositories that have it"),
];

/// The page, with the repositories whose names come after `after`.
pub(super) async fn page(state: &CallerContext, after: &str) -> Response {
    let mut html = Html::default();
    let listed = known_repositories(state, after, SHOWN).await;
    html.raw("<div class=\"hero\"><h1>Search your code</h1>");
    if let Ok((repositories, page)) = &listed {
        let registered = state.cluster.as_ref().map(|cluster| cluster.registrations.rows().len());
        let registered = state.root.num_readable().or(registered);
        let is_all = after.is_empty() && !page.more;
        extent(&mut html, repositories, is_all, registered.unwrap_or(0));
    }
    html.raw("</div>");
    html.raw("<div id=\"searches\" class=\"scripted\"></div><div class=\"cols\">");
    match &listed {
        Ok(_) if state.root.num_readable() == Some(0) => {
            html.raw("<section class=\"box\"><h2>Repositories</h2><p>You may not read any yet. ");
            html.raw("<a href=\"/account\">Your account</a> shows your groups, and the code hosts to link.</p></section>");
        }
        Ok((repositories, page)) => {
            repositories_box(&mut html, repositories, page.more, !page.missing.is_empty());
        }
        Err(fault) => {
            html.raw("<div class=\"box warn\"><p>The repositories cannot be listed now: ");
            html.text(&fault.to_string()).raw("</p></div>");
        }
    }
    help_box(&mut html);
    html.raw("</div>");
    layout::page(Head { focus: true, ..Head::of(state) }, &html)
}

/// How much there is to search. The files of repositories that are not listed are unknown here.
fn extent(html: &mut Html, listed: &[KnownRepository], is_all: bool, registered: usize) {
    let count = listed.len().max(registered) as u64;
    html.raw("<p>");
    if is_all {
        let files: u64 = listed.iter().map(|repo| repo.num_files).sum();
        html.number(files).raw(plural(files, " file in ", " files in "));
    } else if listed.len() >= registered {
        html.raw("more than ");
    }
    html.number(count).raw(plural(count, " repository</p>", " repositories</p>"));
}

fn repositories_box(html: &mut Html, listed: &[KnownRepository], more: bool, partial: bool) {
    html.raw("<section class=\"box\"><h2>Repositories</h2>");
    if partial {
        html.raw("<p class=\"note\">Some shards did not answer: the list may lack some.</p>");
    }
    if listed.is_empty() {
        html.raw(
            "<p>There are none yet. Add one:</p><pre>ax repos add https://host/owner/name.git</pre>",
        );
    } else {
        html.raw(
            "<table class=\"list\"><tr><th>Name</th><th class=\"num\">Files</th>\
             <th class=\"num\">Text</th><th>State</th></tr>",
        );
        listed.iter().for_each(|repo| repository(html, repo));
        html.raw("</table>");
    }
    if more {
        let last = listed.last().map_or("", |repo| repo.name.as_str());
        html.raw("<p class=\"note\">There are more: <a href=\"").link("/", &[("after", last)]);
        html.raw("\">the next ones</a>; <code>ax repos</code> lists all.</p>");
    }
    html.raw("</section>");
}

fn repository(html: &mut Html, repo: &KnownRepository) {
    html.raw("<tr><td><a data-result href=\"")
        .link("/tree", &[("repo", &repo.name)])
        .raw("\" title=\"");
    html.text(&repo.source).raw("\">").name(&repo.name).raw("</a></td><td class=\"num\">");
    html.number(repo.num_files)
        .raw("</td><td class=\"num\">")
        .text(&ax_common::format_bytes(repo.num_bytes));
    html.raw("</td><td>");
    state_of(html, repo);
    html.raw("</td></tr>");
}

/// The state of a repository. A running import is shown instead of the result of the last one. An import that is done
/// may have failed in part: a partial clone lacks files.
fn state_of(html: &mut Html, repo: &KnownRepository) {
    let is_news = |it: &&ProgressBody| it.phase != "done" || !it.failure.is_empty();
    match repo.progress.as_ref().filter(is_news) {
        Some(progress) if !progress.failure.is_empty() => {
            failed(html, &progress.failure);
        }
        Some(progress) if progress.files_total > 0 => {
            html.raw("<progress aria-label=\"Import\" max=\"")
                .plain_number(progress.files_total)
                .raw("\" value=\"");
            html.plain_number(progress.files_done).raw("\"></progress> ").text(&progress.phase);
        }
        Some(progress) => {
            html.text(&progress.phase);
        }
        None => {
            html.text(&repo.state);
            for fact in repo.facts.names() {
                html.raw(", ").text(fact);
            }
            if repo.num_skipped > 0 {
                html.raw(", ").number(repo.num_skipped);
                html.raw(plural(repo.num_skipped, " file", " files")).raw(" without text");
            }
        }
    }
}

/// The beginning of the reason, which may be long; its title has all of it.
fn failed(html: &mut Html, reason: &str) {
    html.raw("<span class=\"bad\" title=\"").name(reason).raw("\"><b>failed</b> ");
    match reason.char_indices().nth(REASON_CHARS) {
        Some((end, _)) => html.name(&reason[..end]).raw("…</span>"),
        None => html.name(reason).raw("</span>"),
    };
}

fn help_box(html: &mut Html) {
    html.raw("<section class=\"box\"><h2>How to ask</h2><table class=\"list\">");
    for (example, meaning) in HELP {
        html.raw("<tr><td><a href=\"").link("/", &[("q", example)]);
        html.raw("\"><code>").text(example).raw("</code></a></td><td>");
        html.text(meaning).raw("</td></tr>");
    }
    html.raw("</table></section>");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_example_is_a_query() {
        for (example, _) in HELP {
            let parsed = ax_query::parse(example, &ax_query::Limits::default());
            assert!(parsed.is_ok(), "{example}: {parsed:?}");
        }
    }

    #[test]
    fn the_extent_is_never_too_small() {
        let listed: Vec<KnownRepository> = vec![KnownRepository::default(); 2];
        let shown = |is_all, registered| {
            let mut html = Html::default();
            extent(&mut html, &listed, is_all, registered);
            html.into_string()
        };
        assert_eq!(shown(true, 2), "<p>0 files in 2 repositories</p>");
        assert_eq!(shown(false, 500), "<p>500 repositories</p>");
        assert_eq!(shown(false, 0), "<p>more than 2 repositories</p>");
    }

    /// What broke: a partial clone was called indexed, though most of its files were missing.
    #[test]
    fn an_import_that_lacks_files_has_failed() {
        let shown = |failure: &str| {
            let progress = ProgressBody {
                phase: "done".to_owned(),
                failure: failure.to_owned(),
                ..ProgressBody::default()
            };
            let repo = KnownRepository {
                state: "indexed".to_owned(),
                progress: Some(progress),
                ..KnownRepository::default()
            };
            let mut html = Html::default();
            state_of(&mut html, &repo);
            html.into_string()
        };
        assert_eq!(shown(""), "indexed");
        let partial = shown("144 files cannot be read");
        assert!(partial.ends_with("<b>failed</b> 144 files cannot be read</span>"), "{partial}");
    }

    #[test]
    fn a_long_reason_is_cut_and_kept_whole_in_its_title() {
        let reason = format!("AX-R003: {} é", "x".repeat(500));
        let mut html = Html::default();
        failed(&mut html, &reason);
        let html = html.into_string();
        let (title, shown) = html.split_once("\"><b>").unwrap();
        assert!(title.ends_with(&reason), "{html}");
        assert!(shown.chars().count() < 100 && shown.contains("x…"), "{html}");
        let mut html = Html::default();
        failed(&mut html, "AX-R001");
        assert!(html.into_string().ends_with("</b> AX-R001</span>"));
    }
}
