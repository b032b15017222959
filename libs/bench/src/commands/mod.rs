//! `ax perf`: the workbench. Statistics, verdicts and reports are in `ax-perf`; here servers are asked, and
//! files read and written.

mod ask;
mod compare;
mod corpus;
pub mod error;
pub mod files;
mod inspect;
mod live_queries;
mod load_generator;
mod machine;
mod metrics_sampler;
mod places;
mod progress;
mod push;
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
    /// What to do.
    #[command(subcommand)]
    pub action: PerfAction,
}

/// The workbench's commands.
#[derive(Debug, Subcommand)]
pub enum PerfAction {
    /// Measure a server under a workload: latencies, throughput, CPU, memory. See docs/perf.md.
    Run(run::RunArgs),
    /// Compare two results of `run`. Exit status: 0 not worse, 1 worse, 2 cannot tell or bad input.
    Compare(compare::CompareArgs),
    /// Gather the queries that people ask a node, for `replay`.
    Record(record::RecordArgs),
    /// Ask recorded queries again, at their times; with `--shadow` compare two servers' answers.
    Replay(replay::ReplayArgs),
    /// Measure how long after a push its files are found, on a server started for it.
    Push(push::PushArgs),
    /// Draw where a running node spends its time, as a flame graph.
    Inspect(inspect::InspectArgs),
    /// Measure how good the ranking is, and look for better parameters. See docs/relevance.md.
    Relevance(relevance::RelevanceArgs),
}

/// Runs a command. Measuring takes more than one thread: reading one answer must not delay the clock of another.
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
