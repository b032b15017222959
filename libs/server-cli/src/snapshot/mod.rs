//! `ax snapshot`: by way of a server, or on a store itself.

mod print;
use crate::restore::{self, RestoreArgs};
use ax_api::{
    endpoints::{GET_SNAPSHOT, LIST_SNAPSHOTS},
    snapshots::{SnapshotDetails, SnapshotList},
};
use ax_cli::{ServerArgs, jobs};
use ax_client::{ApiError, Client, Reply};
use ax_cluster::jobs::{CopySnapshot, CreateSnapshot, Job, NamedSnapshot, Schedule, job::Task};
use ax_model::{Fault, now_ms};
use ax_server::roles::{backends, other_stores};
use ax_snapshots::{Backups, Progress, report};
use ax_terminal::options::parse_duration;
use clap::{Args, Subcommand};
use serde_json::json;
use std::{path::PathBuf, process::ExitCode, time::Duration};

/// Arguments of `ax snapshot`.
#[derive(Debug, Args)]
pub struct SnapshotArgs {
    #[command(subcommand)]
    action: Action,
    /// Work on this store itself, without a server: s3://bucket/prefix, az://…, gs://… or a folder.
    #[arg(long, global = true, value_name = "URL")]
    store: Option<String>,
    #[command(flatten)]
    common: CommonArgs,
}

/// What `ax restore` takes, too.
#[derive(Debug, Args)]
pub struct CommonArgs {
    /// Without a server: the configuration file whose section `store` has endpoint and credentials.
    #[arg(long, global = true, env = "AX_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    /// JSON instead of sentences and tables.
    #[arg(long, global = true)]
    pub json: bool,
    /// Which server to ask.
    #[command(flatten)]
    pub server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Take a snapshot. In the cluster's own store it costs no copy.
    Create {
        /// Its name. Without one it is named by its time, and --keep and --keep-for apply to it.
        name: Option<String>,
        #[command(flatten)]
        keeping: Keeping,
    },
    /// List the snapshots. Exit status 1 when one is damaged.
    List,
    /// Show the shards and repositories of one.
    Show(Named),
    /// Read every segment of one back, and open it.
    Verify(Named),
    /// Copy one to another store: only what is not there yet.
    Copy {
        #[command(flatten)]
        named: Named,
        /// The other store.
        #[arg(long, value_name = "URL")]
        to: String,
    },
    /// The same as `ax restore`.
    Restore(RestoreArgs),
    /// Delete one.
    Delete(Named),
    /// Have the coordinator take snapshots regularly. `list` shows the schedule.
    Schedule {
        /// Time between two, as in 6h or 1d.
        #[arg(long, value_name = "TIME", value_parser = parse_duration, required_unless_present = "off")]
        every: Option<Duration>,
        /// Take no more.
        #[arg(long, conflicts_with_all = ["every", "to", "keep", "keep_for"])]
        off: bool,
        #[command(flatten)]
        keeping: Keeping,
    },
}

#[derive(Debug, Args)]
struct Named {
    /// The snapshot's name.
    name: String,
}

#[derive(Debug, Args)]
struct Keeping {
    /// Copy it to this store, too.
    #[arg(long, value_name = "URL")]
    to: Option<String>,
    /// Of the snapshots that nobody named, keep only so many, in both stores.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Keep only those of them that are younger, as in 30d. The newest always stays.
    #[arg(long, value_name = "TIME", value_parser = parse_duration)]
    keep_for: Option<Duration>,
}

/// Who does the work.
enum Place {
    Server(Client),
    Store(Backups),
}

/// Runs the command.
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
        Place::Server(api) => jobs::ask(&api, task).await?,
        Place::Store(backups) => {
            let (id, progress) = (uuid::Uuid::new_v4().to_string(), Progress::default());
            let job = Job { id, asked_at_ms: now_ms(), task: Some(task), ..Job::default() };
            crate::local_job::watch(&progress, backups.run(&job, &progress)).await?
        }
    };
    Ok(jobs::tell(&outcome, common.json))
}

impl CommonArgs {
    /// The snapshots of the store at `url`, or of the configured one.
    pub fn backups(&self, url: Option<&str>) -> Result<Backups, Fault> {
        let config = ax_config::load(self.config.as_deref(), ax_config::variables())?;
        let open = other_stores::any(config.clone());
        let store = match url {
            Some(url) => open(existing(url)?)?,
            None if config.store.url.is_empty() => {
                return Err(Fault::new(ax_model::Code::BadRequest, "no store to restore from")
                    .hint(
                        "name it with --from, as in DATA/store of `ax serve`, or with --config",
                    ));
            }
            None => backends::unprobed_store(&config).map_err(|error| error.fault)?,
        };
        Ok(Backups { store: store.with_others(open), scratch: std::env::temp_dir() })
    }
}

/// Refuses a misspelt folder, which would be made, and look like a store without snapshots.
fn existing(url: &str) -> Result<&str, Fault> {
    let folder = url.trim_start_matches("file://");
    match folder.contains("://") || std::path::Path::new(folder).is_dir() {
        true => Ok(url),
        false => {
            Err(Fault::new(ax_model::Code::BadRequest, format!("there is no folder `{folder}`")))
        }
    }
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

/// Zero only for none.
fn seconds(time: Option<Duration>) -> u64 {
    time.map_or(0, |time| time.as_secs().max(1))
}
