//! The `ax snapshot` command, which manages snapshots through a server or directly in a store.

mod print;
pub use crate::common_args::CommonArgs;

use crate::restore::{self, RestoreArgs};
use ax_api::{
    endpoints::{GET_SNAPSHOT, LIST_SNAPSHOTS},
    snapshots::{SnapshotDetails, SnapshotList},
};
use ax_cli::jobs;
use ax_client::{ApiError, Client, Reply};
use ax_cluster::jobs::{CopySnapshot, CreateSnapshot, Job, NamedSnapshot, Schedule, job::Task};
use ax_model::now_ms;
use ax_snapshots::{Backups, Progress, report};
use ax_terminal::options::parse_duration;
use clap::{Args, Subcommand};
use serde_json::json;
use std::{process::ExitCode, time::Duration};

/// Arguments of `ax snapshot`.
#[derive(Debug, Args)]
pub struct SnapshotArgs {
    #[command(subcommand)]
    action: Action,
    /// Access this store directly, without a server: s3://bucket/prefix, az://…, gs://… or a
    /// directory.
    #[arg(long, global = true, value_name = "URL")]
    store: Option<String>,
    #[command(flatten)]
    common: CommonArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a snapshot. No data is copied if it stays in the cluster's own store.
    Create {
        /// Name of the snapshot. If omitted, the snapshot is named after its creation time, and is
        /// subject to --keep and --keep-for.
        name: Option<String>,
        #[command(flatten)]
        keeping: Keeping,
    },
    /// List snapshots. Exits with status 1 if any snapshot is damaged.
    List,
    /// Show a snapshot's shards and repositories.
    Show(Named),
    /// Verify a snapshot by reading and opening each of its segments.
    Verify(Named),
    /// Copy a snapshot to another store, skipping data that is already there.
    Copy {
        #[command(flatten)]
        named: Named,
        /// Destination store.
        #[arg(long, value_name = "URL")]
        to: String,
    },
    /// Restore a snapshot. Equivalent to `ax restore`.
    Restore(RestoreArgs),
    /// Delete a snapshot.
    Delete(Named),
    /// Schedule regular snapshots, which the coordinator takes. Use `list` to see the schedule.
    Schedule {
        /// Interval between snapshots, such as 6h or 1d.
        #[arg(long, value_name = "TIME", value_parser = parse_duration, required_unless_present = "off")]
        every: Option<Duration>,
        /// Turn off scheduled snapshots.
        #[arg(long, conflicts_with_all = ["every", "to", "keep", "keep_for"])]
        off: bool,
        #[command(flatten)]
        keeping: Keeping,
    },
}

#[derive(Debug, Args)]
struct Named {
    /// Name of the snapshot.
    name: String,
}

#[derive(Debug, Args)]
struct Keeping {
    /// Also copy the snapshot to this store.
    #[arg(long, value_name = "URL")]
    to: Option<String>,
    /// Maximum number of automatically named snapshots to retain. Applies to both stores.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Delete automatically named snapshots older than this, such as 30d. The newest is always
    /// retained.
    #[arg(long, value_name = "TIME", value_parser = parse_duration)]
    keep_for: Option<Duration>,
}

/// Where an operation runs: on a server, or in this process with direct access to a store.
enum Place {
    Server(Client),
    Store(Backups),
}

/// Runs `ax snapshot`.
pub async fn run(
    SnapshotArgs { action, store, common }: SnapshotArgs,
) -> Result<ExitCode, ApiError> {
    let place = match &store {
        Some(url) => Place::Store(common.backups(Some(url))?),
        None => Place::Server(Client::new(&common.server.server)?),
    };
    let task = match action {
        Action::List => {
            let list = place.list().await?;
            ax_cli::print(&list, common.json, print::list);
            return Ok(ExitCode::from(u8::from(!list.damaged.is_empty())));
        }
        Action::Show(Named { name }) => {
            ax_cli::print(&place.show(&name).await?, common.json, print::details);
            return Ok(ExitCode::SUCCESS);
        }
        Action::Restore(args) => return restore::restore(args.or_from(store), &common).await,
        Action::Create { name, keeping } => Task::CreateSnapshot(keeping.task(name)),
        Action::Verify(Named { name }) => Task::VerifySnapshot(NamedSnapshot { name }),
        Action::Delete(Named { name }) => Task::DeleteSnapshot(NamedSnapshot { name }),
        Action::Copy { named, to } => Task::CopySnapshot(CopySnapshot { name: named.name, to }),
        Action::Schedule { every, keeping, .. } => {
            let CreateSnapshot { to, keep, keep_seconds, .. } = keeping.task(None);
            Task::ScheduleSnapshots(Schedule {
                every_seconds: seconds(every),
                to,
                keep,
                keep_seconds,
            })
        }
    };
    let outcome = match place {
        Place::Server(api) => jobs::submit_and_wait(&api, task).await?,
        Place::Store(backups) => {
            let (id, progress) = (uuid::Uuid::new_v4().to_string(), Progress::default());
            let job = Job { id, asked_at_ms: now_ms(), task: Some(task), ..Job::default() };
            crate::local_job::watch(&progress, backups.run(&job, &progress)).await?
        }
    };
    Ok(jobs::print_outcome(&outcome, common.json))
}

impl Place {
    async fn list(&self) -> Result<Reply<SnapshotList>, ApiError> {
        match self {
            Self::Server(api) => api.call(LIST_SNAPSHOTS, []).send().await,
            Self::Store(Backups { store, .. }) => {
                Reply::from_json(json!(report::list(store, &store.snapshots()).await?))
            }
        }
    }

    async fn show(&self, name: &str) -> Result<Reply<SnapshotDetails>, ApiError> {
        match self {
            Self::Server(api) => api.call(GET_SNAPSHOT, [name]).send().await,
            Self::Store(backups) => {
                Reply::from_json(json!(report::show(&backups.store, name).await?))
            }
        }
    }
}

impl Keeping {
    fn task(self, name: Option<String>) -> CreateSnapshot {
        CreateSnapshot {
            name: name.unwrap_or_default(),
            to: self.to.unwrap_or_default(),
            keep: self.keep.unwrap_or(0),
            keep_seconds: seconds(self.keep_for),
        }
    }
}

/// Converts a duration to seconds. Returns zero only for `None`.
fn seconds(time: Option<Duration>) -> u64 {
    time.map_or(0, |time| time.as_secs().max(1))
}
