//! The results of a history search.

use super::{commit_address, short_id};
use crate::{
    Visit,
    code::{self, Colours},
    export, facets,
    html::{Name, address, quantity},
    layout::{self, Tab},
    result_links::PAGE,
    suggestions,
};
use ax_api::{
    history_search::ChangedFileBody,
    search::{FileBody, LineBody},
};
use ax_model::CodedError;
use ax_proto::search::{Group, Line, SearchRequest, Span};
use ax_query::{Atom, Matcher, Query, Select};
use ax_search::{excerpt, json::file_body, query_parsing::ParsedText, search::Searcher};
use axum::response::Response;
use maud::{Markup, html};
use std::slice;

const LINES_PER_COMMIT: u32 = 8;
const LINE_BYTES: usize = 240;

pub(crate) async fn show(
    visit: &Visit,
    parsed: &ParsedText,
    mut request: SearchRequest,
    (limit, most): (usize, usize),
) -> Result<Response, CodedError> {
    request.options.get_or_insert_default().max_lines_per_file = LINES_PER_COMMIT;
    let (found, summary) = Searcher::new(&visit.state.root).first_files(request, limit).await?;
    let (typed, from) = (visit.query(), visit.params.number("from", 0)? as usize);
    let has_more = summary.groups.is_empty() && (summary.more || found.len() > limit);
    let mut page: Vec<_> = found.into_iter().take(limit).skip(from).map(file_body).collect();
    // `select:file` lists all files of a commit, which can be thousands.
    page.iter_mut()
        .flat_map(|found| &mut found.history)
        .for_each(|commit| commit.files.truncate(PAGE));
    let list = ax_telemetry::blocking(move || commits(&page, from)).await?;
    let next = address("/", &[("q", typed), ("limit", &most.min(limit + PAGE).to_string())]);
    let body = html! {
        (layout::tabs(typed, Tab::Code, visit.can_ask()))
        (suggestions::partial(&summary))
        @if summary.num_files > 0 { (export::links(typed, None)) }
        p class="sum" id="summary" {
            @if summary.more { "At least " }
            b { (quantity(summary.num_files, "commit", "commits")) }
            (format!(" · {:.1} ms", summary.elapsed_us as f64 / 1000.0))
        }
        (facets::chips(parsed, "/"))
        @if summary.num_files == 0 { div class="box" { p { "No indexed commit matches." } } }
        (suggestions::list(&suggestions::suggestions(&summary), "/"))
        div id="results" {
            (list)
            @if !summary.groups.is_empty() { (repositories(&parsed.query, &summary.groups)) }
            @if has_more {
                p class="more" {
                    "Showing the newest " (limit) ". "
                    @if limit < most {
                        a href={ (next) "#r" (limit) } { "Show more commits" }
                    } @else {
                        "Add " code { "before:DATE" } " to see older commits."
                    }
                }
            }
        }
    };
    Ok(visit.page(typed, typed, &body))
}

fn repositories(query: &Query, groups: &[Group]) -> Markup {
    let link = |name: &str| {
        let mut query = query.clone().and(Matcher::whole(name).map(Atom::Repo));
        query.shape.select = Select::Match;
        address("/", &[("q", &query.to_string())])
    };
    html! {
        ul class="lines" {
            @for group in groups {
                li class="commit" {
                    a data-result href=(link(&group.name)) { (Name(&group.name)) } " "
                    span { (quantity(group.num_files, "commit", "commits")) }
                }
            }
        }
    }
}

/// Renders commits with their matches. `from` is the position of the first one in the results.
pub(crate) fn commits(results: &[FileBody], from: usize) -> Markup {
    let colours = Colours::for_results();
    html! {
        @for (place, result) in (from..).zip(results) {
            article class="diff" id={ "r" (place) } { (commit(result, &colours)) }
        }
    }
}

fn commit(result: &FileBody, colours: &Colours) -> Markup {
    let Some(found) = &result.history else { return Markup::default() };
    let link = |path: &str| commit_address(&result.repo, &result.commit, path);
    let date = ax_common::dates::format(result.committed_at_ms);
    html! {
        h2 {
            span class="repo" { (Name(&result.repo)) } " "
            a class="path" data-result href=(link("")) {
                (short_id(&result.commit)) " " (Name(&found.subject))
            }
            @if let Some(branch) = result.branches.first() { span class="tag" { (Name(branch)) } }
            span class="right" { (Name(&found.author)) ", " (date) }
        }
        @if !found.message.is_empty() {
            div class="code" {
                @for line in found.message.iter().map(shortened) {
                    div class="row" { (code::line(&line.text, &line.ranges, &[], 0)) }
                }
            }
        }
        @for file in &found.files {
            a class="changed" href=(link(&file.path)) {
                @if !file.old_path.is_empty() { (Name(&file.old_path)) " → " }
                (Name(&file.path))
            }
            @if !file.lines.is_empty() { (changes(file, colours)) }
        }
        @if let Some(more) = result.omitted_changes() {
            a class="changed" href=(link("")) { (more) " in this commit" }
        }
    }
}

fn changes(file: &ChangedFileBody, colours: &Colours) -> Markup {
    html! {
        div class="code" {
            @for change in &file.lines {
                @let line = shortened(&change.line);
                @let (tokens, starts) = colours.tokenise_lines(&file.language, slice::from_ref(&line));
                div class=(if change.removed { "change removed" } else { "change added" }) {
                    span { @if change.removed { (line.number) } }
                    span { @if !change.removed { (line.number) } }
                    (code::line(&line.text, &line.ranges, &tokens, starts[0]))
                }
            }
        }
    }
}

fn shortened(line: &LineBody) -> Line {
    let ranges = line.ranges.iter().map(|&(start, end)| Span { start, end }).collect();
    excerpt::shortened(
        &Line { number: line.number, text: line.text.clone(), ranges, cut: line.cut },
        LINE_BYTES,
    )
}
