//! The retry policy for calls to the object store.

use std::time::Duration;

/// The policy for retrying a call after a transient error.
///
/// This applies on top of the HTTP client's per-request retries, so a call takes at most
/// `attempts * (request_timeout + retry_timeout) + attempts * longest_wait`.
#[derive(Debug, Clone, Copy)]
pub struct RetryPolicy {
    /// Total number of attempts. At least one is always made.
    pub attempts: u32,
    /// Delay before the first retry. It doubles after each attempt.
    pub first_wait: Duration,
    /// Maximum delay between attempts.
    pub longest_wait: Duration,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        Self {
            attempts: 4,
            first_wait: Duration::from_millis(50),
            longest_wait: Duration::from_secs(1),
        }
    }
}

impl RetryPolicy {
    /// Creates a policy without delays, for tests with in-memory stores.
    pub fn without_waits(attempts: u32) -> Self {
        Self { attempts, first_wait: Duration::ZERO, longest_wait: Duration::ZERO }
    }

    /// Returns the range of attempt numbers.
    pub(crate) fn tries(&self) -> std::ops::Range<u32> {
        0..self.attempts.max(1)
    }

    pub(crate) fn wait_after(&self, attempt: u32) -> Duration {
        ax_common::Backoff::new(self.first_wait, self.longest_wait).delay(attempt)
    }

    /// Waits before the retry that follows `attempt`. Returns immediately after the last attempt.
    pub(crate) async fn wait(&self, attempt: u32) {
        if attempt + 1 >= self.attempts {
            return;
        }
        match self.wait_after(attempt) {
            Duration::ZERO => {}
            wait => tokio::time::sleep(wait).await,
        }
    }
}
