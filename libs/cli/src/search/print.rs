//! Prints search results to a terminal or pipe as they arrive.

use super::{Outcome, SearchArgs, groups::group_files};
use crate::{
    checkout::Checkout,
    output::{Formatter, pager::Pager},
    suggestions,
};
use ax_api::search::{FileBody, GroupBody, SummaryBody};
use ax_client::{ApiError, Client, Reply, sse::SseEvent};
use ax_terminal::{
    out::{visible, visible_json},
    style::paint,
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
    is_terminal: bool,
    formatter: Formatter,
    out: Pager,
    /// The files so far, if they are grouped. A group is complete only when all files have arrived.
    held: Option<Vec<FileBody>>,
    /// Whether `--max-lines` was given.
    bounds_lines: bool,
    /// Whether the query contains `count:`.
    counts: bool,
    /// Number of files with more matching lines than were printed.
    num_cut: u64,
    /// The kind of result: `file` or `commit`.
    noun: &'static str,
    /// Set when the summary arrives.
    pub outcome: Option<Outcome>,
}

impl Printer {
    /// Creates a printer for the given arguments.
    pub fn new(args: &SearchArgs, checkout: Option<Checkout>) -> Self {
        let mut formatter = Formatter::new(&args.output, &args.server.server, checkout);
        let query = crate::query_args::query(&args.query);
        formatter.set_query(&query);
        let is_history = ax_query::mentions_history(&query)
            && ax_query::interpret(&query, &Default::default())
                .is_ok_and(|it| it.query.shape.history.is_some());
        let lists_all = args.all || is_history || args.output.show_branch || args.output.local;
        Self {
            held: (formatter.headings && !lists_all).then(Vec::new),
            json: args.json,
            count: args.count,
            is_terminal: io::stdout().is_terminal(),
            formatter,
            out: args.output.pager(args.json),
            bounds_lines: args.max_lines.is_some(),
            counts: args.query.iter().any(|word| word.contains("count:")),
            num_cut: 0,
            noun: if is_history { "commit" } else { "file" },
            outcome: None,
        }
    }

    /// Prints one event.
    pub fn event(&mut self, event: &SseEvent) -> Result<(), Stop> {
        match event.name.as_str() {
            "file" => {
                let file: FileBody = read(&event.data)?;
                if self.json {
                    self.num_cut += u64::from(file.has_more_lines());
                    writeln!(self.out, "{}", visible_json(&event.data))?;
                } else if let Some(held) = &mut self.held {
                    held.push(file);
                } else {
                    self.file(&file, &[])?;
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

    /// Shows the results that arrived before an error, and names the branches of the results.
    pub async fn finish(&mut self, api: &Client) {
        let _ = self.held_files(true);
        let _ = self.out.finish(); // `event` has already reported any write error
        self.formatter.notes.print(api).await;
    }

    fn file(&mut self, file: &FileBody, footer: &[String]) -> io::Result<()> {
        self.num_cut += u64::from(file.has_more_lines());
        self.formatter.file_with_footer(&mut self.out, file, footer)
    }

    /// Prints the files that were held back, with one result for each group.
    fn held_files(&mut self, has_more: bool) -> io::Result<()> {
        let files = self.held.take().unwrap_or_default();
        let groups = group_files(&files);
        for group in &groups {
            self.file(group.file, &group.footer(has_more))?;
        }
        if groups.len() < files.len() {
            let hint = "use --show-branch to see every version and copy";
            writeln!(self.out, "{}", paint(self.formatter.styles.faint, hint))?;
        }
        Ok(())
    }

    /// Prints the counts for one repository or language of a `select:` query.
    fn group(&mut self, group: &GroupBody) -> io::Result<()> {
        let name = &group.name;
        let name = if name.is_empty() { "(no known language)" } else { &visible(name) };
        let totals = self.format_totals(group.num_files, group.num_lines);
        writeln!(self.out, "{}: {totals}", paint(self.formatter.styles.path, name))
    }

    /// Formats the numbers of matching files and lines.
    fn format_totals(&self, files: u64, lines: u64) -> String {
        if self.is_terminal {
            format!("{}, {}", ax_common::plural(files, self.noun), ax_common::plural(lines, "line"))
        } else {
            // Scripts parse "N files, M lines", so piped output keeps the plural even for 1.
            format!("{files} {}s, {lines} lines", self.noun)
        }
    }

    fn summary(&mut self, summary: &Reply<SummaryBody>) -> io::Result<()> {
        let (files, lines) = (summary.num_files, summary.num_lines);
        let partial = summary.partial;
        let more = summary.more;
        let least = if more { "at least " } else { "" };
        self.held_files(more || partial)?;
        if !self.count {
            for (group, json) in summary.groups.iter().zip(summary.json_items("groups")) {
                if self.json {
                    writeln!(self.out, "{}", visible_json(&json.to_string()))?
                } else {
                    self.group(group)?
                }
            }
        }
        self.formatter.omitted_versions(&mut self.out)?;
        if self.count && self.json {
            writeln!(self.out, "{}", visible_json(&summary.json.to_string()))?;
        } else if self.count {
            let totals = self.format_totals(files, lines);
            writeln!(self.out, "{least}{totals}")?;
        } else if self.is_terminal && self.formatter.headings {
            let seconds = summary.elapsed_us as f64 / 1e6;
            let note = format!(
                "{least}{}, {} in {seconds:.3} s",
                ax_common::plural(files, self.noun),
                ax_common::plural(lines, "line")
            );
            writeln!(self.out, "{}", paint(self.formatter.styles.faint, &note))?;
        }
        self.out.finish()?;
        if !self.count {
            self.print_truncation_notice(more);
        }
        suggestions::print_gaps(&summary.coverage, &summary.missing);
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
        let noun = self.noun;
        let files = match self.num_cut {
            0 => return,
            1 => format!("1 {noun} has"),
            num => format!("{num} {noun}s have"),
        };
        eprintln!("ax: {files} more matching lines; use --lines N to show N lines per {noun}");
    }
}

fn read<T: DeserializeOwned>(data: &str) -> Result<T, Stop> {
    serde_json::from_str(data).map_err(|error| unreadable(&error))
}

fn unreadable(error: &serde_json::Error) -> Stop {
    Stop::Api(ApiError::Unreadable(error.to_string()))
}
