//! The `ax perf` and `ax shadow` commands. This module sends the queries and does the file I/O.
//! Statistics, verdicts and reports are in the `perf`, `relevance` and `report` modules.

mod compare;
mod corpus;
pub mod error;
pub mod files;
mod inspect;
mod live_queries;
mod load_generator;
mod locations;
mod machine;
mod metrics_sampler;
mod progress;
mod push;
mod query_client;
mod record;
mod relevance;
mod replay;
mod ripgrep;
mod run;
pub mod shadow;
mod target;

use ax_terminal::out::fail;
use clap::{Args, Subcommand};
use std::process::ExitCode;

/// Arguments of `ax perf`.
#[derive(Debug, Args)]
pub struct PerfArgs {
    /// The subcommand to run.
    #[command(subcommand)]
    pub action: PerfAction,
}

/// The subcommands of `ax perf`.
#[derive(Debug, Subcommand)]
pub enum PerfAction {
    /// Measure a server's latency, throughput, CPU and memory under a workload. See docs/guides/load-testing.md.
    Run(run::RunArgs),
    /// Compare two results of `run`. Exit status: 0 no regression, 1 regression, 2 inconclusive or
    /// invalid input.
    Compare(compare::CompareArgs),
    /// Record the queries that a node receives, for use with `replay`.
    Record(record::RecordArgs),
    /// Replay recorded queries with their original timing. With `--shadow`, compare the responses
    /// of two servers.
    Replay(replay::ReplayArgs),
    /// Measure how long pushed files take to become searchable, using a temporary server.
    Push(push::PushArgs),
    /// Profile a running node and write a flame graph.
    Inspect(inspect::InspectArgs),
    /// Measure ranking quality and tune the ranking parameters. See docs/internals/relevance.md.
    Relevance(relevance::RelevanceArgs),
}

/// Runs a subcommand. The runtime is multi-threaded, so that reading one response does not distort
/// the timing of another.
pub fn run(args: PerfArgs) -> ExitCode {
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return fail(error),
    };
    let done = runtime.block_on(async {
        match args.action {
            PerfAction::Run(args) => run::run(args).await,
            PerfAction::Compare(args) => compare::run(&args),
            PerfAction::Record(args) => record::run(args).await,
            PerfAction::Replay(args) => replay::run(args).await,
            PerfAction::Push(args) => push::run(args).await,
            PerfAction::Inspect(args) => inspect::run(args).await,
            PerfAction::Relevance(args) => Ok(relevance::run(&args)),
        }
    });
    match done {
        Ok(code) => code,
        Err(error) => fail(error),
    }
}
