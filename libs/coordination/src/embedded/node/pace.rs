//! How fast Raft's clock runs.
//!
//! Timeouts are short, so that a leader is replaced quickly. On a disk or a machine that takes longer for a vote, no
//! election would ever end. So the clock slows down while one term follows another, and speeds up when a leader lasts.
//! It stays slow while the own disk is, which stands for the leader's: that sends no heartbeat while it writes.
//! Ticks that a stalled process missed are not made up for: its own stall is no reason to suspect others.

use super::{ELECTION_TICKS, Node};
use std::time::Duration;

/// Ticks between two heartbeats, however slow the clock is. Five fit into an election timeout.
const HEARTBEAT_TICKS: u64 = 2;
/// New terms in a row that do not slow the clock: a failure, and a split vote.
const FREE_TERMS: u32 = 2;
/// Each further one doubles the timeouts, so many times at most.
const MAX_DOUBLINGS: u32 = 5;
/// Ticks under a leader that make up for one. Not slowed themselves, or real failures would lengthen the timeouts
/// more and more.
const CALM_TICKS: u64 = 8 * ELECTION_TICKS as u64;
/// Ticks between the timeouts of two voters: time for the first to ask for votes. Coprime with `ELECTION_TICKS`.
const TURN_TICKS: usize = 3;

/// Commits of the usual duration that fit into an election timeout.
const COMMITS_PER_TIMEOUT: f64 = 3.0;
/// Commits whose median is the usual duration.
const NUM_COMMITS: usize = 7;

/// Counts ticks and recent terms.
#[derive(Debug, Default)]
pub(super) struct Pace {
    pub(super) num_ticks: u64,
    term: u64,
    num_recent_terms: u32,
    calm_since: u64,
    /// The slowdown that each of the last commits calls for.
    commits: [u64; NUM_COMMITS],
}

impl Pace {
    /// Ticks for one of Raft's.
    pub(super) fn slowdown(&self) -> u64 {
        let mut commits = self.commits;
        commits.sort_unstable();
        commits[NUM_COMMITS / 2]
            .clamp(1 << self.num_recent_terms.saturating_sub(FREE_TERMS), 1 << MAX_DOUBLINGS)
    }

    pub(super) fn note_commit(&mut self, took: Duration, tick: Duration) {
        let num_timeouts = took.div_duration_f64(tick) / ELECTION_TICKS as f64;
        self.commits.rotate_right(1);
        self.commits[0] = (COMMITS_PER_TIMEOUT * num_timeouts).ceil() as u64;
    }

    fn tick(&mut self, term: u64, has_leader: bool) {
        self.num_ticks += 1;
        if std::mem::replace(&mut self.term, term) != term && self.num_ticks > 1 {
            self.num_recent_terms = (self.num_recent_terms + 1).min(FREE_TERMS + MAX_DOUBLINGS);
            self.calm_since = self.num_ticks;
        } else if !has_leader {
            self.calm_since = self.num_ticks;
        } else if self.num_ticks - self.calm_since >= CALM_TICKS {
            self.num_recent_terms = self.num_recent_terms.saturating_sub(1);
            self.calm_since = self.num_ticks;
        }
    }
}

impl Node {
    /// A leader's clock ticks with its heartbeats, so it waits twice as long for a majority as they wait for it.
    pub(super) fn tick_raft(&mut self) {
        self.pace.tick(self.raw.raft.term, self.raw.raft.leader_id != raft::INVALID_ID);
        let period = self.pace.slowdown() * if self.leads() { HEARTBEAT_TICKS } else { 1 };
        if self.pace.num_ticks.is_multiple_of(period) {
            self.pin_election_timeout();
            self.raw.tick();
        } else if self.pace.num_ticks.is_multiple_of(HEARTBEAT_TICKS) {
            self.raw.ping();
        }
    }

    /// Notes that the stream from a member has ended. If it leads, it has most likely died, and the election need not
    /// wait. If it lives, those who still hear it refuse the pre-vote.
    pub(crate) fn suspect(&mut self, id: u64) {
        let raft = &mut self.raw.raft;
        if raft.leader_id == id && raft.id != id {
            raft.election_elapsed = raft.election_elapsed.max(ELECTION_TICKS);
        }
    }

    /// Sets the election timeout again after each step that may have changed it. Raft draws it from a thread-local
    /// random generator whenever it changes role or term, which no simulation could repeat. Followers take turns in
    /// the order of their identities. The first waits one tick more than the others refuse to vote.
    pub(super) fn pin_election_timeout(&mut self) {
        let (own, leader) = (self.raw.raft.id, self.raw.raft.leader_id);
        let spread = match self.is_only_voter() {
            true => self.config.seed as usize,
            false => 1 + TURN_TICKS * self.voters().filter(|&id| id < own && id != leader).count(),
        };
        self.raw.raft.set_randomized_election_timeout(ELECTION_TICKS + spread % ELECTION_TICKS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_disk_slows_the_clock_and_one_slow_commit_does_not() {
        let mut pace = Pace::default();
        for slowdown in [1, 1, 1, 4] {
            pace.note_commit(Duration::from_millis(100), Duration::from_millis(8));
            assert_eq!(pace.slowdown(), slowdown);
        }
    }

    #[test]
    fn elections_in_a_row_slow_the_clock_until_a_term_lasts() {
        let mut pace = Pace::default();
        for (term, slowdown) in (1..).zip([1, 1, 1, 2, 4, 8, 16, 32, 32]) {
            pace.tick(term, false);
            assert_eq!(pace.slowdown(), slowdown);
        }
        (0..5 * CALM_TICKS).for_each(|_| pace.tick(9, true));
        assert_eq!(pace.slowdown(), 1);
    }
}
