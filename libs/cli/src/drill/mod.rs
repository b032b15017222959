//! The `ax drill` command, which takes down a redundant process and checks that searches are
//! unaffected.

mod catalogue;
mod probe;
mod report;
mod run;
#[cfg(test)]
mod tests;
use crate::ServerArgs;
use ax_client::{ApiError, Client};
use ax_terminal::{options::parse_duration, out::line};
use catalogue::Drill;
use clap::{Args, Subcommand, ValueEnum as _};
use serde_json::json;
use std::{process::ExitCode, time::Duration};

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
    /// Use --inject to cause a different fault. Ctrl-C or the first failed search aborts the drill.
    /// Kubernetes restarts a drained process automatically; elsewhere, pass a restart command with
    /// --heal.
    Run(RunArgs),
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
    /// Query to run five times per second during the drill.
    #[arg(long, default_value = "file:README")]
    query: String,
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
    let Action::Run(options) = &args.action else {
        list(args.json);
        return Ok(ExitCode::SUCCESS);
    };
    let report = run::run(&Client::new(&args.server.server)?, options).await?;
    if args.json {
        line(json!(report))
    } else {
        line(&report)
    }
    Ok(report.exit_code())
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
