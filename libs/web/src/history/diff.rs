//! Renders the files of a diff, with line numbers and syntax highlighting.

use crate::{
    Visit,
    code::{self, Colours},
    html::{Name, address, number, quantity},
};
use ax_api::{
    history::{DiffBody, DiffHunk, FileDiff},
    patch,
};
use ax_proto::search::Line;
use maud::{Markup, html};

/// Maximum number of lines in a file's diff, if the diff has other files too.
const MAX_LINES: usize = 2_000;
/// Maximum number of lines in a file's diff, if it is the only file.
const MAX_LINES_ALONE: usize = 50_000;
/// Maximum number of bytes shown per line.
const MAX_LINE_BYTES: usize = 4096;

/// Renders one page of a diff. `page` and `revisions` form the links to its other parts.
pub(super) fn render(
    visit: &Visit,
    page: &str,
    revisions: &[(&str, &str)],
    diff: &DiffBody,
) -> Markup {
    let (repo, path) = (visit.params.text("repo"), visit.params.text("path"));
    let link = |path: &str, cursor: &str| {
        address(
            page,
            &[&[("repo", repo)], revisions, &[("path", path), ("cursor", cursor)]].concat(),
        )
    };
    let colours = Colours::for_file();
    html! {
        p class="sum" {
            b { (quantity(diff.num_files, "changed file", "changed files")) }
            @if (diff.files.len() as u64) < diff.num_files { ", " (diff.files.len()) " on this page" }
            @if !path.is_empty() {
                " at " code { (Name(path)) } ". " a href=(link("", "")) { "Show all changed files" }
            }
        }
        @for file in &diff.files {
            @let num_lines = file.hunks.iter().map(|hunk| hunk.lines.len()).sum::<usize>();
            @let language = ax_syntax::detect(patch::path(file), &[]).map_or("", |it| it.name);
            article class="diff" {
                (file_heading(repo, diff, file))
                @if !file.omitted.is_empty() {
                    div class="rest" { "The diff is not shown: " (Name(&file.omitted)) "." }
                } @else if num_lines > MAX_LINES_ALONE {
                    div class="rest" { "This diff is too large. Use " code { "ax diff" } " to print it." }
                } @else if num_lines > MAX_LINES && diff.num_files > 1 && path != patch::path(file) {
                    div class="rest" { a href=(link(patch::path(file), "")) { "Show this large diff" } }
                } @else {
                    @for hunk in &file.hunks { (rows(hunk, language, &colours)) }
                }
            }
        }
        @if let Some(next) = &diff.next {
            p class="more" { a href=(link(path, next)) { "Show the next files" } }
        }
    }
}

fn file_heading(repo: &str, diff: &DiffBody, file: &FileDiff) -> Markup {
    let FileDiff { old_path, new_path, old_mode, new_mode, .. } = file;
    let commit = diff.base.as_ref().filter(|_| new_path.is_empty()).unwrap_or(&diff.commit.id);
    let link = address("/file", &[("repo", repo), ("path", patch::path(file)), ("commit", commit)]);
    html! {
        h2 {
            a class="path" data-result href=(link) { (Name(patch::path(file))) } " "
            @if old_path.is_empty() {
                span class="tag" { "added" }
            } @else if new_path.is_empty() {
                span class="tag" { "deleted" }
            } @else {
                @if old_path != new_path { span class="tag" { "renamed from " (Name(old_path)) } }
                @if old_mode != new_mode {
                    span class="tag" { "mode " (Name(old_mode)) " → " (Name(new_mode)) }
                }
            }
            @if !file.hunks.is_empty() {
                span class="right" { "+" (number(file.num_added)) " −" (number(file.num_removed)) }
            }
        }
    }
}

fn rows(hunk: &DiffHunk, language: &str, colours: &Colours) -> Markup {
    let mut old = (hunk.old_start..).zip(highlight(hunk, '-', language, colours));
    let mut new = (hunk.new_start..).zip(highlight(hunk, '+', language, colours));
    let rows = hunk.lines.iter().map(|line| match line.chars().next() {
        Some('-') => ("change removed", old.next(), None),
        Some('+') => ("change added", None, new.next()),
        Some(' ') => ("change", old.next(), new.next()),
        _ => ("change dim", None, None),
    });
    html! {
        div class="code" {
            @for (class, old, new) in rows {
                div class=(class) {
                    @for side in [&old, &new] { span { @if let Some((number, _)) = side { (number) } } }
                    @match new.or(old) {
                        Some((_, code)) => (code),
                        None => code { "No newline at end of file" },
                    }
                }
            }
        }
    }
}

/// Renders the lines of one side of a hunk. Each side is parsed separately, because a mix of old
/// and new lines is rarely valid code.
fn highlight(hunk: &DiffHunk, sign: char, language: &str, colours: &Colours) -> Vec<Markup> {
    let line = |text: &str| {
        let (shown, rest) = text.split_at(text.floor_char_boundary(MAX_LINE_BYTES));
        let note = if rest.is_empty() { "" } else { " … (line truncated)" };
        Line { text: format!("{shown}{note}"), ..Default::default() }
    };
    let lines: Vec<_> =
        hunk.lines.iter().filter_map(|it| it.strip_prefix([' ', sign])).map(line).collect();
    let (tokens, offsets) = colours.tokenise_lines(language, &lines);
    lines.iter().zip(offsets).map(|(line, at)| code::line(&line.text, &[], &tokens, at)).collect()
}
