//! The `ax drill` command, which takes down a redundant process and checks that reads are
//! unaffected.

mod catalogue;
mod load;
mod probe;
mod report;
mod run;
mod signals;
#[cfg(test)]
mod tests;
pub use load::{page_content, tool_content};

use crate::ServerArgs;
use ax_client::ApiError;
use ax_terminal::{options::parse_duration, out::line};
use catalogue::Drill;
use clap::{Args, Subcommand, ValueEnum as _};
use load::{LoadOptions, command::LoadArgs};
use serde::Serialize;
use serde_json::json;
use std::{fmt::Display, process::ExitCode, time::Duration};

/// Arguments of `ax drill`.
#[derive(Debug, Args)]
pub struct DrillArgs {
    #[command(subcommand)]
    action: Action,
    /// Print JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the drills, with their requirements and expected results.
    List,
    /// Run a drill and print a Markdown report. Exit status: 0 passed, 1 failed or aborted, 2 not
    /// started.
    ///
    /// By default, the drill drains the process, which requires the admin token or an operator key.
    /// Use --inject to cause a different fault. Ctrl-C or the first failed request aborts the drill.
    /// Kubernetes restarts a drained process automatically; elsewhere, pass a restart command with
    /// --heal.
    Run(RunArgs),
    /// Send every kind of read and check the responses, without injecting a fault. Exit status: 0
    /// passed, 1 failed, 2 not started.
    ///
    /// Run this command during an upgrade or your own failover test. It prints "the load is running"
    /// once it has recorded the expected responses.
    Load(LoadArgs),
}

#[derive(Debug, Args)]
struct RunArgs {
    /// Drill to run.
    name: Drill,
    /// Member ID or `cluster.node` name of the process to take down. By default, the drill picks
    /// one.
    #[arg(long)]
    member: Option<String>,
    /// Shell command that kills, pauses or isolates the process, and then exits. DRILL_MEMBER and
    /// DRILL_NODE are set in its environment.
    #[arg(long, value_name = "COMMAND", requires = "heal")]
    inject: Option<String>,
    /// Shell command that restores the process. It receives the same variables, and also runs if
    /// the drill is aborted.
    #[arg(long, value_name = "COMMAND")]
    heal: Option<String>,
    #[command(flatten)]
    load: LoadOptions,
    /// Timeout for each step: a shell command, the takeover and the recovery.
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = parse_duration)]
    within: Duration,
    /// How long to leave the fault in place after the takeover.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_duration)]
    hold: Duration,
    /// Number of voters in the coordinator quorum, as shown by `ax quorum status`. Not needed with
    /// etcd.
    #[arg(long, value_name = "NUMBER")]
    voters: Option<usize>,
    /// Check the preconditions and print the target process, without changing anything.
    #[arg(long)]
    dry_run: bool,
}

/// Runs `ax drill`.
pub async fn run(args: DrillArgs) -> Result<ExitCode, ApiError> {
    let server = &args.server.server;
    Ok(match &args.action {
        Action::List => {
            list(args.json);
            ExitCode::SUCCESS
        }
        Action::Run(options) => {
            let report = run::run(server, options).await?;
            print(&report, args.json);
            report.verdict.exit_code()
        }
        Action::Load(options) => {
            let report = load::command::run(server, options).await?;
            print(&report, args.json);
            report.verdict.exit_code()
        }
    })
}

fn print(report: &(impl Display + Serialize), as_json: bool) {
    if as_json { line(json!(report)) } else { line(report) }
}

fn list(as_json: bool) {
    let drills: Vec<_> = Drill::value_variants().iter().map(|drill| drill.description()).collect();
    if as_json {
        return line(json!({ "drills": drills }));
    }
    for it in drills {
        line(format!(
            "{}\n  takes down  {}\n  needs       {}\n  expects     {}\n",
            it.name, it.takes, it.needs, it.expects
        ));
    }
    line(
        "Drills only run when `ax status` reports no problems. Try `ax drill run NAME --dry-run`.",
    );
}
