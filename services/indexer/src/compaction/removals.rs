//! Limits how often repository removals trigger a check for dead documents.
//!
//! A check reads every large segment of the shard. With one check per removal, removing thousands
//! of repositories would read the shard thousands of times. The first removal is therefore checked
//! at once, and later ones are checked together, after pauses that double while removals continue.

use ax_common::Backoff;
use ax_model::{Offset, SegmentEntry};
use std::time::Duration;
use tokio::time::Instant;

/// The first and the longest pause between checks.
const PAUSE: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(900));

/// The removals that may trigger a check now.
pub(super) struct RemovalPacer {
    admitted: Offset,
    pauses: Backoff,
    pause_ends_at: Option<Instant>,
}

impl RemovalPacer {
    pub fn new() -> Self {
        Self { admitted: Offset(0), pauses: Backoff::new(PAUSE.0, PAUSE.1), pause_ends_at: None }
    }

    /// Returns the stream position up to which removals may trigger a check.
    pub fn admitted(&self) -> Offset {
        self.admitted
    }

    /// Admits the removals in `entries`. If they have to wait, returns the time to call again.
    pub fn admit(&mut self, entries: &[SegmentEntry], now: Instant) -> Option<Instant> {
        let newest = entries.iter().map(|entry| entry.removed_to).max()?;
        if newest == self.admitted {
            return None;
        }
        match self.pause_ends_at {
            Some(end) if now < end => return Some(end),
            Some(end) if now > end + self.pauses.delay(self.pauses.failures()) => {
                self.pauses.reset();
            }
            _ => {}
        }
        self.admitted = newest;
        self.pause_ends_at = Some(now + self.pauses.next_delay());
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compaction::entry;

    fn removal(to: u64) -> [SegmentEntry; 1] {
        [SegmentEntry { removed_to: Offset(to), ..entry("a", 1) }]
    }

    #[test]
    fn thousands_of_removals_trigger_few_checks_and_the_last_is_not_forgotten() {
        let (mut pacer, start) = (RemovalPacer::new(), Instant::now());
        let (mut checked, mut retry_at) = (Vec::new(), None);
        for n in 1..=5_000 {
            retry_at = pacer.admit(&removal(n), start + Duration::from_millis(100 * n));
            checked.push(pacer.admitted().0);
        }
        checked.dedup();
        assert_eq!(checked, [1, 51, 151, 351, 751, 1551, 3151]);
        assert_eq!(pacer.admit(&removal(5_000), retry_at.unwrap()), None);
        assert_eq!(pacer.admitted(), Offset(5_000));

        let later = start + Duration::from_secs(86_400);
        assert_eq!(pacer.admit(&removal(5_001), later), None);
        assert_eq!(pacer.admit(&removal(5_002), later), Some(later + PAUSE.0), "pauses restart");
    }
}
