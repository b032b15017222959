//! Decides which of a connection's repositories need few polls, and finds their pushes in listings.

use super::{Connections, confirm::is_listed_as_public};
use ax_hosts::{Listing, Settings};
use ax_model::now_ms;
use ax_proto::{cluster::Registration, connections::ConnectionState};
use std::{collections::HashMap, time::Duration};

/// Maximum interval at which listings replace polls.
const MAX_LISTING_INTERVAL: Duration = Duration::from_secs(900);
/// How long a complete listing replaces polls.
const LISTING_TRUST_MS: i64 = 1_800_000;
/// Number of repositories above which a round of polls within the host's budget takes longer than
/// the default interval between listings.
const LARGE: u32 = 1000;
/// Minimum interval between two fetches of the recently pushed repositories.
const RECHECK_EVERY_MS: i64 = 60_000;
/// Allowance for the host's clock, the precision of its times, and the duration of a listing.
const SLACK_MS: i64 = 600_000;

/// How far a connection's listings replace its polls.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Coverage {
    /// Until when listings can be relied on to report pushes, in milliseconds since 1970.
    until_ms: i64,
    /// Whether public repositories keep their polls, which reveal that they have become private.
    watches_public: bool,
}

/// The push times of a connection's listings.
#[derive(Debug, Default)]
pub(super) struct PushTimes {
    by_name: HashMap<String, Option<i64>>,
    /// When the recently pushed repositories were last fetched, in milliseconds since 1970.
    rechecked_at_ms: i64,
}

impl Connections {
    /// Records the coverage of a connection's last listing, whichever process ran it.
    pub(super) fn cover(&self, name: &str, settings: &Settings, state: &ConnectionState) {
        let coverage = Coverage::new(settings, state, self.config.has_permissions);
        self.coverage.lock().insert(name.to_owned(), coverage);
    }
}

impl Coverage {
    fn new(settings: &Settings, state: &ConnectionState, has_permissions: bool) -> Self {
        let is_regular = !settings.given.paused && settings.interval() <= MAX_LISTING_INTERVAL;
        let is_reliable = is_regular && state.has_push_times;
        let until_ms = if is_reliable { state.complete_at_ms + LISTING_TRUST_MS } else { 0 };
        let hides_private =
            has_permissions || settings.given.exclude.as_ref().is_some_and(|it| it.private);
        let indexed = state.counts.iter().filter(|(action, _)| action.as_str() != "skip");
        let is_large = indexed.map(|(_, count)| *count).sum::<u32>() > LARGE;
        Self { until_ms, watches_public: hides_private && !(is_large && is_reliable) }
    }

    pub(super) fn is_quiet(self, registration: &Registration, has_webhook: bool) -> bool {
        if self.watches_public && is_listed_as_public(registration) {
            return false;
        }
        has_webhook || now_ms() < self.until_ms
    }
}

impl PushTimes {
    /// Continues after a listing that finished at `listed_at_ms`, possibly in another process.
    pub(super) fn since(listed_at_ms: i64) -> Self {
        Self { by_name: HashMap::new(), rechecked_at_ms: listed_at_ms }
    }

    /// Returns the repositories whose push time has moved, or is so recent that it may hide a
    /// further push. `lag_ms` is [`Settings::push_time_lag_ms`].
    pub(super) fn changed(&mut self, listing: &Listing, lag_ms: i64, now_ms: i64) -> Vec<String> {
        let is_complete = listing.failure.is_none();
        // After a takeover, there are no earlier push times to compare with.
        let is_due = self.by_name.is_empty() || now_ms - self.rechecked_at_ms >= RECHECK_EVERY_MS;
        let rechecks = is_complete && is_due;
        let recent_ms = self.rechecked_at_ms - lag_ms - SLACK_MS;
        let (mut changed, mut by_name) = (Vec::new(), HashMap::new());
        for listed in listing.repositories.iter().filter(|it| it.excluded_by.is_none()) {
            let at = listed.pushed_at_ms;
            let has_moved = self.by_name.remove(&listed.name).is_some_and(|before| before != at);
            if has_moved || (rechecks && at.is_some_and(|at| at > recent_ms)) {
                changed.push(listed.name.clone());
            }
            by_name.insert(listed.name.clone(), at);
        }
        if is_complete {
            self.by_name.clear();
        }
        self.by_name.extend(by_name);
        if rechecks {
            self.rechecked_at_ms = now_ms;
        }
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_hosts::Listed;
    use ax_proto::{cluster::RepositoryFacts, connections::ConnectionSettings};

    /// Lists one repository. All times are in minutes.
    fn is_fetched(times: &mut PushTimes, pushed_at: i64, lag: i64, now: i64) -> bool {
        let listed = Listed { pushed_at_ms: Some(pushed_at * 60_000), ..Listed::default() };
        let listing = Listing { repositories: vec![listed], failure: None };
        !times.changed(&listing, lag * 60_000, now * 60_000).is_empty()
    }

    #[test]
    fn moved_push_time_causes_a_fetch_whatever_the_hosts_clock_shows() {
        let mut times = PushTimes::since(1000 * 60_000);
        assert!(!is_fetched(&mut times, 1, 0, 1005));
        assert!(is_fetched(&mut times, 2, 0, 1010));
        assert!(!is_fetched(&mut times, 2, 0, 1015));
    }

    #[test]
    fn push_during_a_takeover_is_fetched_until_its_time_can_hide_no_other() {
        let mut times = PushTimes::since(1000 * 60_000);
        for now in [1005, 1040, 1080] {
            assert!(is_fetched(&mut times, 1002, 60, now), "{now}");
        }
        assert!(!is_fetched(&mut times, 1002, 60, 1085));
    }

    #[test]
    fn first_listing_after_a_quick_restart_finds_a_push() {
        assert!(is_fetched(&mut PushTimes::since(1000 * 60_000), 1000, 0, 1000));
    }

    #[test]
    fn only_reported_pushes_make_a_repository_quiet() {
        let (kind, orgs) = ("github".to_owned(), vec!["acme".to_owned()]);
        let given = ConnectionSettings { kind, orgs, ..Default::default() };
        let settings = Settings::new(given).unwrap();
        let heard = Some(RepositoryFacts { public: Some(true), ..Default::default() });
        let public = Registration { heard, ..Default::default() };
        let fresh = ConnectionState {
            has_push_times: true,
            complete_at_ms: now_ms(),
            ..Default::default()
        };
        let stale = ConnectionState { complete_at_ms: 1, ..fresh.clone() };
        let timeless = ConnectionState { has_push_times: false, ..fresh.clone() };
        let large =
            ConnectionState { counts: [("keep".to_owned(), 10_000)].into(), ..fresh.clone() };
        for (state, has_permissions, has_webhook, expected) in [
            (&fresh, false, false, true),
            (&stale, false, false, false),
            (&timeless, false, false, false),
            (&timeless, false, true, true),
            (&fresh, true, true, false),
            (&large, true, false, true),
        ] {
            let coverage = Coverage::new(&settings, state, has_permissions);
            assert_eq!(coverage.is_quiet(&public, has_webhook), expected, "{state:?}");
        }
    }
}
