//! `ax perf record`: streams the queries that a node receives to a file.

use super::{
    error::PerfError,
    live_queries::{self, Live},
};
use ax_client::Client;
use ax_terminal::options::parse_duration;
use clap::Args;
use futures::{StreamExt, TryStreamExt};
use std::{fs::File, io::Write, path::PathBuf, process::ExitCode, time::Duration};

/// Arguments of `ax perf record`.
#[derive(Debug, Args)]
pub struct RecordArgs {
    /// Node to record queries from. It must be configured with `query_log.live = true`.
    #[arg(long, env = "AX_SERVER", default_value = "http://127.0.0.1:7080", value_name = "URL")]
    pub server: String,
    /// How long to record for.
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = parse_duration)]
    pub seconds: Duration,
    /// File to write the queries to.
    #[arg(long, short, value_name = "FILE")]
    pub output: PathBuf,
}

/// Runs the command.
pub async fn run(args: RecordArgs) -> Result<ExitCode, PerfError> {
    let failed = |error: std::io::Error| {
        PerfError::Other(format!("cannot write {}: {error}", args.output.display()))
    };
    let api = Client::new(&args.server)?;
    let live = live_queries::follow(&api).await?;
    let mut file = File::create(&args.output).map_err(failed)?;
    eprintln!("recording for {} s", args.seconds.as_secs_f64());
    let mut live = Box::pin(live.take_until(tokio::time::sleep(args.seconds)));
    let (mut queries, mut lost) = (0_u64, 0_u64);
    while let Some(told) = live.try_next().await? {
        match told {
            Live::Query(line) => {
                queries += 1;
                file.write_all((line + "\n").as_bytes()).map_err(failed)?; // a single write, so a kill leaves no partial line
            }
            Live::Lost(num) => lost += num,
        }
    }
    eprintln!("wrote {} to {}", ax_common::plural(queries, "query"), args.output.display());
    if lost > 0 {
        eprintln!("queries dropped because they arrived faster than they could be read: {lost}");
    }
    Ok(ExitCode::SUCCESS)
}
