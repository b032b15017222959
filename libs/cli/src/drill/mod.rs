//! `ax drill`: takes one redundant process away, and checks that searches do not notice.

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
    /// JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the drills, with what each needs and expects.
    List,
    /// Run one, and print a report in Markdown. Exit status: 0 as expected, 1 failed or aborted, 2 not begun.
    ///
    /// The process is drained, which needs the admin token; --inject causes another fault instead. Ctrl-C aborts the
    /// drill, and so does the first search that fails. Kubernetes starts a drained process again; elsewhere, name a
    /// command for that with --heal.
    Run(RunArgs),
}

#[derive(Debug, Args)]
struct RunArgs {
    /// Which drill.
    name: Drill,
    /// The process to take away, by its id or `cluster.node`; without it the drill picks one.
    #[arg(long)]
    member: Option<String>,
    /// Shell command that kills, pauses or cuts off the process, and returns. It gets DRILL_MEMBER and DRILL_NODE.
    #[arg(long, value_name = "COMMAND", requires = "heal")]
    inject: Option<String>,
    /// Shell command that brings the process back, with the same variables. It also runs after an abort.
    #[arg(long, value_name = "COMMAND")]
    heal: Option<String>,
    /// What is searched for, five times a second.
    #[arg(long, default_value = "file:README")]
    query: String,
    /// Longest time for each step: a command, the takeover, the return.
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = parse_duration)]
    within: Duration,
    /// How long the fault stays after the takeover.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_duration)]
    hold: Duration,
    /// How many voters the coordinators' quorum has, as `ax quorum` lists them. Not needed with etcd.
    #[arg(long, value_name = "NUMBER")]
    voters: Option<usize>,
    /// Check the preconditions, name the process, and change nothing.
    #[arg(long)]
    dry_run: bool,
}

/// Runs the command.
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
            "{}\n  takes away  {}\n  needs       {}\n  expects     {}\n",
            it.name, it.takes, it.needs, it.expects
        ));
    }
    line(
        "Each needs a cluster in which `ax status` finds nothing wrong. Try `ax drill run NAME --dry-run`.",
    );
}
