//! Exponential backoff for segments on which compaction failed. Work on other segments continues. A
//! failed merge does not identify the responsible segment, so all of its inputs back off.

use ax_common::Backoff;
use ax_model::{SegmentEntry, SegmentId};
use std::{collections::HashMap, time::Duration};
use tokio::time::Instant;

/// The initial and maximum delay.
const WAIT: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(300));
/// Number of failures that are reported as persistent. They take at least a minute.
const PERSISTENT_FAILURES: u32 = 7;

/// The segments on which one kind of work failed, and when it may be retried.
#[derive(Debug, Default)]
pub(crate) struct RetryBackoff(HashMap<SegmentId, Failures>);

#[derive(Debug)]
struct Failures {
    backoff: Backoff,
    until: Instant,
}

impl RetryBackoff {
    /// Records that work on `parts` failed, and returns the delay before the next attempt.
    pub fn add_failure(&mut self, parts: &[SegmentId], now: Instant) -> Duration {
        let earlier = parts.iter().filter_map(|part| self.0.get(part));
        let longest = earlier.map(|failures| failures.backoff).max_by_key(Backoff::failures);
        let mut backoff = longest.unwrap_or(Backoff::new(WAIT.0, WAIT.1));
        let wait = backoff.next_delay();
        let until = now + wait;
        self.0.extend(parts.iter().map(|part| (part.clone(), Failures { backoff, until })));
        wait
    }

    /// Checks whether a segment is still backing off.
    pub fn is_waiting(&self, part: &SegmentId, now: Instant) -> bool {
        self.0.get(part).is_some_and(|failures| failures.until > now)
    }

    /// Checks whether work on a segment has failed too often for a brief outage to explain it.
    pub fn keeps_failing(&self, part: &SegmentId) -> bool {
        self.0.get(part).is_some_and(|failures| failures.backoff.failures() >= PERSISTENT_FAILURES)
    }

    /// Returns the time when the next delay ends, or `None` if no segment is backing off.
    pub fn next_retry(&self, now: Instant) -> Option<Instant> {
        self.0.values().map(|failures| failures.until).filter(|until| *until > now).min()
    }

    /// Drops the state of all segments except `entries`, because the others have been replaced.
    pub fn keep_only(&mut self, entries: &[SegmentEntry]) {
        self.0.retain(|part, _| entries.iter().any(|entry| entry.id == *part));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compaction::entry;

    fn ids(names: &[&str]) -> Vec<SegmentId> {
        names.iter().map(|name| SegmentId((*name).to_owned())).collect()
    }

    #[test]
    fn each_failure_doubles_the_wait_up_to_a_bound() {
        let (mut backoff, mut now) = (RetryBackoff::default(), Instant::now());
        let (a, b) = (ids(&["a"]), ids(&["b"]));
        let mut waits = Vec::new();
        for _ in 0..11 {
            let wait = backoff.add_failure(&a, now);
            assert!(backoff.is_waiting(&a[0], now) && !backoff.is_waiting(&b[0], now));
            assert_eq!(backoff.next_retry(now), Some(now + wait));
            now += wait;
            assert!(!backoff.is_waiting(&a[0], now), "it is tried again");
            assert_eq!(backoff.next_retry(now), None);
            waits.push(wait.as_secs());
        }
        assert_eq!(waits, [1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300]);
    }

    #[test]
    fn backoff_of_a_failed_segment_applies_to_its_new_neighbours() {
        let (mut backoff, now) = (RetryBackoff::default(), Instant::now());
        backoff.add_failure(&ids(&["a", "b"]), now);
        let later = now + Duration::from_secs(1);
        assert_eq!(backoff.add_failure(&ids(&["b", "c"]), later), Duration::from_secs(2));
        assert_eq!(backoff.next_retry(now), Some(later), "that of a ends first");
        backoff.keep_only(&[entry("a", 1), entry("c", 1)]);
        let is_waiting = |name| backoff.is_waiting(&ids(&[name])[0], later);
        assert!(is_waiting("c") && !is_waiting("b"));
        assert_eq!(
            backoff.add_failure(&ids(&["b"]), later),
            Duration::from_secs(1),
            "it was forgotten"
        );
    }
}
