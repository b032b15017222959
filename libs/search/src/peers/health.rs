//! Tracks nodes that failed recently. The caller supplies the current time.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

/// Nodes that are temporarily tried last because they did not respond.
///
/// The coordination store is not enough for this: it may be down, and a node's lease outlives the
/// node by several seconds.
#[derive(Debug, Default)]
pub struct Health {
    suspect_until: HashMap<String, Instant>,
    losses: HashMap<String, u32>,
}

/// Number of consecutive hedged calls that a node must lose to be considered failed. A frozen node,
/// or one behind a faulty network, can accept connections and never respond.
const MOST_LOSSES: u32 = 8;

impl Health {
    /// Records that another node responded before `id`, even though `id` was called first.
    pub fn note_slower(&mut self, id: &str, now: Instant, penalty: Duration) {
        let losses = self.losses.entry(id.to_owned()).or_default();
        *losses += 1;
        if *losses >= MOST_LOSSES {
            self.note_unreachable(id, now, penalty);
        }
    }

    /// Records that `id` is unreachable. It is tried last until `now + penalty`.
    pub fn note_unreachable(&mut self, id: &str, now: Instant, penalty: Duration) {
        self.suspect_until.retain(|_, until| *until > now); // expire old entries to bound the map
        self.suspect_until.insert(id.to_owned(), now + penalty);
        self.losses.remove(id);
    }

    /// Records that `id` responded, which clears its penalty.
    pub fn note_answered(&mut self, id: &str) {
        self.suspect_until.remove(id);
        self.losses.remove(id);
    }

    /// Checks whether `id` should be tried last.
    pub fn is_suspect(&self, id: &str, now: Instant) -> bool {
        self.suspect_until.get(id).is_some_and(|until| *until > now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_penalty_ends_by_time_or_by_an_answer() {
        let now = Instant::now();
        let penalty = Duration::from_secs(5);
        let mut health = Health::default();
        health.note_unreachable("a", now, penalty);
        health.note_unreachable("b", now, penalty);
        assert!(health.is_suspect("a", now + penalty / 2));
        assert!(!health.is_suspect("a", now + penalty));
        health.note_answered("b");
        assert!(!health.is_suspect("b", now));
        assert!(!health.is_suspect("c", now));
    }

    #[test]
    fn who_is_always_overtaken_counts_as_refusing() {
        let now = Instant::now();
        let penalty = Duration::from_secs(5);
        let mut health = Health::default();
        for _ in 1..MOST_LOSSES {
            health.note_slower("a", now, penalty);
        }
        health.note_answered("a");
        health.note_slower("a", now, penalty);
        assert!(!health.is_suspect("a", now), "an answer in between makes it good again");
        for _ in 1..MOST_LOSSES {
            health.note_slower("a", now, penalty);
        }
        assert!(health.is_suspect("a", now));
    }
}
