//! A page of matching files.

use crate::{
    advice,
    code::{self, Colours},
    facets::{self, Facets},
    groups,
    html::{Html, address, plural},
    layout::{self, Tab},
    search::PAGE,
};
use ax_proto::search::{FileMatch, Line, Summary};
use ax_query_node_search::{excerpt, query_parsing::ParsedText};
use std::{ops::Range, sync::Arc};

/// Matched lines shown of a file.
const LINES_PER_FILE: usize = 3;
/// Most bytes shown of a line.
const LINE_BYTES: usize = 240;

/// A longer query is not repeated in the link of each line.
const MAX_LINKED_BYTES: usize = 1024;

/// What a search found.
pub(super) struct Results {
    pub(super) parsed: Arc<ParsedText>,
    pub(super) typed: String,
    pub(super) files: Vec<FileMatch>,
    pub(super) summary: Summary,
    pub(super) facets: Facets,
    /// The places of the files or groups to show. A script asks for those that its page lacks.
    pub(super) shown: Range<usize>,
    /// No link asks for more of them.
    pub(super) most: usize,
    pub(super) context: u32,
}

impl Results {
    pub(super) fn body(&self) -> Html {
        let Self { parsed, typed, files, summary, shown, .. } = self;
        let mut html = Html::default();
        layout::tabs(&mut html, typed, Tab::Code);
        advice::partial(&mut html, summary);
        html.raw("<p class=\"sum\" id=\"summary\">");
        self.facets.totals(&mut html);
        html.fill(" · {} ms</p>", &[&format!("{:.1}", summary.elapsed_us as f64 / 1000.0)]);
        facets::chips(&mut html, parsed, "/");
        if files.is_empty() && summary.groups.is_empty() {
            nothing(&mut html, summary);
        }
        advice::list(&mut html, &advice::suggestions(summary), "/");
        if !summary.groups.is_empty() {
            groups::list(
                &mut html,
                &parsed.query,
                &summary.groups[..summary.groups.len().min(shown.end)],
            );
            self.more(&mut html, summary.groups.len(), shown.end * 4, "Show more");
        } else if !files.is_empty() {
            html.raw("<div class=\"found\">");
            self.facets.aside(&mut html, typed, parsed);
            html.raw("<div id=\"results\">");
            let colours = Colours::for_results();
            for (place, found) in files.iter().enumerate().take(shown.end).skip(shown.start) {
                self.file(&mut html, place, found, &colours);
            }
            self.more(&mut html, files.len(), shown.end + PAGE, "Show more files");
            html.raw("</div></div>");
        }
        html
    }

    /// A link to the same page with `next` results, at the first new one.
    fn more(&self, html: &mut Html, known: usize, next: usize, text: &str) {
        let shown = self.shown.end;
        if known <= shown && !self.summary.more {
            return;
        }
        html.fill("<p class=\"more\">The first {} are shown. ", &[&shown.min(known)]);
        let context = if self.context == 1 { String::new() } else { self.context.to_string() };
        let link = address(
            "/",
            &[
                ("q", &self.typed),
                ("context", &context),
                ("limit", &next.min(self.most).to_string()),
            ],
        );
        match shown < self.most {
            true => html.fill("<a href=\"{}#r{}\">{}</a></p>", &[&link, &shown, &text]),
            false => {
                html.raw("Narrow the search, or list all with <code>ax search --all</code>.</p>")
            }
        };
    }

    fn file(&self, html: &mut Html, place: usize, found: &FileMatch, colours: &Colours) {
        let runs = excerpt::best_runs(found, LINES_PER_FILE, self.context.into());
        html.fill(
            "<article class=\"file\" id=\"r{}\"><h2><span class=\"repo\">{}</span> \
             <a class=\"path\" data-result href=\"{}\">",
            &[&place, &found.repo, &at_first_match(found, &self.typed, &runs)],
        );
        let marks: Vec<_> =
            found.path_ranges.iter().map(|it| (it.start as usize, it.end as usize)).collect();
        html.marked_name(&found.path, &marks).raw("</a>");
        tags(html, found);
        html.raw("</h2>");
        matches(html, &self.typed, found, &runs, colours);
        html.raw("</article>");
    }
}

/// Tags and fields that stand beside a path.
const LABELS_PER_FILE: usize = 3;

/// Runs of lines, and a link to the other matches.
pub(super) fn matches(
    html: &mut Html,
    query: &str,
    found: &FileMatch,
    runs: &[Vec<&Line>],
    colours: &Colours,
) {
    let link = address_of(found, query);
    for run in runs {
        let run: Vec<Line> = run.iter().map(|line| excerpt::shortened(line, LINE_BYTES)).collect();
        let text = run.iter().map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n");
        let (tokens, mut at) = colours.of_lines(&found.language, &text);
        html.raw("<div class=\"code\">");
        for Line { number, text, ranges, .. } in &run {
            html.fill(
                "<div class=\"row\"><a tabindex=\"-1\" href=\"{}#L{}\">{}</a>",
                &[&link, number, number],
            );
            code::line(html, text, ranges, &tokens, at);
            html.raw("</div>");
            at += text.len() + 1;
        }
        html.raw("</div>");
    }
    let left = excerpt::num_left(found, runs);
    if left > 0 && !runs.is_empty() {
        html.fill("<a class=\"rest\" href=\"{}\">", &[&at_first_match(found, query, runs)])
            .number(left);
        html.raw(plural(left, " more line in this file</a>", " more lines in this file</a>"));
    }
}

fn at_first_match(found: &FileMatch, query: &str, runs: &[Vec<&Line>]) -> String {
    let matched = runs.iter().flatten().filter(|line| !line.ranges.is_empty());
    let first = matched.min_by_key(|line| line.number != found.definition_line);
    address_of(found, query) + &first.map(|line| format!("#L{}", line.number)).unwrap_or_default()
}

/// With the blob, so that a copy of the link keeps its lines.
fn address_of(found: &FileMatch, query: &str) -> String {
    let branch = found.branches.first().map_or("", String::as_str);
    let query = if query.len() <= MAX_LINKED_BYTES { query } else { "" };
    address(
        "/file",
        &[
            ("repo", &found.repo),
            ("path", &found.path),
            ("branch", branch),
            ("blob", &found.blob),
            ("q", query),
        ],
    )
}

fn nothing(html: &mut Html, summary: &Summary) {
    html.raw("<div class=\"box\"><p>");
    html.raw(if summary.partial {
        "Nothing was found in what could be searched."
    } else {
        "Nothing matches."
    });
    html.raw(
        "</p><p class=\"note\">Words must all stand in one file; <code>or</code> widens, \
         <code>case:no</code> ignores case, quotes keep spaces. \
         <a href=\"/\">How to ask</a></p></div>",
    );
}

fn tags(html: &mut Html, found: &FileMatch) {
    if !found.language.is_empty() {
        html.raw("<span class=\"tag\">").text(&found.language).raw("</span>");
    }
    if let Some(branch) = found.branches.first().filter(|branch| !branch.is_empty()) {
        html.raw("<span class=\"tag\">").name(branch);
        if found.branches.len() > 1 {
            html.raw(" +").plain_number(found.branches.len() as u64 - 1);
        }
        html.raw("</span>");
    }
    for label in found.labels.iter().take(LABELS_PER_FILE) {
        html.fill(
            "<span class=\"tag\" title=\"{}\">{}</span>",
            &[label, &crate::facets::label_words(label)],
        );
    }
    if found.num_matched_lines > 0 {
        html.raw("<span class=\"right\">").number(found.num_matched_lines);
        html.raw(plural(found.num_matched_lines, " line</span>", " lines</span>"));
    }
}
