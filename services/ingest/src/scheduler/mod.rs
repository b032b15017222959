//! Decides which repository is checked next, and when. Pure: time and chance are arguments.
//!
//! - G1 A repository is checked once per interval, and never by two steps at the same time.
//! - G2 Checks of one repository take at most a tenth of the time, so that a large directory is scanned less often. The
//!   quicker of its last two checks counts: the other one may have met a busy machine, and the next push must not wait
//!   for that. The checks of all repositories on this machine share a 25th of a core. A repository without changes for
//!   a long time is checked less often. It waits at most a minute longer for the sake of the others. Fetches of
//!   a remote take at most half of the time.
//! - G3 After failures the waits double, up to a limit. They are random within a range, so that not all repositories of
//!   a code host come at once when it is back.
//! - G4 Remotes that hang do not delay repositories on this machine: each kind has its lane. First imports have lanes
//!   of their own, so that they never delay a push.
//! - G5 A kick starts a step at once. A kick during a step starts another step after it.
//! - G6 Where the system reports changes, a change starts a check. The system may miss some, and other processes may
//!   write the checkpoint. So each repository is checked thoroughly every minute or, with more than a thousand of them,
//!   less often, but at least every ten minutes.

use std::{
    collections::{BTreeSet, HashMap},
    time::Duration,
};

/// Time since the scheduler's beginning.
pub type Moment = Duration;

/// Share of the time that the checks of one repository may take: one part in this many.
const DUTY: u32 = 10;
/// The same for all repositories on this machine together.
const DUTY_OF_ALL: u32 = 25;
/// Longest wait of a repository for the sake of the others.
const MAX_SHARED_WAIT: Duration = Duration::from_secs(60);
/// Time between two thorough checks of a repository, at least and at most.
const THOROUGH: [Duration; 2] = [Duration::from_secs(60), Duration::from_secs(600)];
/// Average time between two thorough checks of any repositories.
const THOROUGH_EACH: Duration = Duration::from_millis(60);
/// Time between two attempts to claim a repository that another process has.
const CLAIM_EVERY: Duration = Duration::from_secs(1);
/// Duration of such an attempt.
const CLAIMING: Duration = Duration::from_micros(200);
/// A longer time without a change does not make checks rarer.
const IDLE: Duration = Duration::from_secs(3600);

/// Waits after failures.
#[derive(Debug, Clone, Copy)]
pub struct Backoff {
    /// After the first failure.
    pub first: Duration,
    /// At most.
    pub max: Duration,
}

/// Repositories of one lane wait for one another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// On this machine.
    Local,
    /// Fetched from another one.
    Remote,
}

/// Most steps at the same time in each lane. First imports have as many again.
#[derive(Debug, Clone, Copy)]
pub struct Lanes {
    /// On this machine.
    pub local: usize,
    /// Fetched.
    pub remote: usize,
}

/// How a step ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ended {
    /// It succeeded.
    Succeeded(Check),
    /// Another process has claimed the repository.
    ClaimedElsewhere,
    /// It failed, and has to be repeated after a wait.
    Failed,
}

/// The check of a step, from which the time of the next one follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Check {
    /// How long it took.
    pub took: Duration,
    /// It found changes.
    pub found_changes: bool,
    /// The system reports every change since it began.
    pub is_watched: bool,
}

/// The schedule of all repositories.
#[derive(Debug)]
pub struct Scheduler {
    backoff: Backoff,
    repos: HashMap<String, Entry>,
    /// Indexed by [`Entry::queue`].
    queues: [Queue; 4],
}

#[derive(Debug)]
struct Entry {
    lane: Lane,
    /// It still needs its first import, as far as is known.
    is_new: bool,
    every: Duration,
    due: Moment,
    /// Earliest time of the next step, unless there is a kick.
    not_before: Moment,
    running: bool,
    kicked: bool,
    /// There was a change during the step.
    has_changed: bool,
    failures: u32,
    changed_at: Moment,
    /// How long the last check took.
    took: Duration,
    /// Its share in the cost of all checks.
    weight: f64,
}

/// The repositories of one lane.
#[derive(Debug)]
struct Queue {
    limit: usize,
    running: usize,
    /// Repositories without a running step, by due time.
    waiting: BTreeSet<(Moment, String)>,
    /// Sum of the weights of its repositories.
    weight: f64,
}

impl Scheduler {
    /// An empty schedule.
    pub fn new(backoff: Backoff, lanes: Lanes) -> Self {
        let queue = |limit| Queue { limit, running: 0, waiting: BTreeSet::new(), weight: 0.0 };
        let queues = [lanes.local, lanes.remote, lanes.local, lanes.remote].map(queue);
        Self { backoff, repos: HashMap::new(), queues }
    }

    /// Adds a new repository, which is due at once, or changes the interval of a known one.
    pub fn set(&mut self, name: &str, lane: Lane, every: Duration, now: Moment) {
        let mut entry = self.remove(name).unwrap_or(Entry {
            lane,
            is_new: true,
            every,
            due: now,
            not_before: now,
            running: false,
            kicked: false,
            has_changed: false,
            failures: 0,
            changed_at: now,
            took: Duration::MAX,
            weight: 0.0,
        });
        if entry.failures == 0 && every < entry.every {
            entry.due = entry.due.min(now + every);
        }
        (entry.lane, entry.every) = (lane, every);
        self.insert(name, entry);
    }

    /// Sets whether a repository still needs its first import. The first step that succeeds clears it.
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

    /// Makes a repository due at once. False when it is not known.
    pub fn kick(&mut self, name: &str, now: Moment) -> bool {
        let Some(mut entry) = self.remove(name) else { return false };
        entry.due = entry.due.min(now);
        entry.kicked |= entry.running;
        self.insert(name, entry);
        true
    }

    /// Makes a repository due after a change, though not before goal G2 allows another check.
    pub fn changed(&mut self, name: &str, now: Moment) {
        let Some(mut entry) = self.remove(name) else { return };
        entry.has_changed |= entry.running;
        entry.due = entry.due.min(entry.not_before.max(now));
        self.insert(name, entry);
    }

    /// The repositories that are due and whose lane has room, the longest overdue first. They count as running from now
    /// on.
    pub fn take_due(&mut self, now: Moment) -> Vec<String> {
        let mut taken = Vec::new();
        for queue in &mut self.queues {
            while queue.running < queue.limit
                && queue.waiting.first().is_some_and(|(due, _)| *due <= now)
                && let Some(first) = queue.waiting.pop_first()
            {
                queue.running += 1;
                taken.push(first);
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

    /// Schedules the next step after one that ended. `chance` is random, from `0.0..1.0`.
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
                    Lane::Remote => took, // a fetch mostly waits for the other machine
                });
                if is_watched { alone } else { alone.max(self.shared_wait(&mut entry, took, now)) }
            }
            Ended::ClaimedElsewhere => CLAIM_EVERY.max(self.shared_wait(&mut entry, CLAIMING, now)),
            Ended::Failed => self.backoff.wait(entry.failures, chance).max(entry.every),
        };
        entry.not_before = now + rest;
        let thorough = self.thorough_every();
        let kicked = std::mem::take(&mut entry.kicked) && ended != Ended::Failed;
        let has_changed = std::mem::take(&mut entry.has_changed);
        entry.due = match ended {
            _ if kicked => now,
            Ended::Succeeded(check) if check.is_watched && !has_changed => {
                now + rest.max(scattered(thorough, chance))
            }
            _ => entry.not_before,
        };
        self.insert(name, entry);
    }

    /// The wait by which all repositories on this machine together keep to [`DUTY_OF_ALL`]. It is proportional to the
    /// square root of the duration of a check, and to that of the time since the last change. Of all ways to share the
    /// budget, this one leaves the least staleness.
    fn shared_wait(&self, entry: &mut Entry, took: Duration, now: Moment) -> Duration {
        if entry.lane == Lane::Remote {
            return Duration::ZERO;
        }
        let idle = now.saturating_sub(entry.changed_at).clamp(Duration::from_secs(1), IDLE);
        let (took, idle) = (took.as_secs_f64(), idle.as_secs_f64());
        entry.weight = (took / idle).sqrt();
        let others = self.queues[entry.queue()].weight;
        let seconds = (took * idle).sqrt() * others * f64::from(DUTY_OF_ALL);
        Duration::from_secs_f64(seconds.min(MAX_SHARED_WAIT.as_secs_f64()))
    }

    /// Time between two thorough checks of a repository.
    pub fn thorough_every(&self) -> Duration {
        let num_repos = u32::try_from(self.repos.len()).unwrap_or(u32::MAX);
        THOROUGH_EACH.saturating_mul(num_repos).clamp(THOROUGH[0], THOROUGH[1])
    }

    /// When the next repository is due in a lane that has room.
    pub fn next_due(&self) -> Option<Moment> {
        let has_room = |queue: &&Queue| queue.running < queue.limit;
        let first = |queue: &Queue| queue.waiting.first().map(|(due, _)| *due);
        self.queues.iter().filter(has_room).filter_map(first).min()
    }

    fn insert(&mut self, name: &str, entry: Entry) {
        let queue = &mut self.queues[entry.queue()];
        queue.weight += entry.weight;
        if entry.running {
            queue.running += 1;
        } else {
            queue.waiting.insert((entry.due, name.to_owned()));
        }
        self.repos.insert(name.to_owned(), entry);
    }

    fn remove(&mut self, name: &str) -> Option<Entry> {
        let (name, entry) = self.repos.remove_entry(name)?;
        let queue = &mut self.queues[entry.queue()];
        queue.weight = (queue.weight - entry.weight).max(0.0);
        if entry.running {
            queue.running -= 1;
        } else {
            queue.waiting.remove(&(entry.due, name));
        }
        Some(entry)
    }
}

impl Entry {
    fn queue(&self) -> usize {
        self.lane as usize + if self.is_new { 2 } else { 0 }
    }
}

impl Backoff {
    /// The wait after the `failures`-th failure in a row: doubled each time up to the limit, then a random part of it
    /// between half and all.
    fn wait(&self, failures: u32, chance: f64) -> Duration {
        let doubled = self.first.saturating_mul(1 << failures.saturating_sub(1).min(20));
        scattered(doubled.min(self.max), chance)
    }
}

/// Between half and all of a wait.
fn scattered(wait: Duration, chance: f64) -> Duration {
    wait.mul_f64(0.5 + chance.clamp(0.0, 1.0) / 2.0)
}

#[cfg(test)]
mod tests;
