//! Determines which segments need to be analysed again after the analysers change.

use ax_engine::Analysers;
use ax_model::SegmentEntry;
use std::{future::pending, time::Duration};
use tokio::{sync::watch, time::Instant};

/// Debounce period: old segments are only rewritten once the analysers have been unchanged for this
/// long. Otherwise every save by a plugin author would leave another copy of the index in the
/// store.
const QUIET: Duration = Duration::from_secs(2);

/// A watcher for the installed analysers.
pub(super) struct AnalyserWatch {
    installed: watch::Receiver<Option<Analysers>>,
    /// The end of the debounce period, or `None` once it has passed.
    quiet_at: Option<Instant>,
}

impl AnalyserWatch {
    pub fn new(mut installed: watch::Receiver<Option<Analysers>>) -> Self {
        installed.mark_unchanged();
        Self { installed, quiet_at: None }
    }

    /// Returns the current analysers, or `None` if they are not known yet.
    pub fn now(&self) -> Option<Analysers> {
        self.installed.borrow().clone()
    }

    /// Returns a predicate that checks whether a segment needs to be analysed again.
    pub fn is_outdated(&self) -> impl Fn(&SegmentEntry) -> bool + use<> {
        let is_quiet = self.quiet_at.is_none() && !self.installed.has_changed().unwrap_or(false);
        let stamp = self.now().filter(|it| is_quiet && it.are_ready()).map(|it| it.stamp);
        move |entry| {
            entry.num_docs > 0
                && !entry.is_history
                && stamp.is_some_and(|stamp| stamp != entry.analysed)
        }
    }

    /// Waits until the analysers have changed and the debounce period has passed. Cancel-safe.
    pub async fn settled(&mut self) {
        loop {
            let changed = async {
                if self.installed.changed().await.is_err() {
                    pending::<()>().await; // the analysers can no longer change
                }
            };
            match self.quiet_at {
                None => changed.await,
                Some(at) => {
                    if tokio::time::timeout_at(at, changed).await.is_err() {
                        break;
                    }
                }
            }
            self.quiet_at = Some(Instant::now() + QUIET);
        }
        self.quiet_at = None;
    }
}
