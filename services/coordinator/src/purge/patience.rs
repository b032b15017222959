//! Bounds the waits of a purge, and tells the operator what it is waiting for.

use ax_model::{Code, Fault};
use ax_snapshots::Progress;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Time between two checks.
const CHECK_EVERY: Duration = Duration::from_millis(500);
/// How long to wait for work that is going on.
const FOR_WORK: Duration = Duration::from_secs(2 * 3600);
/// How long to wait while that work fails. Scheduled snapshots wait for the purge, so it must not go on for ever.
const FOR_FAILURE: Duration = Duration::from_secs(120);

/// One wait.
pub(super) struct Patience<'a> {
    progress: &'a Progress,
    began: Instant,
    failing_since: Option<Instant>,
}

impl<'a> Patience<'a> {
    pub fn new(progress: &'a Progress) -> Self {
        Self { progress, began: Instant::now(), failing_since: None }
    }

    /// Pauses before the next check, or gives up. `failure` says why the work does not advance, and is empty if it does.
    pub async fn wait(&mut self, what: &str, failure: &str) -> Result<(), Fault> {
        let since = self.failing_since.unwrap_or_else(Instant::now);
        self.failing_since = (!failure.is_empty()).then_some(since);
        let what = if failure.is_empty() { what.to_owned() } else { format!("{what} ({failure})") };
        if self.began.elapsed() > FOR_WORK || !failure.is_empty() && since.elapsed() > FOR_FAILURE {
            let message = format!("the purge gave up waiting for {what}");
            return Err(Fault::new(Code::PurgeIncomplete, message));
        }
        self.progress.begin(format!("waiting for {what}"), 0);
        sleep(CHECK_EVERY).await;
        Ok(())
    }
}
