//! `ax perf push`: how long after a push its files are found.
//!
//! A server is started on a copy of the given repository, which itself stays as it is. A push is the move of
//! the branch; the clock runs from there until a search finds every file of it. The pauses between pushes are
//! random: after equal ones, each push would meet the server at the same moment of its polling.

mod imports;
mod repository;

use super::{
    ask::{Query, QueryClient},
    error::PerfError,
    files,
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
    /// A git repository, or a folder, that is copied and pushed to; it is left alone.
    pub repo: PathBuf,
    /// How often is pushed.
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub pushes: u32,
    /// New files in each push.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub files: u32,
    /// Import this repository or folder meanwhile; can be given several times. Pushes end with the imports.
    #[arg(long, value_name = "PATH")]
    pub beside: Vec<PathBuf>,
    /// Write all times as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// Time between two searches for what was pushed.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Files that are not found by then are lost.
const FOUND_WITHIN: Duration = Duration::from_secs(120);
/// Pauses between two pushes, in milliseconds.
const PAUSES: std::ops::Range<u64> = 300..2_000;

/// Runs the command.
pub async fn run(args: PushArgs) -> Result<ExitCode, PerfError> {
    let repository = Repository::copy_of(&args.repo).await?;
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
            break; // no import would go on beside the next push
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
        line(format_args!("beside them {imports} imports, searchable after {seconds:.1} s"));
    }
    Ok(ExitCode::SUCCESS)
}

/// The time since `began` at which all `files` are found.
async fn once_found(
    client: &QueryClient,
    marker: &str,
    files: u64,
    began: Instant,
) -> Result<Duration, PerfError> {
    let query = Query::count(&format!("content:\"{marker}\" case:yes"), Duration::from_secs(10));
    let mut last = "no answer".to_owned();
    while began.elapsed() < FOUND_WITHIN {
        match client.ask(&query).await {
            (Outcome::Answered(report), done) if report.files == files => return Ok(done - began),
            (Outcome::Answered(report), _) => last = format!("{} files found", report.files),
            (Outcome::Failed(code), _) => last = code,
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let within = FOUND_WITHIN.as_secs();
    Err(PerfError::Other(format!(
        "a push of {files} files is not searchable after {within} s: {last}"
    )))
}

fn show(args: &PushArgs, delays: &[Duration]) -> Result<(), PerfError> {
    let micros = |delay: &Duration| u64::try_from(delay.as_micros()).unwrap_or(u64::MAX);
    let times: Vec<u64> = delays.iter().map(micros).collect();
    let figures = latency(&times.iter().copied().collect::<Histogram>());
    line(format_args!(
        "{} pushes of {} files, from the push until all are found:",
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
