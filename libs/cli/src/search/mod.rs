//! The `ax search` command, which prints matching files as they arrive, best first.

mod export;
mod groups;
mod print;
use crate::{ServerArgs, checkout::Checkout, output::OutputArgs, query_args, suggestions::advise};
use ax_api::endpoints::SEARCH_STREAM;
use ax_client::{ApiError, Client, Request, sse::SseParser};
use clap::Args;
use futures::StreamExt;
use print::{Printer, Stop};
use std::process::ExitCode;

/// Arguments of `ax search`.
#[derive(Debug, Args)]
pub struct SearchArgs {
    /// Search query (see docs/reference/query.md). Multiple arguments are joined with spaces. If a query word
    /// looks like one of the flags below, put `--` before the query.
    #[arg(required = true)]
    pub query: Vec<String>,
    /// Print one JSON object per matching file, or per repository or language with `select:`.
    #[arg(long)]
    pub json: bool,
    /// Maximum number of files to print. A `count:` in the query overrides this flag.
    #[arg(long, short = 'n', value_name = "N", conflicts_with = "all")]
    pub limit: Option<u32>,
    /// Print every matching file and every matching line.
    #[arg(long)]
    pub all: bool,
    /// Maximum number of matching lines to print per file [default: 100].
    #[arg(long, value_name = "N")]
    pub lines: Option<u32>,
    /// Maximum number of matching lines to print in total. The file that reaches the limit is
    /// truncated.
    #[arg(long, value_name = "N")]
    pub max_lines: Option<u32>,
    /// Print only the number of matching files and lines.
    #[arg(long, short = 'c')]
    pub count: bool,
    /// Search case-insensitively. Equivalent to `case:no`.
    #[arg(long, short = 'i')]
    pub ignore_case: bool,
    /// Number of context lines to print around each match. A `context:` in the query overrides this
    /// flag.
    #[arg(long, short = 'C', value_name = "N")]
    pub context: Option<u32>,
    /// Wait until the index reaches this version token, so that the results include your own push.
    #[arg(long, value_name = "TOKEN")]
    pub wait_for: Option<String>,
    /// Search timeout, such as `500ms` or `5s`. A `timeout:` in the query overrides this flag.
    #[arg(long, value_name = "TIME")]
    pub timeout: Option<String>,
    /// Bypass the result cache: do not read from it or write to it.
    #[arg(long)]
    pub no_cache: bool,
    /// Write all results in this format, with one row for each matching line. The exit status is 2
    /// if the export is incomplete.
    #[arg(long, value_name = "FORMAT", conflicts_with_all = ["json", "count", "context"])]
    pub export: Option<export::ExportFormat>,
    /// Output options.
    #[command(flatten)]
    pub output: OutputArgs,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs `ax search`. The exit status follows grep: 0 matches found, 1 no matches, 2 error.
pub async fn run(args: SearchArgs) -> ExitCode {
    let mut query = query_args::query(&args.query);
    if args.ignore_case {
        query.insert_str(0, "case:no "); // prepend: a trailing backslash would escape the space
    }
    if let Some(advice) = query_args::advice(&args.query) {
        eprintln!("ax: {advice}");
    }
    let checkout = match find_checkout(&args).await {
        Ok(checkout) => checkout,
        Err(error) => return ax_terminal::out::fail(error),
    };
    if let Some(checkout) = &checkout {
        query = checkout.restrict(&query);
    }
    match search(&args, &query, checkout).await {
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
            ax_terminal::out::suggest_explain(&error.to_string());
            ExitCode::from(2)
        }
    }
}

/// The outcome of a search, which determines the exit status.
#[derive(Default)]
struct Outcome {
    num_files: u64,
    partial: bool,
}

impl Outcome {
    /// Returns the exit status. An empty partial result is an error, because the missing shards
    /// might contain matches.
    fn exit_code(&self) -> ExitCode {
        match (self.num_files, self.partial) {
            (0, true) => ExitCode::from(2),
            (0, false) => ExitCode::from(1),
            _ => ExitCode::SUCCESS,
        }
    }
}

async fn find_checkout(args: &SearchArgs) -> Result<Option<Checkout>, ApiError> {
    if !args.output.local {
        return Ok(None); // creating a client takes milliseconds
    }
    args.output.checkout(&Client::new(&args.server.server)?).await
}

async fn search(
    args: &SearchArgs,
    query: &str,
    checkout: Option<Checkout>,
) -> Result<Outcome, ApiError> {
    if let Some(format) = args.export {
        return export::run(args, query, format).await;
    }
    let api = Client::new(&args.server.server)?;
    let mut printer = Printer::new(args, checkout);
    let outcome = print_stream(&api, request(&api, args, query), &mut printer).await;
    printer.finish(&api).await;
    outcome
}

async fn print_stream(
    api: &Client,
    request: Request<'_, (), String>,
    printer: &mut Printer,
) -> Result<Outcome, ApiError> {
    let response = request.stream().await?;
    let mut parser = SseParser::default();
    let mut bytes = response.bytes_stream();
    while let Some(piece) = bytes.next().await {
        let piece = piece.map_err(|error| api.connection_error(&error))?;
        for event in parser.push(&piece) {
            match printer.event(&event) {
                // A closed pipe, as with `ax search | head`, is not an error.
                Err(Stop::Pipe) => return Ok(Outcome { num_files: 1, partial: false }),
                Err(Stop::Api(error)) => return Err(error),
                Ok(()) => {}
            }
        }
    }
    printer
        .outcome
        .take()
        .ok_or_else(|| ApiError::Unreadable("the stream ended unexpectedly".to_owned()))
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
        // This is the server's maximum for one file (docs/reference/api-routes.md).
        .query_opt("lines", args.lines.or(args.all.then_some(100_000)))
        .query_opt("max_lines", args.max_lines)
        .query_opt("context", args.context)
        .query_opt("wait_for", args.wait_for.as_ref())
        .query_opt("timeout", args.timeout.as_ref())
        .query_opt("cache", args.no_cache.then_some(false))
}

/// Formats the query with carets under the span that an error refers to.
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
    fn carets_mark_the_error_span() {
        let place = point_at("é lnag:c", (3, 8)).unwrap();
        assert_eq!(place, "  é lnag:c\n    ^^^^^");
        assert_eq!(point_at("abc", (3, 3)).unwrap(), "  abc\n     ^");
        assert_eq!(point_at("abc", (9, 10)), None);
    }
}
