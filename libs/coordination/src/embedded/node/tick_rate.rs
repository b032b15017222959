//! Adaptive tick rate for Raft's clock.
//!
//! Timeouts are short, so that a failed leader is replaced quickly. On a disk or machine where a
//! vote takes longer than the timeout, no election would ever finish. The clock therefore slows
//! down while terms change in quick succession, and speeds up once a leader is stable. It also
//! stays slow while the local disk is slow. The local disk is a proxy for the leader's, and a
//! leader sends no heartbeats while it writes. A stalled process skips its missed ticks, because
//! its own stall is no reason to suspect other members.

use super::{ELECTION_TICKS, Node};
use std::time::Duration;

/// Ticks between heartbeats, regardless of slowdown. Five heartbeats fit in an election timeout.
const HEARTBEAT_TICKS: u64 = 2;
/// Number of consecutive new terms that do not slow the clock: one failure and one split vote.
const FREE_TERMS: u32 = 2;
/// Maximum number of times that the timeouts are doubled. Each further term doubles them once.
const MAX_DOUBLINGS: u32 = 5;
/// Ticks under a stable leader that cancel out one recent term. These ticks are not slowed, or real
/// failures would keep lengthening the timeouts.
const CALM_TICKS: u64 = 8 * ELECTION_TICKS as u64;
/// Ticks between the timeouts of two voters, which gives the first time to request votes. Coprime
/// with `ELECTION_TICKS`.
const TURN_TICKS: usize = 3;

/// Number of typical commits that must fit in an election timeout.
const COMMITS_PER_TIMEOUT: f64 = 3.0;
/// Number of recent commits whose median is taken as the typical duration.
const NUM_COMMITS: usize = 7;

/// Counts ticks and recent terms.
#[derive(Debug, Default)]
pub(super) struct TickRate {
    pub(super) num_ticks: u64,
    term: u64,
    num_recent_terms: u32,
    calm_since: u64,
    /// The slowdown required by each recent commit.
    commits: [u64; NUM_COMMITS],
}

impl TickRate {
    /// Returns the number of ticks per Raft tick.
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
    /// Ticks Raft's clock. A leader ticks once per heartbeat, so it waits twice as long for a
    /// majority as followers wait for it.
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

    /// Records that a member's stream has closed. If that member is the leader, it has probably
    /// crashed, so the election need not wait. If it is alive, the members that can still reach it
    /// reject the pre-vote.
    pub(crate) fn suspect(&mut self, id: u64) {
        let raft = &mut self.raw.raft;
        if raft.leader_id == id && raft.id != id {
            raft.election_elapsed = raft.election_elapsed.max(ELECTION_TICKS);
        }
    }

    /// Resets the election timeout after any step that may have changed it. Raft picks the timeout
    /// from a thread-local RNG on every role or term change, which simulations cannot reproduce.
    /// Followers time out in order of their ids. The first waits one tick longer than the period in
    /// which the others refuse to vote.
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
        let mut pace = TickRate::default();
        for slowdown in [1, 1, 1, 4] {
            pace.note_commit(Duration::from_millis(100), Duration::from_millis(8));
            assert_eq!(pace.slowdown(), slowdown);
        }
    }

    #[test]
    fn elections_in_a_row_slow_the_clock_until_a_term_lasts() {
        let mut pace = TickRate::default();
        for (term, slowdown) in (1..).zip([1, 1, 1, 2, 4, 8, 16, 32, 32]) {
            pace.tick(term, false);
            assert_eq!(pace.slowdown(), slowdown);
        }
        (0..5 * CALM_TICKS).for_each(|_| pace.tick(9, true));
        assert_eq!(pace.slowdown(), 1);
    }
}
