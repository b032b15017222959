//! `ax search`: prints files as they arrive, best first.

mod print;
use crate::{ServerArgs, advice::advise, query_args};
use ax_api::endpoints::SEARCH_STREAM;
use ax_client::{ApiError, Client, Request, sse::SseParser};
use clap::Args;
use futures::StreamExt;
use print::{Printer, Stop};
use std::process::ExitCode;

/// Arguments of `ax search`.
#[derive(Debug, Args)]
pub struct SearchArgs {
    /// Query; several words are joined by spaces. See docs/query.md. Put `--` before a query in which a word
    /// begins like one of the flags below.
    #[arg(required = true)]
    pub query: Vec<String>,
    /// One JSON object per matching file; per repository or language with `select:`.
    #[arg(long)]
    pub json: bool,
    /// Most files to print. What the query itself says counts instead, as in `count:100`; so do its
    /// `context:` and `timeout:`.
    #[arg(long, short = 'n', value_name = "N", conflicts_with = "all")]
    pub limit: Option<u32>,
    /// Every matching file, with every matching line.
    #[arg(long)]
    pub all: bool,
    /// Most matching lines to print of each file [default: 100].
    #[arg(long, value_name = "N")]
    pub lines: Option<u32>,
    /// Most matching lines to print in all; the file that passes it is cut.
    #[arg(long, value_name = "N")]
    pub max_lines: Option<u32>,
    /// Print only how many files and lines match.
    #[arg(long, short = 'c')]
    pub count: bool,
    /// Find letters in either case, as `case:no` does.
    #[arg(long, short = 'i')]
    pub ignore_case: bool,
    /// Lines of context around each match.
    #[arg(long, short = 'C', value_name = "N")]
    pub context: Option<u32>,
    /// Version token to wait for, so that your own push is seen.
    #[arg(long, value_name = "TOKEN")]
    pub wait_for: Option<String>,
    /// Deadline, as in `500ms` or `5s`.
    #[arg(long, value_name = "TIME")]
    pub timeout: Option<String>,
    /// Search anew, whatever answers are kept, and keep none of this.
    #[arg(long)]
    pub no_cache: bool,
    /// Where to search.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Searches and prints. Exit status as grep's: 0 found, 1 nothing found, 2 error.
pub async fn run(args: SearchArgs) -> ExitCode {
    let mut query = query_args::query(&args.query);
    if args.ignore_case {
        query.insert_str(0, "case:no "); // behind it, a backslash at its end would escape the space
    }
    if let Some(advice) = query_args::advice(&args.query) {
        eprintln!("ax: {advice}");
    }
    match search(&args, &query).await {
        Ok(outcome) => outcome.exit_code(),
        Err(error) => {
            eprintln!("ax: {error}");
            if let ApiError::Refused(refusal) = &error
                && let Some((start, end)) = refusal.span
            {
                point_at(&query, (start, end)).iter().for_each(|place| eprintln!("{place}"));
                for meant in ax_query::corrections(&query, start..end, &refusal.hint) {
                    eprintln!("{}", advise(&format!("{}:", meant.why), &meant.query));
                }
            }
            ExitCode::from(2)
        }
    }
}

/// How a search ended.
#[derive(Default)]
struct Outcome {
    num_files: u64,
    partial: bool,
}

impl Outcome {
    /// Nothing found in a partial answer is an error: what is missing might hold it.
    fn exit_code(&self) -> ExitCode {
        match (self.num_files, self.partial) {
            (0, true) => ExitCode::from(2),
            (0, false) => ExitCode::from(1),
            _ => ExitCode::SUCCESS,
        }
    }
}

async fn search(args: &SearchArgs, query: &str) -> Result<Outcome, ApiError> {
    let api = Client::new(&args.server.server)?;
    let response = request(&api, args, query).stream().await?;
    let mut printer = Printer::new(args);
    let mut parser = SseParser::default();
    let mut bytes = response.bytes_stream();
    while let Some(piece) = bytes.next().await {
        let piece = piece.map_err(|error| api.connection_error(&error))?;
        for event in parser.push(&piece) {
            match printer.event(&event) {
                // The reader of a pipe went away, as `head` does: that is no error.
                Err(Stop::Pipe) => return Ok(Outcome { num_files: 1, partial: false }),
                Err(Stop::Api(error)) => return Err(error),
                Ok(()) => {}
            }
        }
    }
    printer.outcome.ok_or_else(|| ApiError::Unreadable("the answer ended early".to_owned()))
}

fn request<'a>(api: &'a Client, args: &SearchArgs, query: &str) -> Request<'a, (), String> {
    if let Some(timeout) = &args.timeout {
        ax_terminal::options::warn_without_unit(timeout, "milliseconds", "ms");
    }
    api.call(SEARCH_STREAM, [])
        .query("q", query)
        .query_opt("limit", args.limit)
        .query_opt("all", args.all.then_some(true))
        .query_opt("count", args.count.then_some(true))
        // This is the server's maximum for one file (docs/api.md).
        .query_opt("lines", args.lines.or(args.all.then_some(100_000)))
        .query_opt("max_lines", args.max_lines)
        .query_opt("context", args.context)
        .query_opt("wait_for", args.wait_for.as_ref())
        .query_opt("timeout", args.timeout.as_ref())
        .query_opt("cache", args.no_cache.then_some(false))
}

/// The query, and carets under the place that a fault names.
fn point_at(query: &str, (start, end): (usize, usize)) -> Option<String> {
    let before = query.get(..start)?;
    let there = query.get(start..end.min(query.len())).unwrap_or_default();
    let (indent, carets) = (before.chars().count(), there.chars().count().max(1));
    Some(format!("  {query}\n  {}{}", " ".repeat(indent), "^".repeat(carets)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_points_at_its_place() {
        let place = point_at("é lnag:c", (3, 8)).unwrap();
        assert_eq!(place, "  é lnag:c\n    ^^^^^");
        assert_eq!(point_at("abc", (3, 3)).unwrap(), "  abc\n     ^");
        assert_eq!(point_at("abc", (9, 10)), None);
    }
}
