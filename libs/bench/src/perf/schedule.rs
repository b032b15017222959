//! Schedules the queries of an open loop.
//!
//! The schedule does not depend on the server. A query that waits for a free client is timed from
//! its scheduled start, so a server stall affects every query that should have started during it. A
//! closed loop sends fewer queries while the server is slow, which hides the stall (G. Tene calls
//! this coordinated omission).

use crate::perf::workload::{Arrivals, Stage};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::time::Duration;

/// An endless, ascending sequence of start times, relative to the start of the run.
#[derive(Debug, Clone)]
pub struct Schedule {
    rate: f64,
    /// Points at which the rate changes, in ascending order.
    changes: Vec<Change>,
    arrivals: Arrivals,
    rng: ChaCha8Rng,
    asked: u64,
    /// Position in the Poisson schedule, in queries: the sum of the random gaps so far.
    drawn: f64,
}

/// The beginning of a stage.
#[derive(Debug, Clone, Copy)]
struct Change {
    at_seconds: f64,
    /// Number of queries due before this stage.
    before: f64,
    rate: f64,
}

impl Schedule {
    /// Schedules `rate` queries per second. `rate` must be positive.
    pub fn new(rate: f64, arrivals: Arrivals, seed: u64) -> Self {
        let rng = ChaCha8Rng::seed_from_u64(seed ^ 0x5c4e_d01e);
        Self { rate, changes: Vec::new(), arrivals, rng, asked: 0, drawn: 0.0 }
    }

    /// Adds stages. The first stage begins at `start`, and the last one never ends.
    pub fn with_stages(mut self, start: Duration, stages: &[Stage]) -> Self {
        let (mut at_seconds, mut before) = (start.as_secs_f64(), start.as_secs_f64() * self.rate);
        for stage in stages {
            self.changes.push(Change { at_seconds, before, rate: stage.rate });
            at_seconds += stage.length.as_secs_f64();
            before += stage.length.as_secs_f64() * stage.rate;
        }
        self
    }

    /// Returns the next scheduled start time.
    pub fn next_start(&mut self) -> Duration {
        let number = match self.arrivals {
            // Computed from the count, because a sum of millions of gaps would drift.
            Arrivals::Even => self.asked as f64,
            Arrivals::Poisson => self.drawn,
        };
        self.asked += 1;
        let uniform: f64 = self.rng.random();
        self.drawn += -(1.0 - uniform).ln(); // inverse transform sampling; 1 - u is never 0
        Duration::from_secs_f64(self.due_time(number))
    }

    /// Returns the time, in seconds, by which `number` queries have become due.
    fn due_time(&self, number: f64) -> f64 {
        match self.changes.iter().rfind(|change| change.before <= number) {
            Some(change) => change.at_seconds + (number - change.before) / change.rate,
            None => number / self.rate,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn starts(arrivals: Arrivals, num: usize) -> Vec<f64> {
        let mut schedule = Schedule::new(50.0, arrivals, 11);
        (0..num).map(|_| schedule.next_start().as_secs_f64()).collect()
    }

    #[test]
    fn even_starts_are_exact() {
        let starts = starts(Arrivals::Even, 5001);
        assert_eq!(starts[..3], [0.0, 0.02, 0.04]);
        assert_eq!(starts[5000], 100.0, "no drift");
    }

    #[test]
    fn poisson_starts_have_the_rate_and_the_spread() {
        let starts = starts(Arrivals::Poisson, 20_001);
        let gaps: Vec<f64> = starts.windows(2).map(|pair| pair[1] - pair[0]).collect();
        assert!(gaps.iter().all(|gap| *gap >= 0.0));
        let mean = gaps.iter().sum::<f64>() / gaps.len() as f64;
        let variance = gaps.iter().map(|gap| (gap - mean).powi(2)).sum::<f64>() / gaps.len() as f64;
        assert!((mean * 50.0 - 1.0).abs() < 0.03, "{mean}");
        assert!((variance.sqrt() / mean - 1.0).abs() < 0.05, "exponential gaps: deviation is mean");
    }

    #[test]
    fn each_stage_has_its_rate() {
        let stage = |seconds, rate| Stage { length: Duration::from_secs(seconds), rate };
        let stages = [stage(10, 50.0), stage(2, 500.0), stage(10, 50.0)];
        for arrivals in [Arrivals::Even, Arrivals::Poisson] {
            let schedule = Schedule::new(50.0, arrivals, 3);
            let mut schedule = schedule.with_stages(Duration::from_secs(2), &stages);
            let starts: Vec<f64> = (0..3000).map(|_| schedule.next_start().as_secs_f64()).collect();
            for (from, to, expected) in
                [(0.0, 2.0, 100), (2.0, 12.0, 500), (12.0, 14.0, 1000), (14.0, 24.0, 500)]
            {
                let found = starts.iter().filter(|at| (from..to).contains(*at)).count();
                assert!(found.abs_diff(expected) * 5 < expected, "{arrivals:?} {from}: {found}");
            }
            assert!(starts.is_sorted());
        }
    }
}
