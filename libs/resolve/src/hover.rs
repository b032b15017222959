//! Reads the signature and the doc comment of a definition from its text.

use crate::{
    Hover,
    model::{Def, Dialect, Kind, Model, Span},
};

const MAX_SIGNATURE_LINES: usize = 12;
const MAX_DOCUMENTATION_LINES: usize = 60;
/// Longer lines are cut, in characters.
const MAX_LINE_LEN: usize = 400;

pub(crate) fn describe(model: &Model, def: &Def) -> Hover {
    let start = model.line_start(def.whole.start.min(def.span.start));
    let before = Span { start: 0, end: start }.of(&model.text);
    let documentation = match def.kind {
        Kind::Parameter | Kind::TypeParameter => Vec::new(),
        _ if model.dialect == Dialect::Python => {
            docstring(model, def).unwrap_or_else(|| comment(before, "#"))
        }
        _ if model.dialect == Dialect::Other => {
            [comment(before, "//"), comment(before, "#"), comment(before, "--")].concat()
        }
        _ => comment(before, "//"),
    };
    Hover {
        signature: signature(model, def),
        documentation: join(&documentation, MAX_DOCUMENTATION_LINES),
    }
}

/// Cuts a line to a length that is fit for display.
pub(crate) fn shorten(line: &str) -> &str {
    line.char_indices().nth(MAX_LINE_LEN).map_or(line, |(at, _)| &line[..at])
}

fn signature(model: &Model, def: &Def) -> String {
    let line_start = model.line_start(def.span.start);
    let is_parameter = matches!(def.kind, Kind::Parameter | Kind::TypeParameter);
    let start = if is_parameter { def.whole.start } else { line_start };
    let header = Span { start, end: def.header_end.max(def.span.end) }.of(&model.text);
    // A variable in a pattern has no extent of its own.
    let header = if def.whole == def.span && !is_parameter { model.line(start) } else { header };
    let lines = header.lines().take_while(|line| !is_python_comment(model, line));
    let is_python_block = model.dialect == Dialect::Python && def.body.is_some();
    let text = join(&lines.collect::<Vec<_>>(), MAX_SIGNATURE_LINES);
    text.trim_end_matches(|c| matches!(c, ' ' | ';' | '{') || c == ':' && is_python_block)
        .to_owned()
}

fn is_python_comment(model: &Model, line: &str) -> bool {
    model.dialect == Dialect::Python && line.trim_start().starts_with('#')
}

/// Joins the first lines, without their common indentation.
fn join(lines: &[&str], max_lines: usize) -> String {
    let indentation = |line: &&str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let common =
        lines.iter().filter(|line| !line.trim().is_empty()).map(indentation).min().unwrap_or(0);
    let lines = lines
        .iter()
        .take(max_lines)
        .map(|line| shorten(line.get(common..).unwrap_or_default().trim_end()));
    lines.collect::<Vec<_>>().join("\n").trim().to_owned()
}

/// Returns the lines of the comment at the end of `before`, without their markers.
fn comment<'t>(before: &'t str, marker: &str) -> Vec<&'t str> {
    let is_attribute = |line: &&str| {
        line.starts_with('@') || line.starts_with("#[") || line.starts_with("template")
    };
    let mut lines = before
        .lines()
        .rev()
        .map(str::trim)
        .take(4 * MAX_DOCUMENTATION_LINES)
        .skip_while(is_attribute)
        .peekable();
    let mut found = Vec::new();
    if marker == "//" && lines.peek().is_some_and(|line| line.ends_with("*/")) {
        for line in lines {
            if line.contains("/*") && !line.starts_with("/*") {
                // The comment follows code, and belongs to that code.
                return Vec::new();
            }
            found.push(
                line.trim_end_matches("*/").trim_start_matches("/*").trim_start_matches(['*', '!']),
            );
            if line.starts_with("/*") {
                break;
            }
        }
    } else {
        let marked = lines.map_while(|line| line.strip_prefix(marker));
        found.extend(marked.map(|line| line.trim_start_matches(['/', '!', ':', '-'])));
    }
    found.reverse();
    found
}

fn docstring<'t>(model: &'t Model, def: &Def) -> Option<Vec<&'t str>> {
    let body =
        Span { start: def.header_end, end: def.whole.end }.of(&model.text).trim_start_matches('r');
    let quotes = ["\"\"\"", "'''", "\""].into_iter().find(|quotes| body.starts_with(quotes))?;
    let (text, _) = body[quotes.len()..].split_once(quotes)?;
    // The first line follows the quotes, so only the others are indented.
    let indentation =
        model.line(def.header_end).len() - model.line(def.header_end).trim_start().len();
    let unindent = |line: &'t str| {
        line.split_at_checked(indentation)
            .filter(|(start, _)| start.trim().is_empty())
            .map_or(line, |(_, rest)| rest)
    };
    Some(text.lines().map(unindent).collect())
}
