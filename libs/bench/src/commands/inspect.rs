//! `ax perf inspect`: profiles the CPU or heap usage of a running node.

use super::{error::PerfError, files};
use ax_client::{ApiError, Client, Reply};
use ax_common::format_bytes;
use ax_flamegraph::Measure;
use ax_terminal::{
    options::parse_duration,
    out::{line, visible},
};
use clap::Args;
use serde_json::{Value, json};
use std::{path::PathBuf, process::ExitCode, time::Duration};

/// Arguments of `ax perf inspect`.
#[derive(Debug, Args)]
pub struct InspectArgs {
    /// URL of the node, such as `http://127.0.0.1:7080`. For any role, use the address that serves
    /// health checks and metrics.
    pub node: String,
    /// Profile heap memory instead of CPU time.
    #[arg(long)]
    pub heap: bool,
    /// How long to profile for.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_duration, conflicts_with = "heap")]
    pub seconds: Duration,
    /// File to write the flame graph to.
    #[arg(long, short, value_name = "FILE", default_value = "flame.svg")]
    pub output: PathBuf,
    /// Also write folded stacks to this file, one `a;b;c COUNT` per line. With `--heap`, COUNT is
    /// in bytes.
    #[arg(long, value_name = "FILE")]
    pub folded: Option<PathBuf>,
}

/// Maximum number of functions to print.
const SHOWN: usize = 10;
/// Time allowed after sampling for the node to unwind stacks and resolve symbols.
const READING: Duration = Duration::from_secs(120);

/// Runs the command.
pub async fn run(args: InspectArgs) -> Result<ExitCode, PerfError> {
    let (measure, text, title) = match args.heap {
        true => heap(&args).await?,
        false => time(&args).await?,
    };
    let folded = ax_flamegraph::read(&text);
    files::write(&args.output, &ax_flamegraph::svg(&title, &folded, measure))?;
    if let Some(path) = &args.folded {
        files::write(path, &text)?;
    }
    let total: u64 = folded.values().sum();
    for (name, share) in ax_flamegraph::hottest(&folded, SHOWN) {
        let name = visible(&name);
        match measure {
            Measure::Time | Measure::Fuel => line(format_args!("{:5.1} %  {name}", share * 100.0)),
            Measure::Memory => {
                let bytes = format_bytes((share * total as f64) as u64);
                line(format_args!("{bytes:>9}  {:5.1} %  {name}", share * 100.0));
            }
        }
    }
    if folded.is_empty() {
        eprintln!(
            "no samples: the node was idle, or its heap is smaller than the sampling interval"
        );
    }
    Ok(ExitCode::SUCCESS)
}

async fn time(args: &InspectArgs) -> Result<(Measure, String, String), PerfError> {
    let seconds = args.seconds.as_secs_f64();
    eprintln!("profiling for {seconds} s");
    let api = Client::with_timeout(&args.node, args.seconds + READING)?;
    let answer = stacks(&api, "/debug/profile", json!({ "seconds": seconds })).await?;
    Ok((Measure::Time, answer, format!("{} for {seconds} s", args.node)))
}

async fn heap(args: &InspectArgs) -> Result<(Measure, String, String), PerfError> {
    let answer =
        stacks(&Client::with_timeout(&args.node, READING)?, "/debug/heap", json!({})).await?;
    Ok((Measure::Memory, answer, format!("heap of {}", args.node)))
}

async fn stacks(api: &Client, path: &str, body: Value) -> Result<String, ApiError> {
    #[derive(serde::Deserialize)]
    struct Profile {
        stacks: String,
    }
    let profile: Reply<Profile> =
        api.call_path(ax_api::Method::Post, path).send_body(&body).await?;
    Ok(profile.body.stacks)
}
