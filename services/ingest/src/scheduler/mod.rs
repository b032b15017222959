//! Decides which repository to check next, and when. The caller supplies time and randomness.
//!
//! - G1 A repository is checked once per interval, and never by two steps at once.
//! - G2 Checking one repository takes at most 10% of the time, so large directories are scanned
//!   less often. The faster of the last two checks is used, because the other may have run on a
//!   busy machine and must not delay the next push. Checks of all local repositories share 4% of a
//!   core. Repositories that have been idle for a long time are checked less often. Sharing the
//!   budget adds at most a minute to the delay, per 10,000 repositories. Fetching a remote takes at most half of the time.
//! - G3 Retry delays double after each failure, up to a limit. They are jittered, so that the
//!   repositories of a code host do not all retry at once when it recovers.
//! - G4 Hung remotes do not delay local repositories, because each kind has its own lane. Initial
//!   imports also have their own lanes, so they never delay a push.
//! - G5 A kick starts a step immediately. A kick during a step queues another step after it. In a
//!   full lane, kicks and reported changes overtake routine checks, such as those after a restart.
//! - G6 Where the OS reports file changes, a change triggers a check. The OS may miss changes, and
//!   other processes may write the checkpoint, so each repository also gets a full check every
//!   minute. With more than 1,000 repositories, the interval grows, so that their cost stays the same.
//! - G7 Each code host has one request budget for its connections' listings and fetches. Only polls
//!   and retries wait for the budget. While a host is paused, none of its steps start.
//! - G8 Quiet repositories, whose pushes are reported by webhooks or listings, take turns. Their
//!   polls cost a host the same number of requests, however many of them there are.

mod hosts;

pub use hosts::Pace;

use ax_common::Backoff;
use hosts::{Hosts, Usage};
use std::{
    collections::{BTreeSet, HashMap},
    time::Duration,
};

/// Time since the scheduler started.
pub type Moment = Duration;

/// Maximum number of urgent steps in a row that overtake a routine check.
const MAX_OVERTAKING: usize = 3;
/// Checks of one repository may take at most `1 / DUTY` of the time.
const DUTY: u32 = 10;
/// Checks of all local repositories together may take at most `1 / DUTY_OF_ALL` of the time.
const DUTY_OF_ALL: u32 = 25;
/// Maximum delay imposed on a repository by the shared budget, with up to 10,000 repositories.
const MAX_SHARED_WAIT: Duration = Duration::from_secs(60);
/// Minimum interval between full checks of a repository.
const MIN_THOROUGH: Duration = Duration::from_secs(60);
/// Average interval between full checks, across all repositories.
const THOROUGH_EACH: Duration = Duration::from_millis(60);
/// Interval between attempts to claim a repository that another process holds.
const CLAIM_EVERY: Duration = Duration::from_secs(1);
/// Assumed duration of one claim attempt.
const CLAIMING: Duration = Duration::from_micros(200);
/// Idle time beyond which the check interval stops growing.
const IDLE: Duration = Duration::from_secs(3600);

/// A scheduling lane. Repositories only wait for others in the same lane.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// Repositories on this machine.
    Local,
    /// Repositories fetched from another machine.
    Remote,
}

/// Maximum number of concurrent steps per lane. Initial imports get separate lanes of the same
/// size.
#[derive(Debug, Clone, Copy)]
pub struct Lanes {
    /// Limit for local repositories.
    pub local: usize,
    /// Limit for remote repositories.
    pub remote: usize,
}

/// The outcome of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ended {
    /// The step succeeded.
    Succeeded(Check),
    /// Another process has claimed the repository.
    ClaimedElsewhere,
    /// The step failed and will be retried after a delay.
    Failed,
}

/// The result of a step's check, which determines when the next check is due.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Check {
    /// Duration of the check.
    pub took: Duration,
    /// Whether the check found changes.
    pub found_changes: bool,
    /// Whether the OS reports every change made since the check started.
    pub is_watched: bool,
}

/// The schedule of all repositories.
#[derive(Debug)]
pub struct Scheduler {
    backoff: Backoff,
    repos: HashMap<String, Entry>,
    /// Indexed by [`Entry::queue`].
    queues: [Queue; 4],
    hosts: Hosts,
}

#[derive(Debug)]
struct Entry {
    lane: Lane,
    /// Whether the repository is believed to still need its initial import.
    is_new: bool,
    every: Duration,
    due: Moment,
    /// Earliest time for the next step, unless the repository is kicked.
    not_before: Moment,
    running: bool,
    kicked: bool,
    /// Whether the next step follows a kick or a reported change, and so overtakes routine checks.
    is_urgent: bool,
    /// Whether a change was reported while the step was running.
    has_changed: bool,
    failures: u32,
    changed_at: Moment,
    /// Duration of the last check.
    took: Duration,
    /// This repository's share of the total cost of checks.
    weight: f64,
    usage: Usage,
}

/// The repositories in one lane.
#[derive(Debug)]
struct Queue {
    limit: usize,
    running: usize,
    /// Repositories that wait for a routine check, ordered by due time.
    routine: BTreeSet<(Moment, String)>,
    /// Repositories that wait after a kick or a reported change, ordered by due time.
    urgent: BTreeSet<(Moment, String)>,
    /// Number of urgent steps that have overtaken a routine check since the last one started.
    num_overtaking: usize,
    /// Total weight of the repositories in the lane.
    weight: f64,
}

impl Scheduler {
    /// Creates an empty schedule.
    pub fn new(backoff: Backoff, lanes: Lanes) -> Self {
        let queue = |limit| Queue {
            limit,
            running: 0,
            routine: BTreeSet::new(),
            urgent: BTreeSet::new(),
            num_overtaking: 0,
            weight: 0.0,
        };
        let queues = [lanes.local, lanes.remote, lanes.local, lanes.remote].map(queue);
        Self { backoff, repos: HashMap::new(), queues, hosts: Hosts::default() }
    }

    /// Adds a repository, which is due immediately, or updates the interval of an existing one.
    pub fn set(&mut self, name: &str, lane: Lane, every: Duration, now: Moment) {
        let mut entry = self.remove(name).unwrap_or(Entry {
            lane,
            is_new: true,
            every,
            due: now,
            not_before: now,
            running: false,
            kicked: false,
            is_urgent: false,
            has_changed: false,
            failures: 0,
            changed_at: now,
            took: Duration::MAX,
            weight: 0.0,
            usage: Usage::default(),
        });
        if entry.failures == 0 && every < entry.every {
            entry.due = entry.due.min(now + every);
        }
        (entry.lane, entry.every) = (lane, every);
        self.insert(name, entry);
    }

    /// Sets whether a repository still needs its initial import. A successful step clears the flag.
    pub fn set_new(&mut self, name: &str, is_new: bool) {
        let Some(mut entry) = self.remove(name) else { return };
        entry.is_new = is_new;
        self.insert(name, entry);
    }

    /// Removes the repositories for which `keep` is false.
    pub fn retain(&mut self, keep: impl Fn(&str) -> bool) {
        let gone: Vec<_> = self.repos.keys().filter(|name| !keep(name)).cloned().collect();
        for name in gone {
            self.remove(&name);
        }
    }

    /// Makes a repository due immediately. Returns false if the repository is unknown.
    pub fn kick(&mut self, name: &str, now: Moment) -> bool {
        self.recheck(name, now);
        self.make_urgent(name)
    }

    /// Like [`Self::kick`], but does not overtake other checks. Use it for many repositories at once.
    pub fn recheck(&mut self, name: &str, now: Moment) {
        let Some(mut entry) = self.remove(name) else { return };
        entry.due = entry.due.min(now);
        entry.kicked |= entry.running;
        entry.usage.is_poll = false;
        self.insert(name, entry);
    }

    /// Makes a repository due after a change, but no earlier than goal G2 allows.
    pub fn changed(&mut self, name: &str, now: Moment) {
        self.recheck_soon(name, now);
        self.make_urgent(name);
    }

    /// Like [`Self::changed`], but does not overtake other checks.
    pub fn recheck_soon(&mut self, name: &str, now: Moment) {
        let Some(mut entry) = self.remove(name) else { return };
        entry.has_changed |= entry.running;
        entry.due = entry.due.min(entry.not_before.max(now));
        self.insert(name, entry);
    }

    fn make_urgent(&mut self, name: &str) -> bool {
        let Some(mut entry) = self.remove(name) else { return false };
        entry.is_urgent = true;
        self.insert(name, entry);
        true
    }

    /// Returns the repositories that are due and have room in their lane, urgent ones first, and
    /// marks them as running.
    pub fn take_due(&mut self, now: Moment) -> Vec<String> {
        let mut taken = Vec::new();
        for queue in &mut self.queues {
            while queue.running < queue.limit
                && let Some((due, name)) = queue.pop_due(now)
            {
                if let Some(entry) = self.repos.get_mut(&name)
                    && let Some(later) = self.hosts.defer(&mut entry.usage, now)
                {
                    entry.due = later;
                    queue.waiting(entry.is_urgent).insert((later, name));
                    continue;
                }
                queue.running += 1;
                taken.push((due, name));
            }
        }
        taken.sort();
        for (_, name) in &taken {
            if let Some(entry) = self.repos.get_mut(name) {
                entry.running = true;
            }
        }
        taken.into_iter().map(|(_, name)| name).collect()
    }

    /// Schedules the next step after one finishes. `chance` is a random number in `0.0..1.0`.
    pub fn finished(&mut self, name: &str, ended: Ended, now: Moment, chance: f64) {
        let Some(mut entry) = self.remove(name) else { return };
        entry.running = false;
        entry.is_new &= !matches!(ended, Ended::Succeeded(_));
        entry.weight = 0.0;
        entry.failures = if ended == Ended::Failed { entry.failures.saturating_add(1) } else { 0 };
        let rest = match ended {
            Ended::Succeeded(Check { took, found_changes, is_watched }) => {
                entry.changed_at = if found_changes { now } else { entry.changed_at };
                let took = took.min(std::mem::replace(&mut entry.took, took));
                let alone = entry.every.max(match entry.lane {
                    Lane::Local => took * (DUTY - 1),
                    Lane::Remote => took, // a fetch mostly waits for the server
                });
                if is_watched { alone } else { alone.max(self.shared_wait(&mut entry, took, now)) }
            }
            // A watch reports free claims, so with many remotes this is only a fallback.
            Ended::ClaimedElsewhere if entry.lane == Lane::Remote => {
                let round = CLAIMING * DUTY_OF_ALL * self.repos.len() as u32;
                scattered(round.min(self.max_shared_wait()), chance).max(CLAIM_EVERY)
            }
            Ended::ClaimedElsewhere => CLAIM_EVERY.max(self.shared_wait(&mut entry, CLAIMING, now)),
            Ended::Failed => {
                scattered(self.backoff.delay(entry.failures.saturating_sub(1)), chance)
                    .max(entry.every)
            }
        };
        entry.not_before = now + rest;
        let thorough = self.thorough_every();
        let kicked = std::mem::take(&mut entry.kicked) && ended != Ended::Failed;
        let has_changed = std::mem::take(&mut entry.has_changed);
        entry.is_urgent = kicked || has_changed;
        let next_poll = self.hosts.finished(&mut entry.usage, ended, now, entry.not_before);
        entry.usage.is_poll &= !kicked;
        entry.due = match ended {
            _ if kicked => now,
            Ended::Succeeded(check) if check.is_watched && !has_changed => {
                now + rest.max(scattered(thorough, chance))
            }
            _ if has_changed => entry.not_before,
            _ => next_poll,
        };
        self.insert(name, entry);
    }

    /// Returns the delay that keeps all local repositories within [`DUTY_OF_ALL`]. It is
    /// proportional to the square root of the check duration times the idle time. This way of
    /// dividing the budget minimises staleness.
    fn shared_wait(&self, entry: &mut Entry, took: Duration, now: Moment) -> Duration {
        if entry.lane == Lane::Remote {
            return Duration::ZERO;
        }
        let idle = now.saturating_sub(entry.changed_at).clamp(Duration::from_secs(1), IDLE);
        let (took, idle) = (took.as_secs_f64(), idle.as_secs_f64());
        entry.weight = (took / idle).sqrt();
        let others = self.queues[entry.queue()].weight;
        let seconds = (took * idle).sqrt() * others * f64::from(DUTY_OF_ALL);
        Duration::from_secs_f64(seconds.min(self.max_shared_wait().as_secs_f64()))
    }

    fn max_shared_wait(&self) -> Duration {
        MAX_SHARED_WAIT.max(self.thorough_every() / 10)
    }

    /// Returns the interval between full checks of a repository.
    pub fn thorough_every(&self) -> Duration {
        let num_repos = u32::try_from(self.repos.len()).unwrap_or(u32::MAX);
        THOROUGH_EACH.saturating_mul(num_repos).max(MIN_THOROUGH)
    }

    /// Returns the next due time among the lanes that have room.
    pub fn next_due(&self) -> Option<Moment> {
        let has_room = |queue: &&Queue| queue.running < queue.limit;
        self.queues.iter().filter(has_room).filter_map(Queue::next_due).min()
    }

    fn insert(&mut self, name: &str, entry: Entry) {
        let queue = &mut self.queues[entry.queue()];
        queue.weight += entry.weight;
        if entry.running {
            queue.running += 1;
        } else {
            queue.waiting(entry.is_urgent).insert((entry.due, name.to_owned()));
        }
        self.repos.insert(name.to_owned(), entry);
    }

    /// Takes a repository for background work, unless it is busy, failing or has a waiting push,
    /// or an import is running.
    /// It is not due until [`Self::give_back`].
    pub fn borrow(&mut self, name: &str) -> bool {
        let is_importing = self.queues[2..].iter().any(|queue| queue.running > 0);
        let is_free = |entry: &Entry| {
            let queue = &self.queues[entry.queue()];
            !entry.running && entry.failures == 0 && !entry.is_urgent && queue.running < queue.limit
        };
        if is_importing || !self.repos.get(name).is_some_and(is_free) {
            return false;
        }
        let Some(entry) = self.remove(name) else { return false };
        self.insert(name, Entry { running: true, ..entry });
        true
    }

    /// Returns a borrowed repository to its schedule, which includes any request in the meantime.
    pub fn give_back(&mut self, name: &str) {
        let Some(entry) = self.remove(name) else { return };
        self.insert(name, Entry { running: false, kicked: false, has_changed: false, ..entry });
    }

    fn remove(&mut self, name: &str) -> Option<Entry> {
        let (name, entry) = self.repos.remove_entry(name)?;
        let queue = &mut self.queues[entry.queue()];
        queue.weight = (queue.weight - entry.weight).max(0.0);
        if entry.running {
            queue.running -= 1;
        } else {
            queue.waiting(entry.is_urgent).remove(&(entry.due, name));
        }
        Some(entry)
    }
}

impl Queue {
    fn waiting(&mut self, is_urgent: bool) -> &mut BTreeSet<(Moment, String)> {
        if is_urgent { &mut self.urgent } else { &mut self.routine }
    }

    /// Removes the most overdue urgent repository, or else the most overdue routine one. A stream of
    /// pushes must not starve routine checks, so they get at least every fourth slot.
    fn pop_due(&mut self, now: Moment) -> Option<(Moment, String)> {
        let has_due =
            |queue: &BTreeSet<(Moment, String)>| queue.first().is_some_and(|(due, _)| *due <= now);
        let has_routine = has_due(&self.routine);
        if has_due(&self.urgent) && (!has_routine || self.num_overtaking < MAX_OVERTAKING) {
            self.num_overtaking += usize::from(has_routine);
            return self.urgent.pop_first();
        }
        self.num_overtaking = 0;
        if has_routine { self.routine.pop_first() } else { None }
    }

    fn next_due(&self) -> Option<Moment> {
        self.urgent.first().into_iter().chain(self.routine.first()).map(|(due, _)| *due).min()
    }
}

impl Entry {
    fn queue(&self) -> usize {
        self.lane as usize + if self.is_new { 2 } else { 0 }
    }
}

/// Jitters a delay to between 50% and 100% of its length.
fn scattered(wait: Duration, chance: f64) -> Duration {
    wait.mul_f64(0.5 + chance.clamp(0.0, 1.0) / 2.0)
}

#[cfg(test)]
mod host_tests;
#[cfg(test)]
mod tests;
