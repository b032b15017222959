//! Limits how long a purge waits, and reports the reason for each wait to the operator.

use ax_model::{Code, CodedError};
use ax_snapshots::Progress;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Polling interval.
const CHECK_EVERY: Duration = Duration::from_millis(500);
/// How long to wait for work that is in progress.
const FOR_WORK: Duration = Duration::from_secs(2 * 3600);
/// How long to wait while the work is failing. A purge blocks scheduled snapshots, so it must not
/// wait indefinitely.
const FOR_FAILURE: Duration = Duration::from_secs(120);

/// The state of one wait.
pub(super) struct Waiter<'a> {
    progress: &'a Progress,
    began: Instant,
    failing_since: Option<Instant>,
}

impl<'a> Waiter<'a> {
    pub fn new(progress: &'a Progress) -> Self {
        Self { progress, began: Instant::now(), failing_since: None }
    }

    /// Sleeps until the next check, or fails on timeout. `failure` is the reason why the work is
    /// stalled, or empty if it is progressing.
    pub async fn wait(&mut self, what: &str, failure: &str) -> Result<(), CodedError> {
        let since = self.failing_since.unwrap_or_else(Instant::now);
        self.failing_since = (!failure.is_empty()).then_some(since);
        let what = if failure.is_empty() { what.to_owned() } else { format!("{what} ({failure})") };
        if self.began.elapsed() > FOR_WORK || !failure.is_empty() && since.elapsed() > FOR_FAILURE {
            let message = format!("the purge gave up waiting for {what}");
            return Err(CodedError::new(Code::PurgeIncomplete, message));
        }
        self.progress.begin(format!("waiting for {what}"), 0);
        sleep(CHECK_EVERY).await;
        Ok(())
    }
}
