//! Measures how far a shard is behind its stream, in records and in time.

use ax_model::Offset;
use parking_lot::Mutex;

/// The indexing lag of a shard.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Lag {
    /// Number of offsets between the applied position and the end of the partition.
    pub records: u64,
    /// Upper bound on the age of the oldest unapplied record, in milliseconds.
    pub ms: i64,
}

/// A timer for how long a shard has been behind.
#[derive(Debug, Default)]
pub(crate) struct LagClock(Mutex<LagMarks>);

#[derive(Debug, Default)]
struct LagMarks {
    /// The append time of the newest applied record, in Unix milliseconds.
    applied_at_ms: i64,
    /// The time when the shard was first seen to be behind.
    behind_since_ms: Option<i64>,
}

impl LagClock {
    /// Records that all records up to one appended at `at_ms` have been applied.
    pub fn applied(&self, at_ms: i64) {
        let mut marks = self.0.lock();
        marks.applied_at_ms = marks.applied_at_ms.max(at_ms);
    }

    /// Returns the lag of a shard at `position` in a partition that ends at `end`.
    ///
    /// A pending record was appended after the last applied record, and after the shard was last
    /// seen to be caught up. The lag is measured from the later of these two times. The first alone
    /// would report a day of lag for the first record after an idle day. The second alone would
    /// keep growing throughout a long import.
    pub fn look(&self, position: Offset, end: Offset, now_ms: i64) -> Lag {
        let mut marks = self.0.lock();
        let records = end.0.saturating_sub(position.0);
        if records == 0 {
            marks.behind_since_ms = None;
            return Lag { records, ms: 0 };
        }
        let behind_since_ms = *marks.behind_since_ms.get_or_insert(now_ms);
        let since_ms = behind_since_ms.max(marks.applied_at_ms);
        Lag { records, ms: (now_ms - since_ms).max(0) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lag_is_the_age_of_the_pending_records() {
        let clock = LagClock::default();
        let look = |position, now_ms| clock.look(Offset(position), Offset(100), now_ms);
        clock.applied(1_000);
        assert_eq!(look(100, 90_000), Lag { records: 0, ms: 0 }, "idle is not late");
        assert_eq!(look(60, 90_000), Lag { records: 40, ms: 0 }, "just seen");
        assert_eq!(look(60, 95_000), Lag { records: 40, ms: 5_000 }, "it stands still");
        clock.applied(93_000);
        assert_eq!(look(80, 96_000), Lag { records: 20, ms: 3_000 }, "it catches up");
        assert_eq!(look(100, 97_000).ms, 0);
        assert_eq!(look(99, 98_000).ms, 0, "behind anew");
    }
}
