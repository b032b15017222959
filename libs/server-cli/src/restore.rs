//! The `ax restore` command, which restores a snapshot or a point in time.

use crate::common_args::CommonArgs;
use ax_cli::{generation, jobs};
use ax_client::{ApiError, Client};
use ax_cluster::jobs::{Outcome, Restore, job::Task};
use ax_common::time;
use ax_snapshots::Progress;
use ax_terminal::options::parse_duration;
use clap::Args;
use std::process::ExitCode;

/// Arguments of `ax restore`.
#[derive(Debug, Args)]
pub struct RestoreCommand {
    #[command(flatten)]
    what: RestoreArgs,
    #[command(flatten)]
    common: CommonArgs,
}

/// The source and destination of a restore.
#[derive(Debug, Args)]
pub struct RestoreArgs {
    /// Name of the snapshot to restore.
    #[arg(required_unless_present = "at", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    name: Option<String>,
    /// Restore to a point in time instead of a snapshot, such as 2026-12-01T10:00Z or '2h ago'.
    #[arg(long, value_name = "TIME", conflicts_with = "name", value_parser = moment)]
    at: Option<i64>,
    /// Store to restore from. Defaults to the cluster's own store.
    #[arg(long, value_name = "URL")]
    from: Option<String>,
    /// Restore into this store, for use by a new cluster. No server is needed. By default, the
    /// running cluster restores into a new generation and switches to it.
    #[arg(long, value_name = "URL")]
    into: Option<String>,
    /// Keep the index at the restored state, instead of catching up with later pushes.
    #[arg(long)]
    frozen: bool,
}

impl RestoreArgs {
    /// Uses `store` as the source, unless `--from` was given.
    pub fn or_from(self, store: Option<String>) -> Self {
        Self { from: self.from.or(store), ..self }
    }
}

/// Runs `ax restore`.
pub async fn run(command: RestoreCommand) -> Result<ExitCode, ApiError> {
    restore(command.what, &command.common).await
}

/// Performs the restore and prints the outcome.
pub async fn restore(args: RestoreArgs, common: &CommonArgs) -> Result<ExitCode, ApiError> {
    let RestoreArgs { name, at, from, into, frozen } = args;
    let wanted = Restore {
        name: name.unwrap_or_default(),
        at_ms: at.unwrap_or(0),
        from: String::new(),
        frozen,
    };
    let outcome = match into {
        Some(url) => {
            let (backups, progress) = (common.backups(from.as_deref())?, Progress::default());
            crate::local_job::watch(&progress, backups.restore_into(&wanted, &url, &progress))
                .await?
        }
        None => {
            in_place(
                &Client::new(&common.server.server)?,
                Restore { from: from.unwrap_or_default(), ..wanted },
            )
            .await?
        }
    };
    Ok(jobs::print_outcome(&outcome, common.json))
}

async fn in_place(api: &Client, wanted: Restore) -> Result<Outcome, ApiError> {
    eprintln!(
        "restoring; if interrupted, check `ax generation status` and finish with `ax generation \
         switch N`"
    );
    let restored = jobs::submit_and_wait(api, Task::Restore(wanted)).await?;
    eprintln!("{}", ax_terminal::out::visible(&restored.summary));
    generation::wait_until_built(api, restored.generation).await?;
    let switched = generation::switch_when_ready(api, restored.generation, false).await?;
    Ok(Outcome { summary: switched.summary, ..restored })
}

fn moment(text: &str) -> Result<i64, String> {
    match text.trim().strip_suffix("ago") {
        Some(ago) => Ok(ax_model::now_ms()
            .saturating_sub(parse_duration(ago)?.as_millis().try_into().unwrap_or(i64::MAX))),
        None => time::parse(text),
    }
}
