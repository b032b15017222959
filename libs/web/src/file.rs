//! The page of one file: numbered lines with the matches of `q`, between the folder tree and the outline.

use crate::{
    Visit,
    code::{self, Colours},
    code_host,
    html::{Html, plural},
    layout::{self, Head},
    log,
    search::matches_in,
    tree::{self, Tree},
    version::{Age, Version, history},
};
use ax_engine::{Stop, matching_lines};
use ax_model::Fault;
use ax_proto::search::{Commit, HistoryPart, Line, SearchOptions};
use ax_query::Atom;
use ax_query_node_search::{leaf::convert, root::FoundFile};
use ax_syntax::{Budget, Definition, Kind};
use ax_telemetry::blocking;
use axum::response::Response;
use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

/// Most lines shown; the raw text has all.
const MAX_LINES: usize = 50_000;
/// Most bytes shown; the raw text has all.
const MAX_BYTES: usize = 4 << 20;
/// Most bytes shown of a line, as the engine does; the raw text has all. Browsers cannot show lines of megabytes.
const MAX_LINE_BYTES: usize = 4096;
/// Lines of a block, which browsers lay out only when it comes into view. The style sheet knows its height.
const BLOCK: u64 = 40;
/// Most definitions of the outline.
const MAX_OUTLINE: usize = 1_000;
/// Most time to find the matches of a version that is not indexed.
const MATCHING_TIME: Duration = Duration::from_secs(1);

/// What the page shows.
struct Shown {
    visit: Visit,
    version: Version,
    /// Lines that match, by number.
    found: HashMap<u64, Line>,
    /// Why there are none of them, if the search failed.
    unsearched: Option<Fault>,
    tree: Tree,
    /// Empty unless it is asked for.
    blame: Result<Vec<Commit>, Fault>,
}

/// Shows the file at `repo` and `path`, in the version of `branch`, `commit` and `blob`.
pub(super) async fn show(visit: Visit) -> Result<Response, Fault> {
    let version = Version::of(&visit).await?;
    let (found, tree, blame) = futures::join!(
        matches(&visit, &version),
        Tree::around(&visit.state.root, &version),
        blame(&visit, &version)
    );
    let unsearched = found.as_ref().err().cloned();
    let found = found.into_iter().flatten().map(|line| (line.number, line)).collect();
    let shown = Shown { visit, version, found, unsearched, tree, blame };
    let write = move || {
        layout::page(
            Head {
                title: &shown.version.path,
                query: shown.visit.query(),
                ..Head::of(&shown.visit.state)
            },
            &shown.body(),
        )
    };
    Ok(blocking(write).await?)
}

/// The lines that match `q`; none without a valid one.
async fn matches(visit: &Visit, version: &Version) -> Result<Vec<Line>, Fault> {
    if version.is_indexed() {
        let options = SearchOptions { max_lines_per_file: MAX_LINES as u32, ..Default::default() };
        let found = matches_in(visit, &version.file.blob, options).await?;
        return Ok(found.map(|file| file.lines).unwrap_or_default());
    }
    let Ok(parsed) = visit.parsed().await else { return Ok(Vec::new()) };
    let file = version.file.clone();
    let find = move || {
        let has_names = parsed.query.atoms().iter().any(|it| matches!(it.0, Atom::Sym { .. }));
        let definitions = if has_names { definitions_of(&file) } else { Vec::new() };
        let stop = Stop::at(Instant::now() + MATCHING_TIME);
        matching_lines(&parsed.query, &file.text, &definitions, MAX_LINES, &stop)
            .map_err(|error| Fault::new(error.code(), error.to_string()))
    };
    Ok(blocking(find).await??.iter().map(convert::line).collect())
}

async fn blame(visit: &Visit, version: &Version) -> Result<Vec<Commit>, Fault> {
    if !visit.params.switch("blame")? {
        return Ok(Vec::new());
    }
    let found = history(visit, HistoryPart::Blame, &version.commit, "").await?;
    let moved =
        || Fault::new(ax_model::Code::NoHistory, "the file is just being indexed; try again");
    (found.blob == version.file.blob).then_some(found.commits).ok_or_else(moved)
}

impl Shown {
    fn body(&self) -> Html {
        let Version { repo, path, branch, file, .. } = &self.version;
        let mut html = Html::default();
        html.raw("<div class=\"viewer\"><div class=\"text\"><div class=\"bar\">");
        tree::crumbs(&mut html, repo, branch, path, "/file");
        self.warnings(&mut html);
        self.actions(&mut html);
        html.raw("</div>");
        match file.skipped.as_str() {
            "" => self.text(&mut html),
            why => {
                _ = html.fill(
                    "<div class=\"box\"><p>The text of this file is left out: <b>{}</b>.</p></div>",
                    &[&why],
                )
            }
        }
        html.raw("</div><section id=\"panel\" aria-label=\"Definitions and uses\" tabindex=\"-1\" hidden></section>");
        self.outline(&mut html);
        self.tree.write(&mut html, &self.version);
        html.raw("</div>");
        html
    }

    fn warnings(&self, html: &mut Html) {
        let (version, query) = (&self.version, self.visit.query());
        if !version.is_indexed() {
            html.raw("<p class=\"box\">This is an earlier version. ");
            let present = version.address("/file", &[("q", query)]);
            match version.age {
                Age::Deleted => html.raw("The file was moved or deleted since.</p>"),
                _ => html.fill("<a href=\"{}\">Show the present one</a></p>", &[&present]),
            };
        }
        if let Age::Instead(why) = &version.age {
            html.raw("<p class=\"box warn\"><b>This is the present version</b>, ");
            html.fill("whose lines may differ from those of the link: {}.</p>", &[why]);
        }
        let stale = self.visit.state.root.stale_sources_of(&version.repo.name);
        if let Some(notice) =
            ax_query_node_search::root::describe_stale(&stale).filter(|_| version.is_indexed())
        {
            html.fill(
                "<p class=\"box warn\"><b>This file may be out of date.</b> {}</p>",
                &[&notice],
            );
        }
        if let Some(why) = &self.unsearched {
            html.fill("<p class=\"box warn\">Matches are not marked: {}.</p>", &[&why.message]);
        }
        if let Err(why) = &self.blame {
            html.fill("<p class=\"box warn\">There is no blame: {}.</p>", &[&why.message]);
        }
    }

    fn actions(&self, html: &mut Html) {
        let (version, matches) = (&self.version, self.found.len() as u64);
        let Version { repo, path, commit, file, .. } = version;
        html.fill("<div class=\"actions\"><span>{}</span><span>", &[&file.language])
            .number(file.num_bytes);
        html.raw(" bytes</span>");
        if matches > 0 {
            html.raw("<span>").number(matches).raw(plural(matches, " line matches", " lines match")).raw(
                " <button class=\"quiet scripted\" data-step=\"-1\" aria-label=\"Previous match\">↑</button> \
                 <button class=\"quiet scripted\" data-step=\"1\" aria-label=\"Next match\">↓</button></span>",
            );
        }
        let pinned = [("commit", commit.as_str()), ("blob", &file.blob)];
        html.fill(
            "<a id=\"permanent\" href=\"{}\">Permanent link</a>",
            &[&version.address("/file", &pinned)],
        );
        let has_history = self.visit.state.history.is_some();
        if has_history && !commit.is_empty() {
            let (blame, text) = if self.blame.as_ref().is_ok_and(Vec::is_empty) {
                ("true", "Blame")
            } else {
                ("", "No blame")
            };
            let link = version.address(
                "/file",
                &[pinned, [("q", self.visit.query()), ("blame", blame)]].concat(),
            );
            html.fill("<a data-lines=\"#LFROM-LTO\" href=\"{}\">{}</a>", &[&link, &text]);
        }
        if has_history && (!commit.is_empty() || version.age == Age::Earlier) {
            html.fill("<a href=\"{}\">History</a>", &[&version.address("/log", &pinned[..1])]);
        }
        if file.skipped.is_empty() && version.is_indexed() {
            html.fill(
                "<a href=\"{}\">Raw</a>",
                &[&version.address("/api/v1/file", &[("raw", "true")])],
            );
        }
        if let Some(link) = code_host::link(&repo.source, commit, path) {
            html.fill(
                "<a id=\"host\" data-lines=\"{}\" href=\"{}\">At {}</a>",
                &[&link.lines, &link.address, &link.host],
            );
        }
        html.raw("</div>");
    }

    fn text(&self, html: &mut Html) {
        let file = &self.version.file;
        let text = String::from_utf8_lossy(&file.text[..file.text.len().min(MAX_BYTES)]);
        let (tokens, mut at) = (Colours::for_file().of_text(&file.language, &text), 0);
        let mut blame = self.blame.iter().flatten().peekable();
        html.fill(
            "<div id=\"source\" class=\"code\" data-name=\"{}\"><div class=\"block\">",
            &[&self.version.address("/name", &[("blob", &file.blob)])],
        );
        for (number, line) in (1u64..).zip(text.split_terminator('\n').take(MAX_LINES)) {
            if let Some(commit) = blame.next_if(|commit| commit.line == number) {
                log::commit(html.raw("<p class=\"commit\">"), &self.version, commit).raw("</p>");
            }
            html.fill(
                "<div class=\"row\" id=\"L{}\"><a tabindex=\"-1\" href=\"#L{}\">{}</a>",
                &[&number, &number, &number],
            );
            let found = self.found.get(&number);
            match line.len() <= MAX_LINE_BYTES {
                true => code::line(html, line, found.map_or(&[], |it| &it.ranges), &tokens, at),
                false => long_line(html, line, found),
            }
            html.raw(if number % BLOCK == 0 {
                "</div></div><div class=\"block\">"
            } else {
                "</div>"
            });
            at += line.len() + 1;
        }
        html.raw("</div></div>");
        if file.text.len() > MAX_BYTES || at < text.len() {
            html.raw("<p class=\"note\">The file is longer than what is shown here. Raw, or the repository, has all of it.</p>");
        }
    }

    fn outline(&self, html: &mut Html) {
        let file = &self.version.file;
        let mut all = definitions_of(file);
        all.retain(|it| !matches!(it.kind, Kind::Field | Kind::Variant));
        if all.is_empty() {
            return;
        }
        html.raw("<nav id=\"outline\" aria-label=\"Outline\"><details open><summary>Outline</summary><ul>");
        let (mut line, mut at) = (1, 0);
        for one in all.iter().take(MAX_OUTLINE) {
            line +=
                file.text[at.min(one.start)..one.start].iter().filter(|it| **it == b'\n').count();
            at = one.start;
            html.raw(if one.container.is_some() { "<li class=\"inner\">" } else { "<li>" });
            html.fill(
                "<a href=\"#L{}\">{} <small>{}</small></a></li>",
                &[&line, &one.name, &one.kind.as_str()],
            );
        }
        if all.len() > MAX_OUTLINE {
            html.fill("<li class=\"note\">and {} more</li>", &[&(all.len() - MAX_OUTLINE)]);
        }
        html.raw("</ul></details></nav>");
    }
}

fn definitions_of(file: &FoundFile) -> Vec<Definition> {
    let budget = Budget { max_bytes: code::MAX_BYTES, timeout: Duration::from_millis(300) };
    let language = ax_syntax::find_language(&file.language);
    let outline = language.and_then(|it| ax_syntax::outline(it, &file.text, &budget).ok()?);
    outline.unwrap_or_default().definitions
}

/// The part of a long line around its matches, or its beginning, after a note, since the part may fill a window.
fn long_line(html: &mut Html, line: &str, found: Option<&Line>) {
    html.raw(
        "<div><p class=\"note\">This is a part of a long line. Raw, or the repository, has all of it.</p>",
    );
    match found {
        Some(found) => code::line(html, &found.text, &found.ranges, &[], 0),
        None => code::line(html, &line[..line.floor_char_boundary(MAX_LINE_BYTES)], &[], &[], 0),
    }
    html.raw("</div>");
}
