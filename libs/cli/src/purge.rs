//! The `ax purge` command, which erases leaked content from the cluster.

use crate::{ServerArgs, jobs};
use ax_client::{ApiError, Client};
use ax_model::{Code, CodedError};
use ax_proto::jobs::{Outcome, Purge, PurgeReport, job::Task};
use ax_terminal::{
    out::{line, visible},
    table::{self, Align},
};
use clap::{ArgGroup, Args};
use serde_json::json;
use std::{
    io::{self, IsTerminal as _},
    process::ExitCode,
};

/// Arguments of `ax purge`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("what").required(true).multiple(true)))]
pub struct PurgeArgs {
    /// Name of the repository, as shown by `ax repos`.
    repository: String,
    /// Erase every version of this file or folder, including the current one, and identical files elsewhere.
    #[arg(long, value_name = "PATH", group = "what")]
    path: Vec<String>,
    /// Erase this version of a file at every path, and keep its other versions. To find the blob
    /// ID, run `git rev-parse COMMIT:PATH`.
    #[arg(long, value_name = "ID", group = "what")]
    blob: Vec<String>,
    /// Remove the repository, and erase all of its files.
    #[arg(long, group = "what", conflicts_with_all = ["path", "blob"])]
    all: bool,
    /// Show what would be erased, without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Do not delete the snapshots that contain the content.
    #[arg(long)]
    keep_snapshots: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    yes: bool,
    /// Print the report as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

/// Runs `ax purge`.
pub async fn run(args: PurgeArgs) -> Result<ExitCode, ApiError> {
    let PurgeArgs { repository, path, blob, all, dry_run, keep_snapshots, .. } = args;
    let wanted =
        Purge { repository, everything: all, paths: path, blobs: blob, dry_run, keep_snapshots };
    let wanted = ax_api::purge::normalize_purge(&wanted)?;
    let api = Client::new(&args.server.server)?;
    if !dry_run && !args.yes {
        confirm(&wanted)?;
    }
    let outcome = jobs::submit_and_wait(&api, Task::Purge(wanted)).await?;
    let Outcome { summary, purge: Some(report), .. } = &outcome else {
        let fault = CodedError::new(Code::OlderRelease, "this client cannot read the purge report");
        return Err(fault
            .hint("Use the same release as the server, and run the purge again.")
            .into());
    };
    if args.json {
        line(json!(outcome));
    } else {
        print(report, dry_run);
        line(format!("\n{}", visible(summary)));
    }
    Ok(ExitCode::from(u8::from(!dry_run && !report.remaining.is_empty())))
}

fn confirm(wanted: &Purge) -> Result<(), CodedError> {
    let refused = |message| CodedError::new(Code::BadRequest, message);
    if !io::stdin().is_terminal() {
        let fault = refused("a purge cannot be undone, and needs confirmation");
        return Err(fault.hint("Preview it with --dry-run, and then confirm with --yes."));
    }
    let lost =
        if wanted.keep_snapshots { "restore points" } else { "snapshots and restore points" };
    eprint!(
        "This will erase content from {}, and the {lost} that contain it. This cannot be \
         undone.\nContinue? [y/N] ",
        visible(&wanted.repository)
    );
    let mut answer = String::new();
    match io::stdin().read_line(&mut answer).map(|_| answer.trim().to_lowercase()).as_deref() {
        Ok("y" | "yes") => Ok(()),
        _ => Err(refused("the purge was cancelled, and nothing was changed")),
    }
}

fn print(report: &PurgeReport, is_dry_run: bool) {
    let cell = |text: &str| visible(text).into_owned();
    if !report.versions.is_empty() {
        let rows =
            report.versions.iter().map(|version| vec![cell(&version.blob), cell(&version.path)]);
        let header = [("BLOB", Align::Left), ("PATH", Align::Left)];
        table::lines(&header, &rows.collect::<Vec<_>>()).into_iter().for_each(line);
        line("");
    }
    let rows = report.places.iter();
    let rows = rows.map(|location| {
        vec![cell(&location.place), location.count.to_string(), cell(&location.detail)]
    });
    let count = if is_dry_run { "TO ERASE" } else { "CLEANED" };
    let header = [("LOCATION", Align::Left), (count, Align::Right), ("DETAIL", Align::Left)];
    table::lines(&header, &rows.collect::<Vec<_>>()).into_iter().for_each(line);
    let remain = if is_dry_run { "Copies that would remain:" } else { "Copies that remain:" };
    let unreachable = "A purge cannot reach these locations. Check them yourself:";
    for (heading, entries) in [(unreachable, &report.out_of_reach), (remain, &report.remaining)] {
        if !entries.is_empty() {
            line(format!("\n{heading}"));
            entries.iter().for_each(|entry| line(format!("- {}", visible(entry))));
        }
    }
}
