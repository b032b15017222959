//! The request budget and the pause of each code host (goals G7 and G8).
//!
//! The budget is kept as time: each request books [`REQUEST`] after the previous booking. A poll
//! waits for its booking. Listings and all other steps are booked without waiting, so they delay
//! only polls.

use super::{Check, Ended, Moment, Scheduler};
use std::{collections::HashMap, time::Duration};

/// The share of the budget that one request uses. A host gets 30,000 requests an hour, which is
/// half of Bitbucket Cloud's limit for git.
const REQUEST: Duration = Duration::from_millis(120);
/// Requests in a fetch of an unchanged private repository: the 401, the capabilities and the refs.
const REQUESTS_PER_FETCH: u32 = 3;
/// How far bookings may run ahead before polls wait.
const BURST: Duration = Duration::from_secs(300);
/// Interval between two polls of a host's quiet repositories, which cost 600 requests an hour.
const QUIET_GAP: Duration = Duration::from_secs(18);

/// How often a remote is polled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Pace {
    /// Once per interval, outside the host's budget.
    #[default]
    Fixed,
    /// Once per interval, or less often if the host's budget is used up.
    Budgeted,
    /// In turn with the host's other quiet repositories. Webhooks or listings report its pushes.
    Quiet,
}

#[derive(Debug, Default)]
pub(super) struct Hosts(HashMap<String, Host>);

#[derive(Debug, Default)]
struct Host {
    paused_until: Moment,
    booked_until: Moment,
    /// The first free turn for a quiet repository.
    next_turn: Moment,
}

/// A repository's use of its host.
#[derive(Debug, Default)]
pub(super) struct Usage {
    host: Option<String>,
    pace: Pace,
    /// Whether the next step is a poll or a retry, and so waits for the budget.
    pub is_poll: bool,
    /// Whether the next or the running step has been booked.
    is_booked: bool,
    /// Whether the next step waits for the end of a pause.
    is_paused: bool,
    ignores_pause: bool,
    /// The repository's latest turn among the quiet ones.
    turn: Moment,
}

impl Scheduler {
    /// Sets the host that a repository's steps send requests to.
    pub fn set_host(&mut self, name: &str, host: Option<String>) {
        if let Some(entry) = self.repos.get_mut(name) {
            entry.usage.host = host;
        }
    }

    /// Sets a repository's pace. A repository that is no longer quiet does not wait for its turn.
    pub fn set_pace(&mut self, name: &str, pace: Pace, now: Moment) {
        let Some(entry) = self.repos.get_mut(name) else { return };
        let before = std::mem::replace(&mut entry.usage.pace, pace);
        if before == Pace::Quiet && pace != Pace::Quiet {
            self.recheck_soon(name, now);
        }
    }

    /// Lets a repository's next step start even while its host is paused.
    pub fn ignore_pause(&mut self, name: &str) {
        if let Some(entry) = self.repos.get_mut(name) {
            entry.usage.ignores_pause = true;
        }
    }

    /// Like [`Self::finished`], for a step that took over a repository without a request to the
    /// host. Unless listings report its pushes, it is polled as soon as the budget allows.
    pub fn resumed(&mut self, name: &str, is_listed: bool, now: Moment) {
        let Some(entry) = self.repos.get_mut(name) else { return };
        entry.usage.is_booked = true; // so that nothing is charged
        self.finished(name, Ended::Succeeded(Check::default()), now, 0.0);
        let Some(mut entry) = self.remove(name) else { return };
        if !is_listed {
            entry.due = now;
        }
        self.insert(name, entry);
    }

    /// Charges API requests to a host's budget.
    pub fn charge(&mut self, host: &str, num_requests: u32, now: Moment) {
        self.hosts.host(host).book(num_requests, now);
    }

    /// Holds back a host's steps for `wait`, which replaces any earlier pause. Zero ends the pause.
    pub fn pause(&mut self, host: &str, wait: Duration, now: Moment) {
        let before = std::mem::replace(&mut self.hosts.host(host).paused_until, now + wait);
        if !wait.is_zero() || before <= now {
            return;
        }
        let waits = |usage: &Usage| usage.is_paused && usage.host.as_deref() == Some(host);
        let waiting = self.repos.iter().filter(|(_, entry)| waits(&entry.usage));
        let names: Vec<String> = waiting.map(|(name, _)| name.clone()).collect();
        for name in names {
            let Some(mut entry) = self.remove(&name) else { continue };
            entry.due = now;
            self.insert(&name, entry);
        }
    }
}

impl Hosts {
    /// Returns the later time to which a due step must be deferred, or `None` if it may start.
    pub fn defer(&mut self, usage: &mut Usage, now: Moment) -> Option<Moment> {
        let ignores_pause = std::mem::take(&mut usage.ignores_pause);
        let host = self.host(usage.host.as_deref()?);
        usage.is_paused = host.paused_until > now && !ignores_pause;
        if usage.is_paused {
            usage.is_booked = false; // otherwise all the polls of the pause would start together
            return Some(host.paused_until);
        }
        if usage.pace == Pace::Fixed || !usage.is_poll || usage.is_booked {
            return None;
        }
        usage.is_booked = true;
        Some(host.book(REQUESTS_PER_FETCH, now)).filter(|start| *start > now)
    }

    /// Accounts for a finished step. Returns the time of the next poll, which is `due` or later.
    pub fn finished(
        &mut self,
        usage: &mut Usage,
        ended: Ended,
        now: Moment,
        due: Moment,
    ) -> Moment {
        let was_booked = std::mem::take(&mut usage.is_booked);
        usage.is_poll = ended != Ended::ClaimedElsewhere; // a claim sends no request to the host
        let is_charged = usage.is_poll && usage.pace != Pace::Fixed;
        let Some(name) = usage.host.as_deref().filter(|_| is_charged) else { return due };
        let host = self.host(name);
        if !was_booked {
            host.book(REQUESTS_PER_FETCH, now);
        }
        if usage.pace != Pace::Quiet || ended == Ended::Failed {
            return due;
        }
        // A push keeps the repository's turn. Unused turns would lengthen the round without limit.
        if usage.turn <= now {
            usage.turn = host.next_turn.max(due);
            host.next_turn = usage.turn + QUIET_GAP;
        }
        usage.turn.max(due)
    }

    fn host(&mut self, name: &str) -> &mut Host {
        self.0.entry(name.to_owned()).or_default()
    }
}

impl Host {
    /// Books requests, and returns the time at which the budget allows them.
    fn book(&mut self, num_requests: u32, now: Moment) -> Moment {
        let start = self.booked_until.max(now);
        self.booked_until = start + REQUEST * num_requests;
        start.saturating_sub(BURST)
    }
}
