//! Runs the snapshot jobs that operators request.

use crate::{
    Progress,
    copy::copy,
    expire::{delete, expire},
    named, schedule,
    take::{check_name, take},
    verify::verify,
};
use ax_cluster::{
    Generations,
    jobs::{CopySnapshot, CreateSnapshot, Job, NamedSnapshot, Outcome, Schedule, job::Task},
};
use ax_common::time;
use ax_model::{Code, CodedError};
use ax_store::{Snapshot, Store};
use std::path::PathBuf;

/// When a new snapshot is copied, one in this many of the segments that it shares with earlier
/// copies is verified.
const READ_ONE_IN: u8 = 16;

/// Snapshot operations on one store.
#[derive(Clone)]
pub struct Backups {
    /// The object store.
    pub store: Store,
    /// A directory for segments that are being verified.
    pub scratch: PathBuf,
}

/// Validates a task, and rejects it if it can never succeed.
pub fn check_task(task: &Task) -> Result<(), CodedError> {
    match task {
        Task::CreateSnapshot(CreateSnapshot { name, .. }) if !name.is_empty() => check_name(name),
        Task::CopySnapshot(CopySnapshot { to, .. }) if ax_model::without_secrets(to) != *to => {
            let fault =
                CodedError::new(Code::BadRequest, "the store URL must not contain a password");
            Err(fault.in_field("to").hint("set the credentials in the coordinator's configuration"))
        }
        Task::CopySnapshot(CopySnapshot { name, .. })
        | Task::VerifySnapshot(NamedSnapshot { name })
        | Task::DeleteSnapshot(NamedSnapshot { name }) => check_name(name),
        Task::Restore(restore) if restore.name.is_empty() == (restore.at_ms == 0) => {
            Err(CodedError::new(
                Code::BadRequest,
                "a restore requires exactly one of `name` and `at_ms`",
            ))
        }
        _ => Ok(()),
    }
}

impl Backups {
    /// Runs a job that only needs the store, which is any snapshot job except a restore.
    pub async fn run(&self, job: &Job, progress: &Progress) -> Result<Outcome, CodedError> {
        job.task.iter().try_for_each(check_task)?;
        let store = &self.store;
        let (snapshot, summary) = match &job.task {
            Some(Task::CreateSnapshot(wanted)) => self.create(wanted, job, progress).await?,
            Some(Task::CopySnapshot(CopySnapshot { name, to })) => {
                let snapshot = named(store, name).await?;
                let num_new = copy(store, &snapshot, &self.store.other(to)?, 1, progress).await?;
                (name.clone(), format!("snapshot {name} {}", copied(&snapshot, to, num_new)))
            }
            Some(Task::VerifySnapshot(NamedSnapshot { name })) => {
                let snapshot = named(store, name).await?;
                verify(store, &snapshot, &self.scratch, progress).await?;
                let num = snapshot.segments().count();
                (name.clone(), format!("snapshot {name} is intact; segments verified: {num}"))
            }
            Some(Task::DeleteSnapshot(NamedSnapshot { name })) => {
                delete(store, name).await?;
                (name.clone(), format!("snapshot {name} deleted"))
            }
            Some(Task::ScheduleSnapshots(wanted)) => {
                (String::new(), self.schedule(wanted).await?.to_owned())
            }
            _ => {
                return Err(CodedError::new(
                    Code::OlderRelease,
                    "this release does not support the requested task",
                ));
            }
        };
        Ok(Outcome { summary, snapshot, ..Outcome::default() })
    }

    /// Creates a snapshot, and returns its name and a summary.
    async fn create(
        &self,
        wanted: &CreateSnapshot,
        job: &Job,
        progress: &Progress,
    ) -> Result<(String, String), CodedError> {
        let other = self.open_if_named(&wanted.to)?;
        let is_automatic = wanted.name.is_empty();
        let name = if is_automatic {
            time::format(job.asked_at_ms).replace(':', "-")
        } else {
            wanted.name.clone()
        };
        let snapshot = take(&self.store, &name, is_automatic, &job.id).await?;
        let mut summary = format!("snapshot {name} created");
        // A snapshot of a frozen generation must not cause snapshots of newer data to expire.
        let all = Generations::read(&self.store, snapshot.sharding.partitions).await?;
        let is_frozen = all.frozen_as_of_ms(snapshot.sharding.generation).is_some();
        let rules = if is_frozen { &CreateSnapshot::default() } else { wanted };
        // Expire before copying, so that this store does not fill up while the other store is
        // unavailable.
        let mut num_expired = expire(&self.store, &snapshot, rules).await?;
        if let Some(other) = other {
            let num_new = copy(&self.store, &snapshot, &other, READ_ONE_IN, progress)
                .await
                .map_err(|fault| CodedError {
                    message: format!("{summary}, but not copied: {}", fault.message),
                    hint: copy_hint(fault.code, &name, &wanted.to),
                    ..fault
                })?;
            summary += &format!(" and {}", copied(&snapshot, &wanted.to, num_new));
            num_expired += expire(&other, &snapshot, rules).await?;
        }
        if num_expired > 0 {
            summary += &format!("; expired snapshots deleted: {num_expired}");
        }
        Ok((name, summary))
    }

    async fn schedule(&self, wanted: &Schedule) -> Result<&'static str, CodedError> {
        self.open_if_named(&wanted.to)?;
        schedule::write(&self.store, wanted).await?;
        Ok(match wanted.every_seconds {
            0 => "scheduled snapshots are disabled",
            _ => "scheduled snapshots are enabled; `ax status` reports any failures",
        })
    }

    fn open_if_named(&self, url: &str) -> Result<Option<Store>, CodedError> {
        (!url.is_empty()).then(|| self.store.other(url)).transpose()
    }
}

/// Returns the remedy for a new snapshot that could not be copied to `url`.
fn copy_hint(code: Code, name: &str, url: &str) -> String {
    if code == Code::SnapshotExists {
        format!("{url} has a different snapshot with this name; create one with another name")
    } else {
        format!("run `ax snapshot copy {name} --to {url}` to resume the copy")
    }
}

fn copied(snapshot: &Snapshot, url: &str, num_new: usize) -> String {
    format!("copied to {url} ({num_new} of {} segments transferred)", snapshot.segments().count())
}
