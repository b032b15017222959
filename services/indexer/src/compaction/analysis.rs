//! Tells which segments have to be shown to the analysers again, after these have changed.

use ax_engine::Analysers;
use ax_model::SegmentEntry;
use std::{future::pending, time::Duration};
use tokio::{sync::watch, time::Instant};

/// Old segments are written anew only once the analysers have stayed the same for this long. Otherwise each save of
/// an author would leave another copy of the index in the store.
const QUIET: Duration = Duration::from_secs(2);

/// Follows the analysers that are installed.
pub(super) struct AnalyserWatch {
    installed: watch::Receiver<Option<Analysers>>,
    /// `None` once it has passed.
    quiet_at: Option<Instant>,
}

impl AnalyserWatch {
    pub fn new(mut installed: watch::Receiver<Option<Analysers>>) -> Self {
        installed.mark_unchanged();
        Self { installed, quiet_at: None }
    }

    /// The analysers; `None` while they are not known.
    pub fn now(&self) -> Option<Analysers> {
        self.installed.borrow().clone()
    }

    /// Tells whether a segment is due.
    pub fn is_outdated(&self) -> impl Fn(&SegmentEntry) -> bool + use<> {
        let is_quiet = self.quiet_at.is_none() && !self.installed.has_changed().unwrap_or(false);
        let stamp = self.now().filter(|it| is_quiet && it.are_ready()).map(|it| it.stamp);
        move |entry| entry.num_docs > 0 && stamp.is_some_and(|stamp| stamp != entry.analysed)
    }

    /// Returns once they have changed, and stayed so. Cancel-safe.
    pub async fn settled(&mut self) {
        loop {
            let changed = async {
                if self.installed.changed().await.is_err() {
                    pending::<()>().await; // they stay as they are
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
