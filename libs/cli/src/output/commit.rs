//! Prints a commit that a history search found.

use crate::output::highlight::highlight;
use ax_api::search::{FileBody, LineBody};
use ax_common::dates;
use ax_terminal::{
    out::visible,
    style::{Styles, paint},
};
use std::io::{self, Write};

/// Prints a line about the commit, and then its matches. Without `headings`, every line starts with
/// the repository and the commit, so that it makes sense by itself.
pub fn print(
    out: &mut impl Write,
    result: &FileBody,
    styles: Styles,
    headings: bool,
    escapes: bool,
) -> io::Result<()> {
    let Some(found) = &result.history else { return Ok(()) };
    let text = |line: &LineBody| {
        let ranges: Vec<_> =
            line.ranges.iter().map(|&(start, end)| (start as usize, end as usize)).collect();
        highlight(&line.text, &ranges, styles, escapes)
    };
    let name = paint(styles.path, &format!("{}@{:.12}", visible(&result.repo), result.commit));
    let (first, body) =
        found.message.split_at(found.message.partition_point(|line| line.number == 1));
    let subject = first.first().map_or_else(|| visible(&found.subject).into_owned(), text);
    let origin = format!("{} {}:", dates::format(result.committed_at_ms), visible(&found.author));
    writeln!(out, "{name} {} {subject}", paint(styles.faint, &origin))?;
    let start = if headings { "  ".to_owned() } else { format!("{name}:") };
    body.iter().try_for_each(|line| writeln!(out, "{start} {}", text(line)))?;
    for file in &found.files {
        let path = format!("{start}{}", visible(&file.path));
        if headings || file.lines.is_empty() {
            writeln!(out, "{path}")?;
        }
        let start = if headings { "    ".to_owned() } else { format!("{path}:") };
        for change in &file.lines {
            let style = if change.removed { styles.warn } else { styles.number };
            let number = paint(style, &format!("{}:{}", change.line.number, change.sign()));
            writeln!(out, "{start}{number}{}", text(&change.line))?;
        }
    }
    if headings { writeln!(out) } else { Ok(()) }
}
