//! Runs jobs that operators submit. The leader does this, because query nodes have read-only access
//! to the object store.
//!
//! A job is a record in the coordination store. Jobs are idempotent, so a new leader restarts any
//! unfinished one. There are three queues, so that switches and restores never wait for a copy.
//! Purges share the snapshot queue, so that no snapshot includes segments that a purge is about to
//! delete.

mod purge;

use crate::{OpenLog, standby::Follower};
use ax_cluster::{
    Cluster, ClusterError, Generations, Published, Registration, SCHEDULED_JOB, Shape,
    jobs::{Failure, Job, Outcome, job::Task},
    replication::Replicator,
};
use ax_coordination::{Expect, Guard};
use ax_model::{Code, CodedError, now_ms};
use ax_snapshots::{Backups, Progress};
use futures::future::join_all;
use std::{convert::Infallible, time::Duration};
use tokio::time::sleep;

/// Interval between progress reports, and delay before retrying after a coordination failure.
const PAUSE: Duration = Duration::from_secs(1);
/// How long a finished job is retained.
const KEEP_ENDED_MS: i64 = 3_600_000;
/// A generation job that has waited this long is rejected, because a switch would now be
/// unexpected.
const TOO_LATE_MS: i64 = 120_000;

/// Runs jobs during one leader term.
pub(crate) struct Jobs {
    pub records: Replicator,
    pub backups: Backups,
    pub partitions: u32,
    /// Blocks all job writes once another coordinator is leader.
    pub guard: Guard,
    /// Opens the change stream, which only purges and promotions need.
    pub open_log: Option<OpenLog>,
    /// Set if this cluster is configured as a standby region.
    pub standby: Option<Follower>,
}

#[derive(Clone, Copy, PartialEq)]
enum Queue {
    Generations,
    Restores,
    Snapshots,
}

impl Jobs {
    /// Runs all queues until dropped.
    pub async fn run(&self) {
        join_all(
            [Queue::Generations, Queue::Restores, Queue::Snapshots]
                .map(|queue| self.run_queue(queue)),
        )
        .await;
    }

    pub fn cluster(&self) -> &Cluster {
        self.records.cluster()
    }

    pub async fn save(&self, job: &Job) -> Result<(), ClusterError> {
        self.cluster().put_guarded(job, Expect::Any, self.guard.clone()).await.map(drop)
    }

    async fn run_queue(&self, queue: Queue) {
        let mut jobs = self.cluster().table::<Job>();
        loop {
            jobs.changed().await;
            while let Err(error) = self.run_waiting(queue).await {
                tracing::warn!(%error, "jobs are waiting for the coordination store");
                sleep(PAUSE).await;
            }
        }
    }

    async fn run_waiting(&self, queue: Queue) -> Result<(), ClusterError> {
        let mut jobs = self.cluster().list::<Job>().await?;
        jobs.retain(|job| job_queue(&job.value) == queue);
        jobs.sort_by_key(|job| job.value.asked_at_ms);
        for job in jobs {
            if job.value.ended_at_ms == 0 {
                self.run_one(job.value).await?;
            } else if now_ms() - job.value.ended_at_ms > KEEP_ENDED_MS
                && job.value.id != SCHEDULED_JOB
            {
                self.cluster().delete::<Job>(&job.value.id, Expect::At(job.revision)).await?;
            }
        }
        Ok(())
    }

    async fn run_one(&self, job: Job) -> Result<(), ClusterError> {
        let (mut job, progress) = (Job { began_at_ms: now_ms(), ..job }, Progress::default());
        self.save(&job).await?;
        let result = tokio::select! {
            result = Box::pin(self.carry_out(&job, &progress)) => result,
            never = self.report(&job, &progress) => match never {},
        };
        match &result {
            Ok(outcome) => tracing::info!(job = job.id, "{}", outcome.summary),
            Err(fault) => tracing::warn!(job = job.id, %fault, "a job failed"),
        }
        (job.bytes_done, job.bytes_total) = progress.bytes();
        (job.ended_at_ms, job.outcome) = (now_ms(), result.clone().ok());
        job.failure = result.err().map(|fault| Failure {
            code: fault.code.to_string(),
            message: fault.message,
            hint: fault.hint,
        });
        self.save(&job).await
    }

    /// Writes progress periodically. Uses compare-and-set, because the last write may arrive after
    /// the job has finished.
    async fn report(&self, job: &Job, progress: &Progress) -> Infallible {
        loop {
            sleep(PAUSE).await;
            if let Ok(Some(stored)) = self.cluster().get::<Job>(&job.id).await {
                let (bytes_done, bytes_total) = progress.bytes();
                let job = Job { bytes_done, bytes_total, step: progress.step(), ..stored.value };
                // Progress is informational, so ignore failures.
                let _ = self
                    .cluster()
                    .put_guarded(&job, Expect::At(stored.revision), self.guard.clone())
                    .await;
            }
        }
    }

    async fn carry_out(&self, job: &Job, progress: &Progress) -> Result<Outcome, CodedError> {
        if job_queue(job) == Queue::Generations && job.began_at_ms - job.asked_at_ms > TOO_LATE_MS {
            return Err(CodedError::new(Code::NotReady, "no coordinator started the job in time")
                .hint("try again"));
        }
        self.cluster().require_level(job.task.as_ref()).await?;
        let is_promotion = matches!(job.task, Some(Task::Promote(_)));
        if let Some(standby) = self.standby.as_ref().filter(|_| !is_promotion) {
            standby.check_promoted().await?;
        }
        match &job.task {
            Some(Task::Promote(_)) => Box::pin(self.promote(progress)).await,
            Some(Task::StartGeneration(start)) => self.start_generation(start, &job.id).await,
            Some(Task::SwitchGeneration(switch)) => self.switch_generation(switch).await,
            Some(Task::ResumeGeneration(named)) => self.resume_generation(named.generation).await,
            Some(Task::DropGeneration(named)) => self.drop_generation(named.generation).await,
            Some(Task::Purge(wanted)) => Box::pin(purge::run(self, wanted, progress)).await,
            Some(Task::Restore(restore)) => {
                self.back_up_records().await?;
                self.backups.restore_in_place(restore, &job.id, &self.records, progress).await
            }
            task => {
                if matches!(task, Some(Task::CreateSnapshot(_))) {
                    self.refuse_damaged_segments().await?;
                }
                self.back_up_records().await?;
                self.backups.run(job, progress).await
            }
        }
    }

    /// Fails if an indexer reports a damaged segment in the served generation.
    async fn refuse_damaged_segments(&self) -> Result<(), CodedError> {
        let served = Generations::read(&self.backups.store, self.partitions).await?.served();
        for hint in self.cluster().for_generation(served.generation).list::<Published>().await? {
            let Published { shard, damaged_segments, .. } = hint.value;
            if let Some(id) = damaged_segments.first() {
                let message = format!("segment {id} of shard {shard} is missing or damaged");
                return Err(CodedError::new(Code::SegmentCorrupt, message)
                    .hint("take the snapshot when `ax status` no longer reports the damage"));
            }
        }
        Ok(())
    }

    /// Backs up the shape and registrations. Snapshots read them from the object store, which may
    /// be a second behind.
    async fn back_up_records(&self) -> Result<(), CodedError> {
        let records = &self.records;
        records.reconcile(records.differences::<Shape>(false, i64::MIN).await?).await?;
        Ok(records.reconcile(records.differences::<Registration>(false, i64::MIN).await?).await?)
    }
}

fn job_queue(job: &Job) -> Queue {
    match job.task {
        Some(
            Task::StartGeneration(_)
            | Task::SwitchGeneration(_)
            | Task::ResumeGeneration(_)
            | Task::DropGeneration(_),
        ) => Queue::Generations,
        Some(Task::Restore(_) | Task::Promote(_)) => Queue::Restores,
        _ => Queue::Snapshots,
    }
}
