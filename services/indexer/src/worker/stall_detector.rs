//! Detects stalled shards, because a hung worker cannot report anything itself. A shard is stalled
//! if it has pending changes and its position has not advanced for
//! [`crate::IndexerConfig::stalled_after`]. This is reported as a failure until the next publish.

use super::Worker;
use crate::status::report;
use ax_cluster::Published;
use ax_model::{Code, Offset};
use std::{
    convert::Infallible,
    time::{Duration, Instant},
};

/// Maximum interval between checks.
const CHECK_EVERY: Duration = Duration::from_secs(5);

/// A position, and the time since which changes have been pending there.
#[derive(Debug, Default)]
struct StallTimer(Option<(Offset, Instant)>);

impl StallTimer {
    /// Returns how long changes have been pending at `position` in a partition that ends at `end`.
    fn observe(&mut self, position: Offset, end: Offset, now: Instant) -> Duration {
        if position >= end {
            self.0 = None;
            return Duration::ZERO;
        }
        match self.0 {
            Some((at, since)) if at == position => now.duration_since(since),
            _ => {
                self.0 = Some((position, now));
                Duration::ZERO
            }
        }
    }
}

impl Worker {
    /// Updates the lag in the publish notification, and reports stalls. Runs until dropped.
    pub(crate) async fn detect_stalls(&self) -> Infallible {
        let stalled_after = self.config.stalled_after;
        let mut timer = StallTimer::default();
        loop {
            tokio::time::sleep(CHECK_EVERY.min(stalled_after)).await;
            let Ok(bounds) = self.deps.log.bounds(self.partition()).await else { continue };
            // Do not await below this point. The worker publishes from the same task, so an await
            // could let this copy overwrite a newer notification.
            let Some(last) = self.last_hint.lock().clone() else { continue };
            let position = position(&last);
            let lag = self.lag_at(position, bounds.end);
            if self.seeding.is_running() {
                timer = StallTimer::default();
            }
            let waited = timer.observe(position, bounds.end, Instant::now());
            let mut hint = Published { lag: lag.records, caught_up: lag.records == 0, ..last };
            if waited >= stalled_after && has_no_other_failure(&hint) {
                hint.failure = failure(waited, lag.records);
                tracing::warn!(shard = %self.shard, failure = hint.failure, "the shard is stalled");
            }
            *self.last_hint.lock() = Some(hint.clone());
            report::publish_hint(&self.hints, hint, Some(lag));
        }
    }
}

/// Returns the shard's read position.
fn position(hint: &Published) -> Offset {
    Offset(hint.rebuild.as_ref().map_or(hint.position, |rebuild| rebuild.position))
}

/// Checks that no failure other than a stall has been reported.
fn has_no_other_failure(hint: &Published) -> bool {
    hint.failure.is_empty() || hint.failure.starts_with(Code::ShardStalled.as_str())
}

/// Formats the stall message. Durations of a minute or more are rounded down to whole minutes, to
/// limit writes to the coordination store.
fn failure(waited: Duration, records: u64) -> String {
    let time = match waited.as_secs() {
        seconds @ ..60 => format!("{seconds} s"),
        seconds => format!("{} min", seconds / 60),
    };
    let changes = ax_common::plural(records, "change");
    let verb = if records == 1 { "is" } else { "are" };
    format!(
        "{}: {changes} {verb} pending, and no change has been applied for {time}",
        Code::ShardStalled
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stall_time_grows_until_the_position_advances() {
        let (mut timer, start) = (StallTimer::default(), Instant::now());
        let mut look = |position, end, seconds| {
            let now = start + Duration::from_secs(seconds);
            timer.observe(Offset(position), Offset(end), now).as_secs()
        };
        assert_eq!(look(5, 5, 0), 0, "nothing waits");
        assert_eq!(look(5, 6, 100), 0, "just come");
        assert_eq!(look(5, 9, 130), 30);
        assert_eq!(look(6, 9, 140), 0, "it moves");
        assert_eq!(look(6, 9, 141), 1);
        assert_eq!(look(9, 9, 150), 0);
        assert_eq!(look(9, 10, 160), 0, "behind anew");
    }

    #[test]
    fn other_failures_are_kept() {
        let hint = |failure: &str| Published { failure: failure.into(), ..Published::default() };
        assert!(has_no_other_failure(&hint("")));
        assert!(has_no_other_failure(&hint(&failure(Duration::from_secs(70), 3))));
        assert!(!has_no_other_failure(&hint(
            "AX-S004: no response from the object store for 30 s"
        )));
    }
}
