//! The store's health and its recovery backoff.

use crate::CoordinationError;
use ax_common::Backoff;
use std::time::Duration;
use tokio::time::Instant;

/// State of the store's thread.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Health {
    /// The store is serving requests.
    Healthy,
    /// The disk failed for the given reason. The store keeps trying to reopen its log.
    Recovering(String),
    /// The store was shut down.
    Closed,
    /// The store failed permanently for the given reason.
    Failed(String),
}

impl Health {
    /// Returns the error for a request that got no response. A healthy store may have just
    /// recovered from a disk failure.
    pub(super) fn error(&self) -> CoordinationError {
        let unavailable = |why: &str| CoordinationError::Unavailable(why.to_owned());
        match self {
            Self::Healthy => unavailable("the store is overloaded, or has just had a disk failure"),
            Self::Closed => unavailable("the store is closed"),
            Self::Recovering(why) => unavailable(&format!("{why}; trying to reopen the log")),
            Self::Failed(why) => CoordinationError::Broken(why.clone()),
        }
    }
}

/// Exponential backoff for reopening the log. It resets only after the store has been healthy for a
/// while, so a disk that accepts small writes but not large ones does not cause constant reopening.
#[derive(Debug)]
pub(super) struct ReopenBackoff {
    backoff: Backoff,
    reset_after: Duration,
    ended: Instant,
}

impl ReopenBackoff {
    /// Creates a backoff from an (initial, maximum) pair of delays.
    pub(super) fn new(pauses: (Duration, Duration)) -> Self {
        Self {
            backoff: Backoff::new(pauses.0, pauses.1),
            reset_after: pauses.1,
            ended: Instant::now(),
        }
    }

    /// Returns the next delay, which starts now.
    pub(super) fn next(&mut self) -> Duration {
        let now = Instant::now();
        if now.saturating_duration_since(self.ended) > self.reset_after {
            self.backoff.reset();
        }
        let pause = self.backoff.next_delay();
        self.ended = now + pause;
        pause
    }
}
