//! The `ax trend` command.

use crate::{ServerArgs, output::written};
use ax_api::{endpoints::GET_TREND, trend::TrendBody};
use ax_client::{ApiError, Client};
use ax_terminal::{
    options::parse_duration,
    out::{line, visible},
    table::{self, Align},
};
use clap::Args;

use std::{io::Write as _, process::ExitCode, time::Duration};

/// The characters of a chart, from zero to the highest count.
const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
/// How much longer than the server's time limit to wait for the response.
const GRACE: Duration = Duration::from_secs(30);

/// Arguments of `ax trend`.
#[derive(Debug, Args)]
pub struct TrendArgs {
    /// Query to count, as for `ax search`. Add `branch:NAME` to follow a branch other than the default.
    #[arg(required = true)]
    pub query: Vec<String>,
    /// First date, such as `2026-03-01` or `6 months ago`. Defaults to a year before the last date.
    #[arg(long, value_name = "DATE")]
    pub since: Option<String>,
    /// Last date. Defaults to today.
    #[arg(long, value_name = "DATE")]
    pub until: Option<String>,
    /// Distance between dates. Defaults to the shortest one that gives at most 50 dates.
    #[arg(long, value_parser = ["day", "week", "month", "year"])]
    pub interval: Option<String>,
    /// How long the server may count. Run the command again to continue an incomplete trend.
    #[arg(long, value_name = "DURATION", default_value = "45s", value_parser = parse_duration)]
    pub timeout: Duration,
    /// Print CSV, with one row for each repository and date.
    #[arg(long, conflicts_with = "json")]
    pub csv: bool,
    /// Print one JSON object.
    #[arg(long)]
    pub json: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs `ax trend`. Exit status: 0 matches found, 1 no matches, 2 error or incomplete counts.
pub async fn run(args: TrendArgs) -> Result<ExitCode, ApiError> {
    let api = Client::with_timeout(&args.server.server, args.timeout.saturating_add(GRACE))?;
    let request = api
        .call(GET_TREND, [])
        .query("q", args.query.join(" "))
        .query("timeout", args.timeout.as_millis())
        .query_opt("since", args.since.as_ref())
        .query_opt("until", args.until.as_ref())
        .query_opt("interval", args.interval.as_ref());
    let spinner = crate::spinner::spinner("counting matches");
    let reply = request.send().await;
    spinner.finish_and_clear();
    let trend = reply?;
    if args.json {
        line(&trend.json);
    } else if args.csv {
        written(std::io::stdout().write_all(trend.to_csv().as_bytes()))?;
    } else {
        chart(&trend).iter().for_each(line);
    }
    Ok(ExitCode::from(report(&trend)))
}

/// Returns a table with the first count, a chart and the last count of each repository.
fn chart(trend: &TrendBody) -> Vec<String> {
    let notable = trend.notable();
    let (Some(first), Some(last), false) =
        (trend.dates.first(), trend.dates.last(), notable.is_empty())
    else {
        return Vec::new();
    };
    let mut rows: Vec<_> = notable.iter().map(|(it, values)| row(&it.repo, values)).collect();
    if rows.len() > 1 {
        rows.push(row("(total)", &trend.totals()));
    }
    let unit = format!("matching {}", trend.unit);
    let header: [(&str, Align); 4] = [
        ("repository", Align::Left),
        (first, Align::Right),
        (&unit, Align::Left),
        (last, Align::Right),
    ];
    table::lines(&header, &rows)
}

fn row(name: &str, values: &[Option<u64>]) -> Vec<String> {
    let count = |value: Option<&Option<u64>>| {
        value.copied().flatten().map_or("?".to_owned(), |count| count.to_string())
    };
    vec![visible(name).into_owned(), count(values.first()), bars(values), count(values.last())]
}

/// Draws one character per date. Only zero gets the lowest bar, so that it marks a finished migration.
fn bars(values: &[Option<u64>]) -> String {
    let max = values.iter().flatten().copied().max().unwrap_or_default().max(1);
    let steps = BARS.len() as u64 - 1;
    let bar = |count: u64| BARS[(count * steps).div_ceil(max) as usize];
    values.iter().map(|value| value.map_or('?', bar)).collect()
}

/// Explains an empty or incomplete trend on standard error, and returns the exit status.
fn report(trend: &TrendBody) -> u8 {
    for series in trend.repositories.iter().filter(|series| !series.reason.is_empty()) {
        let message = format!("{}: {}: {}", series.repo, series.code, series.reason);
        eprintln!("ax: results may be incomplete: {}", visible(&message));
    }
    let mut others = trend.coverage.clone();
    others.gaps.retain(|gap| {
        !trend
            .repositories
            .iter()
            .any(|series| series.repo == gap.repo && !series.reason.is_empty())
    });
    crate::suggestions::print_gaps(&others, &trend.missing);
    if trend.repositories.iter().any(|series| series.code == ax_model::Code::QueryDeadline.as_str())
    {
        eprintln!("ax: run the command again to continue, or increase --timeout");
    }
    if trend.num_skipped > 0 {
        eprintln!(
            "ax: skipped {} without that branch",
            ax_common::plural(trend.num_skipped, "repository")
        );
    }
    if trend.partial {
        return 2;
    }
    if trend.repositories.is_empty() {
        eprintln!("ax: the query selects no git repository; check its repo: and set: filters");
    } else if trend.notable().is_empty() {
        eprintln!("ax: no matches at any date; use --since to look further back");
    }
    u8::from(trend.notable().is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chart_distinguishes_zero_from_few_and_from_unknown() {
        assert_eq!(bars(&[None, Some(1000), Some(500), Some(1), Some(0)]), "?█▅▂▁");
        assert_eq!(bars(&[Some(0)]), "▁");
    }
}
