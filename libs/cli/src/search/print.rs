//! Prints search results to a terminal or pipe as they arrive.

use super::{Outcome, SearchArgs};
use crate::suggestions;
use ax_api::search::{FileBody, GroupBody, LineBody, SummaryBody};
use ax_client::{ApiError, Reply, sse::SseEvent};
use ax_terminal::{
    out::visible,
    style::{Styles, paint},
};
use serde::de::DeserializeOwned;

use std::io::{self, IsTerminal, Write};

/// The reason why printing stopped early.
pub enum Stop {
    /// Writing to standard output failed, usually because the pipe was closed.
    Pipe,
    /// The server returned an error or an invalid response.
    Api(ApiError),
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::BrokenPipe {
            Self::Pipe
        } else {
            Self::Api(ApiError::Aborted(format!("cannot write to standard output: {error}")))
        }
    }
}

/// Prints search events as they arrive.
pub struct Printer {
    json: bool,
    count: bool,
    headings: bool,
    styles: Styles,
    out: io::BufWriter<io::Stdout>,
    /// Whether `--max-lines` was given.
    bounds_lines: bool,
    /// Whether the query contains `count:`.
    counts: bool,
    /// Number of files with more matching lines than were printed.
    num_cut: u64,
    /// Set when the summary arrives.
    pub outcome: Option<Outcome>,
}

impl Printer {
    /// Creates a printer for the given arguments.
    pub fn new(args: &SearchArgs) -> Self {
        Self {
            json: args.json,
            count: args.count,
            headings: io::stdout().is_terminal(),
            styles: Styles::for_stdout(),
            out: io::BufWriter::new(io::stdout()),
            bounds_lines: args.max_lines.is_some(),
            counts: args.query.iter().any(|word| word.contains("count:")),
            num_cut: 0,
            outcome: None,
        }
    }

    /// Prints one event.
    pub fn event(&mut self, event: &SseEvent) -> Result<(), Stop> {
        match event.name.as_str() {
            "file" => {
                let file = read(&event.data)?;
                self.num_cut += u64::from(is_cut(&file));
                match self.json {
                    true => writeln!(self.out, "{}", event.data)?,
                    false => self.file(&file)?,
                }
            }
            "summary" => self.summary(&Reply::from_json(read(&event.data)?).map_err(Stop::Api)?)?,
            "error" => {
                let refusal = serde_json::from_str(&event.data);
                let refusal = refusal.map_err(|error| unreadable(&error))?;
                return Err(Stop::Api(ApiError::Refused(Box::new(refusal))));
            }
            _ => {} // ignore events added by newer servers
        }
        self.out.flush()?;
        Ok(())
    }

    fn file(&mut self, file: &FileBody) -> io::Result<()> {
        // Escape in a pipe too: a newline in a path would look like another match.
        let name = format!("{}:{}", file.repo, file.path);
        let name = visible(&name);
        let lines = &file.lines;
        if self.headings || lines.is_empty() {
            writeln!(self.out, "{}", paint(self.styles.path, &name))?;
        }
        for line in lines {
            self.line(&name, line)?;
        }
        if self.headings {
            writeln!(self.out)?;
        }
        Ok(())
    }

    /// Prints a line. As in grep, the line number is followed by `:` for a match and `-` for
    /// context.
    fn line(&mut self, name: &str, line: &LineBody) -> io::Result<()> {
        let ranges: Vec<_> =
            line.ranges.iter().map(|&(start, end)| (start as usize, end as usize)).collect();
        let mark = if ranges.is_empty() { '-' } else { ':' };
        if !self.headings {
            write!(self.out, "{name}{mark}")?;
        }
        let number = paint(self.styles.number, &line.number.to_string());
        let text = highlight(&line.text, &ranges, self.styles, self.headings);
        writeln!(self.out, "{number}{mark}{text}")
    }

    /// Prints the counts for one repository or language of a `select:` query.
    fn group(&mut self, group: &GroupBody) -> io::Result<()> {
        let name = &group.name;
        let name = if name.is_empty() { "(no known language)" } else { &visible(name) };
        let totals = self.format_totals(group.num_files, group.num_lines);
        writeln!(self.out, "{}: {totals}", paint(self.styles.path, name))
    }

    /// Formats the numbers of matching files and lines.
    fn format_totals(&self, files: u64, lines: u64) -> String {
        if self.headings {
            format!("{}, {}", ax_common::plural(files, "file"), ax_common::plural(lines, "line"))
        } else {
            // Scripts parse "N files, M lines", so piped output keeps the plural even for 1.
            format!("{files} files, {lines} lines")
        }
    }

    fn summary(&mut self, summary: &Reply<SummaryBody>) -> io::Result<()> {
        let (files, lines) = (summary.num_files, summary.num_lines);
        let partial = summary.partial;
        let more = summary.more;
        let least = if more { "at least " } else { "" };
        if !self.count {
            for (group, json) in summary.groups.iter().zip(summary.json_items("groups")) {
                if self.json { writeln!(self.out, "{json}")? } else { self.group(group)? }
            }
        }
        if self.count && self.json {
            writeln!(self.out, "{}", summary.json)?;
        } else if self.count {
            let totals = self.format_totals(files, lines);
            writeln!(self.out, "{least}{totals}")?;
        } else if self.headings {
            let seconds = summary.elapsed_us as f64 / 1e6;
            let note = format!(
                "{least}{}, {} in {seconds:.3} s",
                ax_common::plural(files, "file"),
                ax_common::plural(lines, "line")
            );
            writeln!(self.out, "{}", paint(self.styles.faint, &note))?;
        }
        self.out.flush()?;
        if !self.count {
            self.print_truncation_notice(more);
        }
        suggestions::print_missing_shards(&summary.missing, &summary.shards);
        suggestions::print_suggestions(&summary.advice);
        self.outcome = Some(Outcome { num_files: files, partial });
        Ok(())
    }

    /// Reports that the output was truncated, and how to see the rest.
    fn print_truncation_notice(&self, more: bool) {
        if more && self.bounds_lines {
            eprintln!("ax: there are more results; increase --max-lines to see them");
            return;
        } else if more && self.counts {
            eprintln!("ax: there are more results; increase count: in the query to see them");
        } else if more {
            eprintln!("ax: there are more results; use --limit N or --all to see them");
        }
        let files = match self.num_cut {
            0 => return,
            1 => "1 file has",
            num => &format!("{num} files have"),
        };
        eprintln!("ax: {files} more matching lines; use --lines N to show N lines per file");
    }
}

/// Checks whether the file has more matching lines than the response includes.
fn is_cut(file: &FileBody) -> bool {
    let lines = &file.lines;
    let listed = lines.iter().filter(|line| !line.ranges.is_empty()).count() as u64;
    listed > 0 && file.num_matched_lines > listed
}

fn read<T: DeserializeOwned>(data: &str) -> Result<T, Stop> {
    serde_json::from_str(data).map_err(|error| unreadable(&error))
}

fn unreadable(error: &serde_json::Error) -> Stop {
    Stop::Api(ApiError::Unreadable(error.to_string()))
}

/// Highlights the matches, ignoring invalid ranges. For a terminal, strips a trailing carriage
/// return and escapes control characters. For a pipe, leaves the text unchanged.
fn highlight(text: &str, ranges: &[(usize, usize)], styles: Styles, to_terminal: bool) -> String {
    let text = if to_terminal { text.strip_suffix('\r').unwrap_or(text) } else { text };
    let shown = |text: &'_ str| match to_terminal {
        true => visible(text).into_owned(),
        false => text.to_owned(),
    };
    let mut out = String::with_capacity(text.len());
    let mut done = 0;
    for (start, end) in ranges {
        let (Some(before), Some(hit)) = (text.get(done..*start), text.get(*start..*end)) else {
            continue;
        };
        out.push_str(&shown(before));
        out.push_str(&paint(styles.hit, &shown(hit)));
        done = *end;
    }
    out.push_str(&shown(&text[done..]));
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn piped_text_is_unchanged() {
        let plain = |text, ranges| highlight(text, ranges, Styles::default(), false);
        assert_eq!(plain("let x = 1;", &[(4, 5)]), "let x = 1;");
        assert_eq!(plain("é", &[(1, 9)]), "é");
        assert_eq!(plain("a\x1b]0;x\x07b\r", &[(0, 1)]), "a\x1b]0;x\x07b\r", "as grep does");
    }

    #[test]
    fn control_characters_are_escaped_on_a_terminal() {
        let shown = highlight("a\x1b]0;x\x07\tb\r", &[(1, 3)], Styles::default(), true);
        assert_eq!(shown, "a\\u{1b}]0;x\\u{7}\tb");
    }
}
