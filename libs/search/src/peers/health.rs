//! Which nodes failed lately. It has no clock: the caller passes the time.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

/// Nodes that are asked last for a while, since they did not answer.
///
/// Coordination would not help: it may be down, and a node's lease outlives the node by seconds.
#[derive(Debug, Default)]
pub struct Health {
    suspect_until: HashMap<String, Instant>,
    losses: HashMap<String, u32>,
}

/// Hedged calls lost in a row after which a node counts as failed: a stopped node accepts connections and
/// never answers, and so may one behind a broken network.
const MOST_LOSSES: u32 = 8;

impl Health {
    /// Notes that another node answered before `id`, although `id` was asked earlier.
    pub fn note_slower(&mut self, id: &str, now: Instant, penalty: Duration) {
        let losses = self.losses.entry(id.to_owned()).or_default();
        *losses += 1;
        if *losses >= MOST_LOSSES {
            self.note_unreachable(id, now, penalty);
        }
    }

    /// Notes that `id` could not be reached: it is asked last until `now + penalty`.
    pub fn note_unreachable(&mut self, id: &str, now: Instant, penalty: Duration) {
        self.suspect_until.retain(|_, until| *until > now); // bounded by the members of a penalty
        self.suspect_until.insert(id.to_owned(), now + penalty);
        self.losses.remove(id);
    }

    /// Notes that `id` answered, which ends its penalty.
    pub fn note_answered(&mut self, id: &str) {
        self.suspect_until.remove(id);
        self.losses.remove(id);
    }

    /// True while `id` should be asked last.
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
