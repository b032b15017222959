//! Whether answers of a shard may lack recent changes, and why.
//!
//! | known of the shard                                            | answers say so        |
//! |---------------------------------------------------------------|-----------------------|
//! | its change stream was created again, and it waits for that    | at once               |
//! | this node cannot load newer changes: a full disk, or damage   | at once               |
//! | its indexer has reported a failure for some time              | after [`RefreshRules::stale_after`] |
//! | its indexer has ended, and no other has taken it over         | the same              |
//! | the object store has not confirmed its version for some time  | after that and two polls |
//!
//! Shorter faults are no news: the next refresh makes up for them.

use super::RefreshRules;
use ax_cluster::Published;
use ax_model::{Code, Fault, Offset};
use parking_lot::Mutex;
use std::time::{Duration, Instant};

/// What is known of a shard's freshness. The views of a shard share it.
#[derive(Debug, Default)]
pub(super) struct Freshness(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// When the store last confirmed that the view has all changes. `None` while nobody refreshes the shard regularly.
    confirmed_at: Option<Instant>,
    /// How long that counts.
    lasts: Duration,
    /// How long a failure of the indexer is no news.
    stale_after: Duration,
    failure: Option<Failure>,
    /// Since when no living indexer has the shard.
    abandoned_at: Option<Instant>,
    /// A fault that does not pass by itself, and that keeps this node from loading the newest version.
    load_fault: Option<Fault>,
    /// The view has all changes in spite of `load_fault`, because the newest version only merged segments.
    has_all_changes: bool,
}

/// What the shard's indexer reports.
#[derive(Debug)]
struct Failure {
    /// When it was first seen.
    since: Instant,
    text: String,
    /// Where the shard stood. A view that is beyond shows that the failure is over.
    position: Offset,
}

impl Freshness {
    /// The shard is refreshed by these rules from now on.
    pub fn expect_refreshes(&self, rules: &RefreshRules) {
        let mut state = self.0.lock();
        state.confirmed_at = Some(Instant::now());
        state.lasts = rules.stale_after + 2 * rules.poll;
        state.stale_after = rules.stale_after;
    }

    /// The store has confirmed that the view has all changes.
    pub fn confirm(&self) {
        if let Some(at) = &mut self.0.lock().confirmed_at {
            *at = Instant::now();
        }
    }

    /// Records the result of a refresh.
    pub fn update_load_fault(&self, fault: Option<Fault>, has_all_changes: bool) {
        let mut state = self.0.lock();
        (state.load_fault, state.has_all_changes) = (fault, has_all_changes);
    }

    /// The fault that keeps this node from loading the newest version, if there is one.
    pub fn load_fault(&self) -> Option<Fault> {
        self.0.lock().load_fault.clone()
    }

    /// Takes the failure, or its end, from the indexer's hint.
    pub fn update(&self, hint: &Published) {
        let mut state = self.0.lock();
        let since = state.failure.take().map_or_else(Instant::now, |known| known.since);
        if !hint.failure.is_empty() {
            let (text, position) = (hint.failure.clone(), Offset(hint.position));
            state.failure = Some(Failure { since, text, position });
        }
    }

    /// Takes whether the shard is assigned to an indexer that has ended.
    pub fn update_owner(&self, has_ended: bool) {
        let mut state = self.0.lock();
        state.abandoned_at = has_ended.then(|| state.abandoned_at.unwrap_or_else(Instant::now));
    }

    /// Why a view at `position` may lack changes, without the version that it answers as of.
    pub fn why_stale(&self, position: Offset) -> Option<(Code, String)> {
        self.why_stale_at(position, Instant::now())
    }

    fn why_stale_at(&self, position: Offset, now: Instant) -> Option<(Code, String)> {
        let state = self.0.lock();
        if let Some(fault) = state.load_fault.as_ref().filter(|_| !state.has_all_changes) {
            return Some((fault.code, format!("it cannot be updated: {}", fault.message)));
        }
        if let Some(Failure { since, text, position: at }) = &state.failure
            && position <= *at
        {
            if text.starts_with(Code::LogRecreated.as_str()) {
                let reason =
                    "its change stream was created again, and it will be rebuilt from that";
                return Some((Code::ShardRebuilding, reason.to_owned()));
            }
            if text.starts_with(Code::StoreRolledBack.as_str()) {
                let reason =
                    "the object store has lost its newest versions, and it will be rebuilt";
                return Some((Code::StoreRolledBack, reason.to_owned()));
            }
            if now.duration_since(*since) > state.stale_after {
                return Some((Code::ShardStalled, format!("its indexer stands still ({text})")));
            }
        }
        if state.abandoned_at.is_some_and(|at| now.duration_since(at) > state.stale_after) {
            let reason = "its indexer has ended, and no other has taken it over";
            return Some((Code::ShardStalled, reason.to_owned()));
        }
        let waited = now.duration_since(state.confirmed_at?);
        let reason = || format!("the object store has not answered for {} s", waited.as_secs());
        (waited > state.lasts).then(|| (Code::StoreUnavailable, reason()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::Generation;

    fn hint(failure: &str) -> Published {
        Published { failure: failure.into(), position: 7, ..Published::default() }
    }

    /// Checks what a view at position 7 says after so many seconds.
    fn check(freshness: &Freshness, seconds: u64, expected: Option<(Code, &str)>) {
        let now = Instant::now() + Duration::from_secs(seconds);
        let found = freshness.why_stale_at(Offset(7), now);
        let found = found.as_ref().map(|(code, why)| (*code, why.as_str()));
        assert_eq!(found, expected, "{seconds} s");
    }

    fn refreshed() -> Freshness {
        let freshness = Freshness::default();
        freshness.expect_refreshes(&RefreshRules {
            generation: Generation(1),
            poll: Duration::from_secs(5),
            stale_after: Duration::from_secs(15),
            idle: Duration::MAX,
        });
        freshness
    }

    #[test]
    fn a_store_that_is_away_for_long_is_named() {
        check(&Freshness::default(), 1000, None);
        let freshness = refreshed();
        check(&freshness, 24, None);
        let why = "the object store has not answered for 26 s";
        check(&freshness, 26, Some((Code::StoreUnavailable, why)));
    }

    #[test]
    fn a_shard_that_nobody_takes_over_is_named() {
        let freshness = refreshed();
        freshness.update_owner(true);
        freshness.update_owner(true);
        check(&freshness, 14, None);
        let why = "its indexer has ended, and no other has taken it over";
        check(&freshness, 16, Some((Code::ShardStalled, why)));
        freshness.update_owner(false);
        check(&freshness, 16, None);
    }

    #[test]
    fn a_failure_counts_once_it_lasts_and_until_the_view_is_beyond() {
        let freshness = refreshed();
        freshness.update(&hint("AX-C008: no"));
        check(&freshness, 14, None);
        let why = "its indexer stands still (AX-C008: no)";
        check(&freshness, 16, Some((Code::ShardStalled, why)));
        let later = Instant::now() + Duration::from_secs(16);
        assert_eq!(freshness.why_stale_at(Offset(8), later), None, "an old hint");
        freshness.update(&hint(""));
        check(&freshness, 16, None);
        freshness.update(&hint("AX-C001: created again"));
        let why = "its change stream was created again, and it will be rebuilt from that";
        check(&freshness, 0, Some((Code::ShardRebuilding, why)));
    }
}
