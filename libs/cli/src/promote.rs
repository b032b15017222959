//! The `ax promote` command, which makes a standby region the primary.

use crate::{ServerArgs, jobs};
use ax_client::{ApiError, Client};
use ax_proto::jobs::{Promote, job::Task};
use clap::Args;
use std::process::ExitCode;

/// Arguments of `ax promote`.
#[derive(Debug, Args)]
pub struct PromoteArgs {
    /// Print JSON instead of text.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

/// Runs `ax promote`.
pub async fn run(args: PromoteArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    let outcome = jobs::submit_and_wait(&api, Task::Promote(Promote {})).await?;
    Ok(jobs::print_outcome(&outcome, args.json))
}
