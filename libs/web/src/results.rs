//! The search results page.

use crate::{
    code::Colours,
    duplicates, export,
    facets::{self, Facets},
    groups,
    html::{Name, Text, address, marked_name, quantity},
    layout::{self, Tab},
    result_links::{PAGE, result_url},
    result_sources::{ResultSources, Source},
    suggestions,
};
use ax_engine::FileSearch;
use ax_proto::search::{FileMatch, Line, Summary};
use ax_query::Mode;
use ax_search::{
    excerpt,
    grouping::{FileGroup, group_files},
    query_parsing::ParsedText,
};
use maud::{Markup, html};
use std::{ops::Range, sync::Arc};

/// Number of matching lines shown per file.
const LINES_PER_FILE: usize = 3;
const LINES_PER_BLOCK: usize = 12;
/// Maximum number of bytes shown per line.
const LINE_BYTES: usize = 240;

/// The data for a results page.
pub(super) struct Results {
    pub(super) parsed: Arc<ParsedText>,
    pub(super) typed: String,
    pub(super) files: Vec<FileMatch>,
    pub(super) summary: Summary,
    pub(super) facets: Facets,
    /// The positions of the files or groups to show. A script requests only those it lacks.
    pub(super) shown: Range<usize>,
    /// The highest limit that a "Show more" link may request.
    pub(super) most: usize,
    pub(super) context: u32,
    pub(super) sources: ResultSources,
    /// Whether the server can read history, which a trend needs.
    pub(super) has_history: bool,
    pub(super) can_ask: bool,
}

impl Results {
    pub(super) fn body(&self) -> Markup {
        let Self { parsed, typed, files, summary, shown, .. } = self;
        let (groups, elapsed_ms) = (&summary.groups, summary.elapsed_us as f64 / 1000.0);
        html! {
            (layout::tabs(typed, Tab::Code, self.can_ask))
            (suggestions::partial(summary))
            @if !files.is_empty() || !groups.is_empty() { (export::links(typed, self.trend_link().as_deref())) }
            p class="sum" id="summary" { (self.facets.totals()) (format!(" · {elapsed_ms:.1} ms")) }
            (facets::chips(parsed, "/"))
            @if files.is_empty() && groups.is_empty() { (nothing(summary, parsed.query.shape.mode)) }
            (suggestions::list(&suggestions::suggestions(summary), "/"))
            @if !groups.is_empty() {
                (groups::list(&parsed.query, &groups[..groups.len().min(shown.end)]))
                (self.more(groups.len(), shown.end * 4, "Show more"))
            } @else if !files.is_empty() {
                div class="found" { (self.facets.aside(typed, parsed)) (self.list()) }
            }
        }
    }

    /// Returns the address of the query's trend, if it can have one.
    fn trend_link(&self) -> Option<String> {
        let query = &self.parsed.query;
        let rest = query.without_branch_filter();
        let is_possible = FileSearch::unsupported_filter(rest.as_ref().unwrap_or(query)).is_none();
        (self.has_history && is_possible).then(|| address("/trend", &[("q", &self.typed)]))
    }

    fn list(&self) -> Markup {
        let (Self { files, shown, .. }, colours) = (self, Colours::for_results());
        let files = group_files(files);
        html! {
            div id="results" {
                @for (place, found) in files.iter().enumerate().take(shown.end).skip(shown.start) {
                    (self.file(place, found, &colours))
                }
                (self.more(files.len(), shown.end + PAGE, "Show more files"))
            }
        }
    }

    /// Renders a link to the same page with `next` results, anchored at the first new result.
    fn more(&self, known: usize, next: usize, text: &str) -> Markup {
        let shown = self.shown.end;
        if known <= shown && !self.summary.more {
            return Markup::default();
        }
        let context = if self.context == 1 { String::new() } else { self.context.to_string() };
        let limit = next.min(self.most).to_string();
        let link = address("/", &[("q", &self.typed), ("context", &context), ("limit", &limit)]);
        html! {
            p class="more" {
                "Showing the first " (shown.min(known)) ". "
                @if shown < self.most && known >= shown {
                    a href={ (link) "#r" (shown) } { (text) }
                } @else {
                    "Narrow the search, or list all results with " code { "ax search --all" } "."
                }
            }
        }
    }

    fn file(&self, place: usize, group: &FileGroup<'_>, colours: &Colours) -> Markup {
        let found = group.file;
        let runs = match self.parsed.query.shape.mode {
            Some(Mode::Question) => excerpt::block_runs(found, LINES_PER_BLOCK),
            Some(Mode::Structural) => {
                excerpt::runs(&found.lines.iter().take(LINES_PER_BLOCK).collect::<Vec<_>>())
            }
            None => excerpt::best_runs(found, LINES_PER_FILE, self.context.into()),
        };
        let link = at_first_match(found, &self.typed, &runs);
        let marks: Vec<_> = found
            .path_ranges
            .iter()
            .map(|range| (range.start as usize, range.end as usize))
            .collect();
        html! {
            article class="file" id={ "r" (place) } {
                h2 {
                    span class="repo" { (Name(&found.repo)) } " "
                    a class="path" data-result href=(link) { (marked_name(&found.path, &marks)) }
                    (tags(found))
                }
                (matches(&self.typed, (found, self.sources.get(found)), &runs, colours))
                (duplicates::footer(group, &self.typed, self.summary.more))
            }
        }
    }
}

/// Maximum number of plugin tags and fields shown next to a path.
const LABELS_PER_FILE: usize = 3;

/// Renders the snippets of a file in line order, and a link to its remaining matches.
pub(super) fn matches(
    query: &str,
    file @ (found, _): (&FileMatch, Option<&Source>),
    runs: &[Vec<&Line>],
    colours: &Colours,
) -> Markup {
    let (link, left) = (result_url(found, query), excerpt::num_left(found, runs));
    let mut in_order: Vec<&Vec<&Line>> = runs.iter().collect();
    in_order.sort_by_key(|run| run.first().map(|line| line.number));
    html! {
        @for run in in_order { (snippet(run, file, &link, colours)) }
        @if left > 0 && !runs.is_empty() {
            a class="rest" href=(at_first_match(found, query, runs)) {
                (quantity(left, "more line", "more lines")) " in this file"
            }
        }
    }
}

/// Renders consecutive lines. Each line number links to that line of the file at `link`.
fn snippet(
    run: &[&Line],
    file: (&FileMatch, Option<&Source>),
    link: &str,
    colours: &Colours,
) -> Markup {
    html! {
        div class="code" {
            @for (line, code) in run.iter().zip(colours.render_run(file, run, LINE_BYTES)) {
                div class="row" {
                    a tabindex="-1" href={ (link) "#L" (line.number) } { (line.number) }
                    (code)
                }
            }
        }
    }
}

fn at_first_match(found: &FileMatch, query: &str, runs: &[Vec<&Line>]) -> String {
    let matched = runs.iter().flatten().filter(|line| !line.ranges.is_empty());
    let first = matched.min_by_key(|line| line.number != found.definition_line);
    result_url(found, query) + &first.map(|line| format!("#L{}", line.number)).unwrap_or_default()
}

fn nothing(summary: &Summary, mode: Option<Mode>) -> Markup {
    html! {
        div class="box" {
            @if summary.partial {
                p { "No matches in the part of the index that could be searched." }
            } @else {
                p { "No matches." }
            }
            p class="note" {
                @match mode {
                    Some(Mode::Question) => { "No selected file has any of these words. " }
                    Some(Mode::Structural) => {
                        "Use " code { "$A" } " for one node, and " code { "$$$A" } " for any number. "
                    }
                    None => {
                        "All words must appear in the same file. Use " code { "or" } " to match any word, "
                        code { "case:no" } " to ignore case, and quotes to match a phrase. "
                    }
                }
                a href="/" { "Query syntax" }
            }
        }
    }
}

fn tags(found: &FileMatch) -> Markup {
    let FileMatch { language, branches, commit, labels, num_matched_lines, .. } = found;
    html! {
        @if !language.is_empty() { span class="tag" { (Text(language)) } }
        @if let Some(branch) = branches.first().filter(|branch| !branch.is_empty()) {
            @let others = branches.len() - 1;
            span class="tag" { (Name(branch)) @if others > 0 { " +" (others) } }
        }
        @if !commit.is_empty() { span class="tag" { "commit " (Name(format!("{commit:.7}"))) } }
        @for label in labels.iter().take(LABELS_PER_FILE) {
            span class="tag" title=(Name(label)) { (Name(facets::label_words(label))) }
        }
        @if *num_matched_lines > 0 {
            span class="right" { (quantity(*num_matched_lines, "line", "lines")) }
        }
    }
}
