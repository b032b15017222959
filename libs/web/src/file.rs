//! The file page: numbered lines with the matches of `q`, the directory tree and the outline.

use crate::{
    Visit, code,
    code_host::find_site,
    history::blame,
    html::{Name, quantity},
    parsed_file::ParsedFile,
    preview,
    search::matches_in,
    tree::{self, Tree},
    version::{Age, Version},
};
use ax_api::history::BlameRangeBody;
use ax_engine::{Stop, matching_lines};
use ax_model::CodedError;
use ax_proto::search::{Line, SearchOptions};
use ax_query::Atom;
use ax_search::{
    leaf::convert,
    root::{
        FoundFile,
        index_state::{IndexState, describe_stale},
    },
};
use ax_syntax::{Definition, Kind, OutlineError, Token, outline_rows};
use ax_telemetry::blocking;
use axum::response::Response;
use maud::{Markup, Render, html};
use std::{
    collections::HashMap,
    fmt::Write as _,
    time::{Duration, Instant},
};

/// Maximum number of lines shown. The raw view has the whole file.
const MAX_LINES: usize = 50_000;
/// Maximum number of bytes shown.
const MAX_BYTES: usize = 4 << 20;
/// Maximum number of bytes shown per line, as in the engine. Browsers cannot show megabyte lines.
const MAX_LINE_BYTES: usize = 4096;
/// Lines per block. Browsers lay out only visible blocks. The style sheet hard-codes their height.
const BLOCK: usize = 40;
/// Maximum number of definitions in the outline.
const MAX_OUTLINE: usize = 1_000;
/// Maximum indentation in the outline. The style sheet has a rule for each level.
const MAX_OUTLINE_DEPTH: usize = 4;
/// Time limit for finding matches in a version that is not indexed.
const MATCHING_TIME: Duration = Duration::from_secs(1);

/// The data for a file page.
struct Shown {
    visit: Visit,
    version: Version,
    /// The matching lines, by line number.
    found: HashMap<u64, Line>,
    /// The error, if the search for matches failed.
    unsearched: Option<CodedError>,
    tree: Tree,
    site: Option<ax_hosts::Site>,
    /// Empty unless the request asks for blame.
    blame: Result<Vec<BlameRangeBody>, CodedError>,
}

/// Shows the file at `repo` and `path`, in the version that `branch`, `commit` and `blob` select.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let version = match Version::of(&visit).await {
        Ok(version) => version,
        Err(fault) if fault.code == ax_model::Code::UnknownFile => {
            return tree::redirect_to_directory(&visit).await.ok_or(fault);
        }
        Err(fault) => return Err(fault),
    };
    let (found, tree, site, blame) = futures::join!(
        matches(&visit, &version),
        Tree::around(&visit.state.root, &version),
        find_site(&visit.state, &version.repo),
        blame::fetch(&visit, &version)
    );
    let unsearched = found.as_ref().err().cloned();
    let found = found.into_iter().flatten().map(|line| (line.number, line)).collect();
    let shown = Shown { visit, version, found, unsearched, tree, site, blame };
    let write = move || shown.visit.page(&shown.version.path, shown.visit.query(), &shown.body());
    Ok(blocking(write).await?)
}

/// Returns the lines that match `q`, or none if `q` is missing or invalid.
async fn matches(visit: &Visit, version: &Version) -> Result<Vec<Line>, CodedError> {
    if version.is_indexed() {
        let options = SearchOptions { max_lines_per_file: MAX_LINES as u32, ..Default::default() };
        let found = matches_in(visit, &version.file.blob, options).await?;
        return Ok(found.map(|file| file.lines).unwrap_or_default());
    }
    let Ok(parsed) = visit.parsed().await else { return Ok(Vec::new()) };
    let file = version.file.clone();
    let find = move || {
        let has_names = parsed.query.atoms().iter().any(|atom| matches!(atom.0, Atom::Sym { .. }));
        // The outline panel reports a parse failure.
        let definitions =
            if has_names { outline_definitions(&file).unwrap_or_default() } else { Vec::new() };
        let stop = Stop::at(Instant::now() + MATCHING_TIME);
        matching_lines(&parsed.query, &file.text, &definitions, MAX_LINES, &stop)
            .map_err(|error| CodedError::new(error.code(), error.to_string()))
    };
    Ok(blocking(find).await??.iter().map(convert::line).collect())
}

impl Shown {
    fn body(&self) -> Markup {
        let Version { repo, path, branch, file, .. } = &self.version;
        html! {
            div class="viewer" {
                div class="text" {
                    div class="bar" {
                        (tree::crumbs(repo, branch, path, "/file"))
                        (self.warnings())
                        (crate::suggestions::gaps(&self.visit.state.root.coverage().without_ingest_outage()))
                        div class="actions" { (self.summary()) (self.links()) }
                    }
                    @if let Some(shown) = preview::body(&self.visit, &self.version) {
                        (shown)
                    } @else if file.skipped.is_empty() {
                        (self.text())
                    } @else {
                        @let why = &file.skipped;
                        div class="box" {
                            p { "This file's content is not indexed: " b { (Name(why)) } "." }
                        }
                    }
                }
                section id="panel" aria-label="Definitions and references" tabindex="-1" hidden {}
                (outline(file))
                (self.tree.nav(&self.version))
            }
        }
    }

    fn warnings(&self) -> Markup {
        let version = &self.version;
        let stale = IndexState::new(&self.visit.state.root).repo_stale_sources(&version.repo.name);
        html! {
            @if !version.is_indexed() {
                @let present = version.address("/file", &[("q", self.visit.query())]);
                p class="box" {
                    "This is an earlier version. "
                    @match version.age {
                        Age::Deleted => "The file has since been moved or deleted.",
                        _ => a href=(present) { "Show the current version" },
                    }
                }
            }
            @if let Age::Instead(why) = &version.age {
                p class="box warn" {
                    b { "This is the current version." }
                    " Its lines may differ from the linked version, which is unavailable: "
                    (Name(why)) "."
                }
            }
            @if let Some(notice) = describe_stale(&stale).filter(|_| version.is_indexed()) {
                p class="box warn" { b { "This file may be out of date." } " " (Name(notice)) }
            }
            @if let Some(why) = &self.unsearched {
                p class="box warn" { "Matches are not highlighted: " (Name(&why.message)) "." }
            }
            @if let Err(why) = &self.blame {
                p class="box warn" { "There is no blame information: " (Name(&why.message)) "." }
            }
        }
    }

    /// Renders the language, the size and the number of matching lines.
    fn summary(&self) -> Markup {
        let (file, matches) = (&self.version.file, self.found.len() as u64);
        html! {
            span { (Name(&file.language)) }
            @if self.version.is_notebook() { span { "Notebook cells, without outputs" } }
            span { (quantity(file.num_bytes, "byte", "bytes")) }
            @if matches > 0 {
                span {
                    (quantity(matches, "matching line", "matching lines")) " "
                    button class="quiet scripted" data-step="-1" aria-label="Previous match" { "↑" }
                    " "
                    button class="quiet scripted" data-step="1" aria-label="Next match" { "↓" }
                }
            }
        }
    }

    fn links(&self) -> Markup {
        let version @ Version { path, commit, file, .. } = &self.version;
        let on_host =
            self.site.as_ref().and_then(|site| site.file(commit, &crate::html::encoded(path)));
        let pinned = [("commit", commit.as_str()), ("blob", &file.blob)];
        let has_history = self.visit.state.root.has_history();
        let can_explain = self.visit.can_ask()
            && self.visit.state.root.models().allows(self.visit.params.text("repo"));
        let is_blame_off = self.blame.as_ref().is_ok_and(Vec::is_empty);
        let (blame, text) = if is_blame_off { ("true", "Blame") } else { ("", "Hide blame") };
        let toggled = [pinned, [("q", self.visit.query()), ("blame", blame)]].concat();
        html! {
            a id="permanent" href=(version.address("/file", &pinned)) { "Permanent link" }
            (preview::toggle(&self.visit, version))
            @if has_history && !commit.is_empty() && file.skipped.is_empty() && !version.is_notebook() {
                a data-lines="#LFROM-LTO" href=(version.address("/file", &toggled)) { (text) }
            }
            @if has_history && (!commit.is_empty() || version.age == Age::Earlier) {
                a href=(version.address("/log", &pinned[..1])) { "History" }
            }
            @if file.skipped.is_empty() && version.is_indexed() {
                a href=(version.address("/api/v1/file", &[("raw", "true")])) { "Raw" }
            }
            @if can_explain && file.skipped.is_empty() && version.is_indexed() {
                a id="explain" data-lines="&from=FROM&to=TO" href=(version.address("/ask", &[])) { "Explain" }
            }
            @if let Some(link) = on_host {
                @let lines = (!version.is_notebook()).then_some(&link.lines);
                a id="host" data-lines=[lines] href=(Name(&link.address)) {
                    "View on " (Name(&link.host))
                }
            }
        }
    }

    fn text(&self) -> Markup {
        let version @ Version { file, .. } = &self.version;
        let text = String::from_utf8_lossy(&file.text[..file.text.len().min(MAX_BYTES)]);
        let parsed = ParsedFile::of(&file.language, &file.text);
        let mut all_lines = text.split_terminator('\n');
        let lines: Vec<&str> = all_lines.by_ref().take(MAX_LINES).collect();
        let mut rows = (1u64..).zip(&lines).zip(code::offsets(&lines, 0));
        let mut ranges = self.blame.iter().flatten().peekable();
        let class = if ranges.peek().is_some() { "code blamed" } else { "code" };
        let name_link = version.address("/name", &[("blob", &file.blob)]);
        let name_pattern =
            ax_syntax::IdentifierRules::for_language(&file.language).javascript_pattern();
        html! {
            div id="source" class=(class) data-name=(name_link) data-pattern=(name_pattern) {
                @for _ in 0..=lines.len() / BLOCK {
                    div class="block" {
                        @for ((number, line), at) in rows.by_ref().take(BLOCK) {
                            @if let Some(range) = ranges.next_if(|range| range.line == number) {
                                (blame::entry(version, range))
                            }
                            (Row { number, line, found: self.found.get(&number), tokens: &parsed.tokens, at })
                        }
                    }
                }
            }
            @if file.text.len() > MAX_BYTES || all_lines.next().is_some() {
                p class="note" {
                    "This file is truncated. To see it all, select Raw or clone the repository."
                }
            }
        }
    }
}

/// One numbered line, which begins at byte `at` of the file.
struct Row<'a> {
    number: u64,
    line: &'a str,
    found: Option<&'a Line>,
    tokens: &'a [Token],
    at: usize,
}

impl Render for Row<'_> {
    fn render_to(&self, html: &mut String) {
        let Self { number, line, found, tokens, at } = *self;
        let _ = write!(
            html,
            r##"<div class="row" id="L{number}"><a tabindex="-1" href="#L{number}">{number}</a>"##
        );
        if line.len() <= MAX_LINE_BYTES {
            code::write_line(html, line, found.map_or(&[], |found| &found.ranges), tokens, at);
        } else {
            long_line(line, found).render_to(html);
        }
        html.push_str("</div>");
    }
}

fn outline(file: &FoundFile) -> Markup {
    let mut all = match outline_definitions(file) {
        Ok(all) => all,
        Err(error) => {
            return outline_panel(&html! { li class="note" { "Not available: " (error) "." } });
        }
    };
    all.retain(|symbol| !matches!(symbol.kind, Kind::Field | Kind::Variant));
    if all.is_empty() {
        return Markup::default();
    }
    let rows = outline_rows(&all);
    let line_ends: Vec<_> = memchr::memchr_iter(b'\n', &file.text).collect();
    let line = |start: usize| line_ends.partition_point(|end| *end < start) + 1;
    let left_out = rows.len().saturating_sub(MAX_OUTLINE);
    let items = html! {
        @for row in rows.iter().take(MAX_OUTLINE) {
            li aria-level=(row.depth.min(MAX_OUTLINE_DEPTH) + 1) {
                a href={ "#L" (line(row.start)) } {
                    (Name(row.name))
                    @if let Some(definition) = row.definition { " " small { (definition.kind.as_str()) } }
                }
            }
        }
        @if left_out > 0 { li class="note" { "and " (left_out) " more" } }
    };
    outline_panel(&items)
}

fn outline_panel(items: &Markup) -> Markup {
    html! {
        nav id="outline" aria-label="Outline" {
            details open { summary { "Outline" } ul { (items) } }
        }
    }
}

fn outline_definitions(file: &FoundFile) -> Result<Vec<Definition>, OutlineError> {
    ParsedFile::of(&file.language, &file.text).definitions.clone()
}

/// Renders the part of a long line around its matches, or its beginning. The note comes first,
/// because even that part may fill the window.
fn long_line(line: &str, found: Option<&Line>) -> Markup {
    let part = match found {
        Some(found) => code::line(&found.text, &found.ranges, &[], 0),
        None => code::line(&line[..line.floor_char_boundary(MAX_LINE_BYTES)], &[], &[], 0),
    };
    let note = "This long line is truncated. To see it all, select Raw or clone the repository.";
    html! { div { p class="note" { (note) } (part) } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outline_of_a_large_file_says_why_it_is_missing() {
        let text = vec![b'\n'; code::MAX_BYTES + 1].into();
        let file = FoundFile { language: "Python".into(), text, ..Default::default() };
        assert!(
            outline(&file).into_string().contains("Not available: the file is too big to parse.")
        );
    }
}
