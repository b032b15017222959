//! Submits a snapshot job when one is due, and retries it if it fails. Runs on the leader.

use crate::jobs::Jobs;
use ax_cluster::{
    SCHEDULED_JOB,
    jobs::{CreateSnapshot, Job, Schedule, job::Task},
};
use ax_coordination::Expect;
use ax_model::{CodedError, now_ms};
use std::time::Duration;

/// Maximum interval between checks of the schedule.
const LOOK_EVERY: Duration = Duration::from_secs(60);

/// Checks the schedule at least once per `every`, until dropped.
pub(crate) async fn run(jobs: &Jobs, every: Duration) {
    loop {
        tokio::time::sleep(every.min(LOOK_EVERY)).await;
        let is_failing = look(jobs).await.unwrap_or_else(|fault| {
            tracing::warn!(%fault, "cannot determine whether a snapshot is due");
            true
        });
        metrics::gauge!("ax_coordinator_snapshot_failing").set(f64::from(is_failing));
    }
}

/// Submits a snapshot job if one is due. Returns true if the last finished attempt failed, or if an
/// attempt is still running when the next is due. Only the last job records whether the copy was
/// made, so a snapshot is due immediately if that job is lost or had different parameters.
async fn look(jobs: &Jobs) -> Result<bool, CodedError> {
    let last = jobs.cluster().get::<Job>(SCHEDULED_JOB).await?.map(|stored| stored.value);
    let failure = last.as_ref().and_then(|last| last.failure.clone());
    let is_failing = failure.is_some();
    let Some(Schedule { every_seconds, to, keep, keep_seconds }) =
        ax_snapshots::schedule::read(&jobs.backups.store).await?
    else {
        if is_failing {
            jobs.cluster().delete::<Job>(SCHEDULED_JOB, Expect::Any).await?;
        }
        return Ok(false);
    };
    let task =
        Some(Task::CreateSnapshot(CreateSnapshot { name: String::new(), to, keep, keep_seconds }));
    let is_old = |job: &Job| now_ms().abs_diff(job.asked_at_ms) / 1000 >= every_seconds;
    let asked_at_ms = match last {
        Some(last) if last.ended_at_ms == 0 => return Ok(is_failing || is_old(&last)),
        Some(last) if is_old(&last) || last.task != task => now_ms(),
        Some(last) if is_failing => last.asked_at_ms, // same snapshot: resume its copy
        Some(_) => return Ok(false),
        None => now_ms(),
    };
    jobs.save(&Job { id: SCHEDULED_JOB.to_owned(), asked_at_ms, task, failure, ..Job::default() })
        .await?;
    Ok(is_failing)
}
