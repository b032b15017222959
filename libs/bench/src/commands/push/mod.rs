//! `ax perf push`: measures how long pushed files take to become searchable.
//!
//! The command starts a server on a copy of the given repository, so the original is not modified.
//! Each push is timed from the branch update until a search finds all of its files. The pauses
//! between pushes are random, because with a fixed pause every push would land at the same point in
//! the server's polling cycle.

mod imports;
mod repository;

use super::{
    error::PerfError,
    files,
    query_client::{Query, QueryClient},
    target::Server,
};
use crate::perf::{
    Histogram,
    collect::{Outcome, latency},
    workload::format_micros,
};
use ax_terminal::out::line;
use clap::Args;
use imports::Imports;
use indicatif::{ProgressBar, ProgressStyle};
use rand::{Rng, SeedableRng, rngs::StdRng};
use repository::Repository;
use serde_json::json;
use std::{
    path::PathBuf,
    process::ExitCode,
    time::{Duration, Instant},
};

/// Arguments of `ax perf push`.
#[derive(Debug, Args)]
pub struct PushArgs {
    /// Git repository or directory to benchmark. Pushes go to a copy, so the original is not
    /// modified.
    pub repo: PathBuf,
    /// Number of pushes.
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub pushes: u32,
    /// Number of new files in each push.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub files: u32,
    /// Import this repository or directory during the pushes. Pushing stops when the imports
    /// finish. Can be repeated.
    #[arg(long, value_name = "PATH")]
    pub beside: Vec<PathBuf>,
    /// Write all timings to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// Interval between searches for the pushed files.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// How long to wait for pushed files to become searchable before failing.
const FOUND_WITHIN: Duration = Duration::from_secs(120);
/// Range of the pause between pushes, in milliseconds.
const PAUSES: std::ops::Range<u64> = 300..2_000;

/// Runs the command.
pub async fn run(args: PushArgs) -> Result<ExitCode, PerfError> {
    let repository = Repository::copy_from(&args.repo).await?;
    let server = Server::serving(&[repository.path()]).await?;
    let client = QueryClient::new(&server.url, FOUND_WITHIN)?;
    let mut random = StdRng::seed_from_u64(1);
    let mut delays = Vec::new();
    let bar = ProgressBar::new(args.pushes.into());
    if let Ok(style) = ProgressStyle::with_template("pushing {bar:30} {pos} of {len}, {eta} left") {
        bar.set_style(style);
    }
    let imports = Imports::begin(&server.url, &args.beside)?;
    for push in 0..args.pushes {
        if imports.are_over() {
            break; // further pushes would not overlap with an import
        }
        let marker = format!("axperfpush{:016x}", random.random::<u64>());
        let commit = repository.prepare(push, args.files, &marker).await?;
        tokio::time::sleep(Duration::from_millis(random.random_range(PAUSES))).await;
        let began = Instant::now();
        repository.push(&commit).await?;
        let found = once_found(&client, &marker, args.files.into(), began);
        delays.push(found.await?);
        bar.inc(1);
    }
    bar.finish_and_clear();
    show(&args, &delays)?;
    if let Some(took) = imports.took().await? {
        let (imports, seconds) = (args.beside.len(), took.as_secs_f64());
        line(format_args!("concurrent imports: {imports}, searchable after {seconds:.1} s"));
    }
    Ok(ExitCode::SUCCESS)
}

/// Polls until all `files` are searchable, and returns the time elapsed since `began`.
async fn once_found(
    client: &QueryClient,
    marker: &str,
    files: u64,
    began: Instant,
) -> Result<Duration, PerfError> {
    let query = Query::count(&format!("content:\"{marker}\" case:yes"), Duration::from_secs(10));
    let mut last = "no response".to_owned();
    while began.elapsed() < FOUND_WITHIN {
        match client.ask(&query).await {
            (Outcome::Answered(report), done) if report.files == files => return Ok(done - began),
            (Outcome::Answered(report), _) => last = format!("matching files: {}", report.files),
            (Outcome::Failed(code), _) => last = code,
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let within = FOUND_WITHIN.as_secs();
    let files = ax_common::plural(files, "file");
    Err(PerfError::Other(format!("a push of {files} is not searchable after {within} s: {last}")))
}

fn show(args: &PushArgs, delays: &[Duration]) -> Result<(), PerfError> {
    let micros = |delay: &Duration| u64::try_from(delay.as_micros()).unwrap_or(u64::MAX);
    let times: Vec<u64> = delays.iter().map(micros).collect();
    let figures = latency(&times.iter().copied().collect::<Histogram>());
    line(format_args!(
        "Time from push until searchable (pushes: {}, files per push: {}):",
        delays.len(),
        args.files
    ));
    let rows = [
        ("p50", figures.p50),
        ("p90", figures.p90),
        ("p95", figures.p95),
        ("p99", figures.p99),
        ("max", figures.max),
    ];
    for (name, micros) in rows {
        line(format_args!("  {name}  {:>9}", format_micros(micros as f64)));
    }
    let Some(path) = &args.json else { return Ok(()) };
    let result = json!({"pushes": delays.len(), "files": args.files, "latency_us": figures, "times_us": times});
    files::write(path, &result.to_string())
}
