//! Per-process resource budget for a plugin. Performs no I/O.
//!
//! Each time a plugin exhausts its budget within a minute, it moves one state down the table and a
//! new minute starts. After a minute within budget, it moves one state back up, unless it is off.
//!
//! | state | ranker or command | analyser or filter |
//! |---|---|---|
//! | warned | runs normally | runs normally |
//! | throttled | ten calls a second; others are rejected | one call at a time |
//! | off | calls are rejected | calls are rejected, and files wait |

use crate::Policy;
use std::time::{Duration, Instant};

const MINUTE: Duration = Duration::from_secs(60);
/// Minimum interval between calls to a throttled ranker or command.
const PAUSE: Duration = Duration::from_millis(100);
/// Maximum log lines per plugin per minute.
const MAX_LINES: u64 = 200;

/// The budget state of a plugin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BudgetState {
    Running,
    Warned,
    Throttled,
    Off,
}

#[derive(Debug)]
pub(crate) struct Budget {
    time: Duration,
    num_failures: u64,
    budget_state: BudgetState,
    minute: Minute,
    last_call: Instant,
}

#[derive(Debug)]
struct Minute {
    began: Instant,
    time: Duration,
    num_calls: u64,
    num_failures: u64,
    num_lines: u64,
}

impl BudgetState {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Warned => "warned",
            Self::Throttled => "throttled",
            Self::Off => "off",
        }
    }
}

impl Minute {
    fn from(began: Instant) -> Self {
        Self { began, time: Duration::ZERO, num_calls: 0, num_failures: 0, num_lines: 0 }
    }
}

impl Budget {
    pub(crate) fn new(policy: &Policy, now: Instant) -> Self {
        let (time, num_failures) =
            (Duration::from_secs(policy.budget_seconds), policy.budget_failures);
        Self {
            time,
            num_failures,
            budget_state: BudgetState::Running,
            minute: Minute::from(now),
            last_call: now,
        }
    }

    pub(crate) fn budget_state(&mut self, now: Instant) -> BudgetState {
        if now >= self.minute.began + MINUTE {
            self.minute = Minute::from(now);
            self.budget_state = match self.budget_state {
                BudgetState::Running | BudgetState::Warned => BudgetState::Running,
                BudgetState::Throttled => BudgetState::Warned,
                BudgetState::Off => BudgetState::Off,
            };
        }
        self.budget_state
    }

    /// Admits a call to a throttled ranker or command if enough time has passed since the last one.
    pub(crate) fn take_turn(&mut self, now: Instant) -> bool {
        let has_paused = now >= self.last_call + PAUSE;
        self.last_call = if has_paused { now } else { self.last_call };
        has_paused
    }

    /// Counts a log line, and returns whether it is within the limit.
    pub(crate) fn take_line(&mut self) -> bool {
        self.minute.num_lines += 1;
        self.minute.num_lines <= MAX_LINES
    }

    /// Charges a call to the budget. Returns the reason if the plugin moves down a state. Failures
    /// only count if most calls fail, because a large import contains many unusual files.
    pub(crate) fn spend(
        &mut self,
        time: Duration,
        has_failed: bool,
        now: Instant,
    ) -> Option<String> {
        let budget_state = self.budget_state(now);
        let minute = &mut self.minute;
        minute.time += time;
        minute.num_calls += 1;
        minute.num_failures += u64::from(has_failed);
        let why = match minute.num_failures {
            _ if budget_state == BudgetState::Off => return None,
            _ if minute.time > self.time => {
                format!("the plugin used more than {:?} of CPU time in one minute", self.time)
            }
            num if num > self.num_failures && num * 2 > minute.num_calls => {
                format!("{} failed in one minute", ax_common::plural(num, "call"))
            }
            _ => return None,
        };
        self.minute = Minute::from(now);
        self.budget_state = match budget_state {
            BudgetState::Running => BudgetState::Warned,
            BudgetState::Warned => BudgetState::Throttled,
            BudgetState::Throttled | BudgetState::Off => BudgetState::Off,
        };
        Some(why)
    }
}

#[cfg(test)]
mod tests {
    use super::{BudgetState::*, *};

    fn budget(now: Instant) -> Budget {
        Budget::new(&Policy { budget_seconds: 2, budget_failures: 3, ..Policy::default() }, now)
    }

    #[test]
    fn it_warns_then_throttles_then_switches_off_for_good() {
        let now = Instant::now();
        for (time, has_failed, num_calls) in
            [(Duration::from_secs(1), false, 3), (Duration::ZERO, true, 4)]
        {
            let mut budget = budget(now);
            for expected in [Warned, Throttled, Off] {
                let steps: Vec<_> =
                    (0..num_calls).map(|_| budget.spend(time, has_failed, now)).collect();
                assert_eq!(steps.iter().position(Option::is_some), Some(num_calls - 1));
                assert_eq!(budget.budget_state(now), expected);
            }
            assert_eq!(budget.budget_state(now + MINUTE * 9), Off);
        }
    }

    #[test]
    fn a_good_minute_takes_it_a_step_back() {
        let (now, much) = (Instant::now(), Duration::from_secs(3));
        let mut budget = budget(now);
        (0..2).for_each(|_| drop(budget.spend(much, false, now)));
        assert!(budget.take_turn(now + PAUSE) && !budget.take_turn(now + PAUSE * 3 / 2));
        let standings = [0, 1, 2].map(|minutes| budget.budget_state(now + MINUTE * minutes));
        assert_eq!(standings, [Throttled, Warned, Running]);
    }

    #[test]
    fn some_failures_among_many_calls_cost_nothing() {
        let now = Instant::now();
        let mut budget = budget(now);
        assert!((0..999).all(|call| budget.spend(Duration::ZERO, call % 3 == 2, now).is_none()));
    }
}
