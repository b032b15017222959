//! Submits jobs to the leading coordinator.

use crate::{
    Cluster, Role,
    jobs::{Job, job::Task},
};
use ax_coordination::Expect;
use ax_model::{Code, CodedError, now_ms};

/// Maximum number of unfinished jobs.
const MAX_OPEN: usize = 32;

impl Cluster {
    /// Submits a job. Fails if no coordinator can run it.
    pub async fn submit(&self, task: Task) -> Result<Job, CodedError> {
        if !self
            .require_level(Some(&task))
            .await?
            .iter()
            .any(|member| member.role() == Role::Coordinator)
        {
            return Err(CodedError::new(Code::NotReady, "no coordinator is running")
                .hint("start a coordinator"));
        }
        if self.list::<Job>().await?.iter().filter(|job| job.value.ended_at_ms == 0).count()
            >= MAX_OPEN
        {
            return Err(CodedError::new(
                Code::Overloaded,
                format!("{MAX_OPEN} jobs are already pending"),
            ));
        }
        let id = format!("{:016x}", rand::random::<u64>());
        let job = Job { id, asked_at_ms: now_ms(), task: Some(task), ..Job::default() };
        self.put(&job, Expect::Absent, None).await?;
        Ok(job)
    }
}
