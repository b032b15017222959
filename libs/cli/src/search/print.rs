//! Files on a terminal or in a pipe, as they arrive.

use super::{Outcome, SearchArgs};
use crate::advice;
use ax_api::search::{FileBody, GroupBody, LineBody, SummaryBody};
use ax_client::{ApiError, Reply, sse::SseEvent};
use ax_terminal::{
    out::visible,
    style::{Styles, paint},
};
use serde::de::DeserializeOwned;
use serde_json::json;
use std::io::{self, IsTerminal, Write};

/// Why printing ends early.
pub enum Stop {
    /// Nobody reads standard output any more.
    Pipe,
    /// The answer is an error.
    Api(ApiError),
}

impl From<io::Error> for Stop {
    fn from(_: io::Error) -> Self {
        Self::Pipe
    }
}

/// Prints events as they come.
pub struct Printer {
    json: bool,
    count: bool,
    headings: bool,
    styles: Styles,
    out: io::BufWriter<io::Stdout>,
    /// `--max-lines` was given.
    bounds_lines: bool,
    /// The query itself says how many.
    counts: bool,
    /// Files of which not all matching lines were printed.
    num_cut: u64,
    /// Known after the summary.
    pub outcome: Option<Outcome>,
}

impl Printer {
    /// A printer for what was asked.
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

    /// Prints what an event holds.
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
            _ => {} // an event of a newer server
        }
        self.out.flush()?;
        Ok(())
    }

    fn file(&mut self, file: &FileBody) -> io::Result<()> {
        // Also in a pipe: a line break in a path would read as another match.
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

    /// A matched line has a colon after its number, a line of context a dash, as grep does it.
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

    /// A repository or a language that the query selects.
    fn group(&mut self, group: &GroupBody) -> io::Result<()> {
        if self.json {
            return writeln!(self.out, "{}", json!(group));
        }
        let name = &group.name;
        let name = if name.is_empty() { "(no known language)" } else { &visible(name) };
        let (files, lines) = (&group.num_files, &group.num_lines);
        writeln!(self.out, "{}: {files} files, {lines} lines", paint(self.styles.path, name))
    }

    fn summary(&mut self, summary: &Reply<SummaryBody>) -> io::Result<()> {
        let (files, lines) = (summary.num_files, summary.num_lines);
        let partial = summary.partial;
        let more = summary.more;
        let least = if more { "at least " } else { "" };
        for group in if self.count { &[][..] } else { &summary.groups } {
            self.group(group)?;
        }
        if self.count && self.json {
            writeln!(self.out, "{}", summary.json)?;
        } else if self.count {
            writeln!(self.out, "{least}{files} files, {lines} lines")?;
        } else if self.headings {
            let seconds = summary.elapsed_us as f64 / 1e6;
            let note = format!("{least}{files} files, {lines} lines in {seconds:.3} s");
            writeln!(self.out, "{}", paint(self.styles.faint, &note))?;
        }
        self.out.flush()?;
        if !self.count {
            self.tell_of_more(more);
        }
        advice::print_missing_shards(&summary.missing);
        advice::tell(&summary.advice);
        self.outcome = Some(Outcome { num_files: files, partial });
        Ok(())
    }

    /// Says what matches beside what was printed, and how to get it.
    fn tell_of_more(&self, more: bool) {
        if more && self.bounds_lines {
            eprintln!("ax: there are more; a larger --max-lines shows them");
            return;
        } else if more && self.counts {
            eprintln!("ax: there are more; the query's own count: says how many are shown");
        } else if more {
            eprintln!("ax: there are more; --limit N shows N of them, --all shows all");
        }
        let files = match self.num_cut {
            0 => return,
            1 => "1 file has",
            num => &format!("{num} files have"),
        };
        eprintln!("ax: {files} more matching lines; --lines N shows N of each file");
    }
}

/// Whether the file has more matching lines than are listed.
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

/// Colours the matches; ranges that do not fit the text are left out. For a terminal, what would steer
/// it is spelt out, but for the carriage return that ends a line; a pipe gets the text as it is.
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
    fn plain_text_stays_as_it_is() {
        let plain = |text, ranges| highlight(text, ranges, Styles::default(), false);
        assert_eq!(plain("let x = 1;", &[(4, 5)]), "let x = 1;");
        assert_eq!(plain("é", &[(1, 9)]), "é");
        assert_eq!(plain("a\x1b]0;x\x07b\r", &[(0, 1)]), "a\x1b]0;x\x07b\r", "as grep does");
    }

    #[test]
    fn a_file_does_not_steer_the_terminal() {
        let shown = highlight("a\x1b]0;x\x07\tb\r", &[(1, 3)], Styles::default(), true);
        assert_eq!(shown, "a\\u{1b}]0;x\\u{7}\tb");
    }
}
