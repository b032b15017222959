//! Monitors a store's availability and free space.

use crate::{Coordination, CoordinationError, store::Usage};
use std::{sync::Arc, time::Duration};
use tokio::sync::watch;
use tokio_util::sync::{CancellationToken, DropGuard};

/// Polling interval. A store takes hours to fill up.
const POLL_EVERY: Duration = Duration::from_secs(5);
/// Polling interval while the store is unavailable.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// The last known usage of a store, polled in the background until dropped.
pub struct UsageWatch {
    latest: watch::Receiver<Latest>,
    _stop: DropGuard,
}

#[derive(Default)]
struct Latest {
    usage: Option<Usage>,
    /// The error from the last request, if it failed.
    failure: Option<Arc<CoordinationError>>,
}

impl UsageWatch {
    /// Starts polling. Must be called within a tokio runtime.
    pub fn follow(store: Arc<dyn Coordination>) -> Self {
        let (latest_tx, latest) = watch::channel(Latest::default());
        let stop = CancellationToken::new();
        let stopped = stop.clone();
        tokio::spawn(stopped.run_until_cancelled_owned(async move {
            loop {
                let answer = store.usage().await;
                let wait = if answer.is_ok() { POLL_EVERY } else { RETRY_AFTER };
                latest_tx.send_modify(|latest| match answer {
                    Ok(usage) => *latest = Latest { usage, failure: None },
                    Err(error) => latest.failure = Some(Arc::new(error)),
                });
                tokio::time::sleep(wait).await;
            }
        }));
        Self { latest, _stop: stop.drop_guard() }
    }

    /// Returns the last reported usage, or `None` before the first response or if there is no
    /// quota.
    pub fn last(&self) -> Option<Usage> {
        self.latest.borrow().usage
    }

    /// Returns the error if the store is unavailable. A request is retried for a few seconds before
    /// it is reported as failed.
    pub fn failure(&self) -> Option<Arc<CoordinationError>> {
        self.latest.borrow().failure.clone()
    }
}
