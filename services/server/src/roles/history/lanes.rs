//! Limits concurrent history requests. Each kind has its own queue, so that trends and searches,
//! which take seconds, cannot delay a page.

use super::{TIMEOUT, unavailable};
use ax_model::CodedError;
use ax_proto::search::HistoryPart;
use std::{sync::Arc, time::Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Maximum number of concurrent requests in a lane, to leave CPU time for imports.
const AT_ONCE: usize = 2;

pub(super) struct Lanes([Arc<Semaphore>; 3]);

impl Lanes {
    pub fn new() -> Self {
        Self(std::array::from_fn(|_| Arc::new(Semaphore::new(AT_ONCE))))
    }

    /// Waits for a turn.
    pub async fn enter(&self, part: HistoryPart) -> Result<OwnedSemaphorePermit, CodedError> {
        use HistoryPart::{Blame, Diff, Log, Matches, Resolve, Scan, Tags, Text, Trend};
        let [pages, searches, trends] = &self.0;
        let (name, lane) = match part {
            Text | Log | Blame | Diff | Resolve | Tags => ("page", pages),
            Scan | Matches => ("search", searches),
            Trend => ("trend", trends),
        };
        let started = Instant::now();
        let turn = tokio::time::timeout(TIMEOUT, lane.clone().acquire_owned()).await;
        metrics::histogram!("ax_ingest_git_wait_seconds", "lane" => name)
            .record(started.elapsed().as_secs_f64());
        turn.ok()
            .and_then(Result::ok)
            .ok_or_else(|| unavailable("too many concurrent history requests"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;

    #[tokio::test]
    async fn blame_does_not_wait_for_trends_or_searches() {
        let lanes = Lanes::new();
        let enter = |part| lanes.enter(part).now_or_never().map(Result::unwrap);
        let _running =
            [HistoryPart::Trend, HistoryPart::Scan].map(|part| [part; AT_ONCE].map(enter));
        assert!(enter(HistoryPart::Trend).is_none());
        assert!(enter(HistoryPart::Blame).is_some());
    }
}
