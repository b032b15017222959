//! Determines whether a shard's results may be missing recent changes, and why.
//!
//! | condition                                                     | reported as stale     |
//! |---------------------------------------------------------------|-----------------------|
//! | the change stream was recreated, and a rebuild is pending     | immediately           |
//! | a full disk or corruption prevents loading newer changes      | immediately           |
//! | the shard's indexer keeps reporting a failure                 | after [`RefreshRules::stale_after`] |
//! | the shard's indexer has exited, and no other has taken over   | after the same delay  |
//! | the object store has not confirmed the shard's version        | after that delay plus two polls |
//!
//! Shorter failures are not reported, because the next refresh catches up.

use super::RefreshRules;
use ax_cluster::Published;
use ax_model::{Code, CodedError, Offset};
use parking_lot::Mutex;
use std::time::{Duration, Instant};

/// The freshness state of a shard, shared by all of its views.
#[derive(Debug, Default)]
pub(super) struct Freshness(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// Time when the store last confirmed that the view is up to date. `None` until periodic
    /// refreshes start.
    confirmed_at: Option<Instant>,
    /// How long a confirmation remains valid.
    lasts: Duration,
    /// How long an indexer failure must last before it is reported.
    stale_after: Duration,
    failure: Option<Failure>,
    /// Time since which the shard has had no running indexer.
    abandoned_at: Option<Instant>,
    /// A persistent error that prevents this node from loading the newest version.
    load_fault: Option<CodedError>,
    /// Whether the view is up to date despite `load_fault`, because the newest version only merged
    /// segments.
    has_all_changes: bool,
}

/// A failure reported by the shard's indexer.
#[derive(Debug)]
struct Failure {
    /// Time when the failure was first seen.
    since: Instant,
    text: String,
    /// The shard's position at the failure. A view past this position shows that the indexer has
    /// recovered.
    position: Offset,
}

impl Freshness {
    /// Starts expecting periodic refreshes according to `rules`.
    pub fn expect_refreshes(&self, rules: &RefreshRules) {
        let mut state = self.0.lock();
        state.confirmed_at = Some(Instant::now());
        state.lasts = rules.stale_after + 2 * rules.poll;
        state.stale_after = rules.stale_after;
    }

    /// Records that the store confirmed that the view is up to date.
    pub fn confirm(&self) {
        if let Some(at) = &mut self.0.lock().confirmed_at {
            *at = Instant::now();
        }
    }

    /// Records the result of a refresh.
    pub fn update_load_fault(&self, fault: Option<CodedError>, has_all_changes: bool) {
        let mut state = self.0.lock();
        (state.load_fault, state.has_all_changes) = (fault, has_all_changes);
    }

    /// Returns the error that prevents this node from loading the newest version, if any.
    pub fn load_fault(&self) -> Option<CodedError> {
        self.0.lock().load_fault.clone()
    }

    /// Records or clears the indexer's failure, based on its publish notification.
    pub fn update(&self, hint: &Published) {
        let mut state = self.0.lock();
        let since = state.failure.take().map_or_else(Instant::now, |known| known.since);
        if !hint.failure.is_empty() {
            let (text, position) = (hint.failure.clone(), Offset(hint.position));
            state.failure = Some(Failure { since, text, position });
        }
    }

    /// Records whether the shard's assigned indexer has exited.
    pub fn update_owner(&self, has_ended: bool) {
        let mut state = self.0.lock();
        state.abandoned_at = has_ended.then(|| state.abandoned_at.unwrap_or_else(Instant::now));
    }

    /// Returns the reason why a view at `position` may be stale. The caller appends the version
    /// being served.
    pub fn why_stale(&self, position: Offset) -> Option<(Code, String)> {
        self.why_stale_at(position, Instant::now())
    }

    fn why_stale_at(&self, position: Offset, now: Instant) -> Option<(Code, String)> {
        let state = self.0.lock();
        if let Some(fault) = state.load_fault.as_ref().filter(|_| !state.has_all_changes) {
            return Some((fault.code, format!("the shard cannot be updated: {}", fault.message)));
        }
        if let Some(Failure { since, text, position: at }) = &state.failure
            && position <= *at
        {
            if text.starts_with(Code::LogRecreated.as_str()) {
                let reason =
                    "the change stream was recreated, and the shard will be rebuilt from it";
                return Some((Code::ShardRebuilding, reason.to_owned()));
            }
            if text.starts_with(Code::StoreRolledBack.as_str()) {
                let reason = "the object store has lost the shard's newest versions, and the \
                              shard will be rebuilt";
                return Some((Code::StoreRolledBack, reason.to_owned()));
            }
            if now.duration_since(*since) > state.stale_after {
                return Some((
                    Code::ShardStalled,
                    format!("the shard's indexer is stalled ({text})"),
                ));
            }
        }
        if state.abandoned_at.is_some_and(|at| now.duration_since(at) > state.stale_after) {
            let reason = "the shard's indexer has exited, and no other indexer has taken over";
            return Some((Code::ShardStalled, reason.to_owned()));
        }
        let waited = now.duration_since(state.confirmed_at?);
        let reason = || format!("the object store has not responded for {} s", waited.as_secs());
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

    /// Checks the staleness that a view at position 7 reports after `seconds`.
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
    fn long_store_outage_is_reported() {
        check(&Freshness::default(), 1000, None);
        let freshness = refreshed();
        check(&freshness, 24, None);
        let why = "the object store has not responded for 26 s";
        check(&freshness, 26, Some((Code::StoreUnavailable, why)));
    }

    #[test]
    fn shard_without_an_indexer_is_reported() {
        let freshness = refreshed();
        freshness.update_owner(true);
        freshness.update_owner(true);
        check(&freshness, 14, None);
        let why = "the shard's indexer has exited, and no other indexer has taken over";
        check(&freshness, 16, Some((Code::ShardStalled, why)));
        freshness.update_owner(false);
        check(&freshness, 16, None);
    }

    #[test]
    fn persistent_failure_is_reported_until_the_view_passes_its_position() {
        let freshness = refreshed();
        freshness.update(&hint("AX-C008: no"));
        check(&freshness, 14, None);
        let why = "the shard's indexer is stalled (AX-C008: no)";
        check(&freshness, 16, Some((Code::ShardStalled, why)));
        let later = Instant::now() + Duration::from_secs(16);
        assert_eq!(freshness.why_stale_at(Offset(8), later), None, "an old hint");
        freshness.update(&hint(""));
        check(&freshness, 16, None);
        freshness.update(&hint("AX-C001: created again"));
        let why = "the change stream was recreated, and the shard will be rebuilt from it";
        check(&freshness, 0, Some((Code::ShardRebuilding, why)));
    }
}
