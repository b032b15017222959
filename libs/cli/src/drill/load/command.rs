//! `ax drill load`, which checks all reads while someone else changes the cluster.

use super::{Load, LoadOptions, Tally};
use crate::drill::{
    probe::Probe,
    report::{Searches, Verdict, print_progress},
    signals::Signals,
};
use ax_api::endpoints::GET_STATUS;
use ax_client::{ApiError, Client};
use ax_terminal::options::parse_duration;
use clap::Args;
use serde::Serialize;
use std::{
    fmt,
    time::{Duration, Instant},
};
use tokio_util::sync::CancellationToken;

#[derive(Debug, Args)]
pub struct LoadArgs {
    /// How long to run. Ctrl-C or SIGTERM ends the load earlier, and also prints the report.
    #[arg(long, value_name = "TIME", default_value = "10m", value_parser = parse_duration)]
    duration: Duration,
    #[command(flatten)]
    options: LoadOptions,
}

#[derive(Debug, Serialize)]
pub struct LoadReport {
    pub verdict: Verdict,
    searches_before: Searches,
    searches_during: Searches,
    reads: Tally,
}

/// Runs the load, and continues after a problem so that the report shows its extent.
pub async fn run(server: &str, args: &LoadArgs) -> Result<LoadReport, ApiError> {
    let refused = |why: String| ApiError::Aborted(format!("cannot start the drill: {why}"));
    let api = &Client::new(server)?;
    let status = api.call(GET_STATUS, []).send().await?;
    let mut probe = Probe::new(api, &args.options.query, &status);
    let searches_before = probe.search_before().await.map_err(refused)?;
    let load = Load::prepare(server, &args.options).await?;
    let mut signals = Signals::install().map_err(|error| refused(error.to_string()))?;

    let (began, done) = (Instant::now(), CancellationToken::new());
    let note = |text: &str| print_progress(began.elapsed(), text);
    note("the load is running");
    let end = async {
        let _ = tokio::time::timeout(args.duration, signals.next()).await; // Either ends the load.
        done.cancel();
    };
    let (searches_during, (), ()) =
        futures::join!(probe.search_until(&done, &note), load.run(&done, &note), end);
    let reads = load.into_tally();
    let has_problems = searches_during.failed > 0 || reads.has_problems();
    let verdict = if has_problems { Verdict::Failed } else { Verdict::Passed };
    Ok(LoadReport { verdict, searches_before, searches_during, reads })
}

impl fmt::Display for LoadReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "# Load: {}", self.verdict)?;
        Searches::write_table(f, &self.searches_before, &self.searches_during)?;
        write!(f, "\n{}", self.reads)
    }
}
