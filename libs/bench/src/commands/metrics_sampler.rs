//! Tracks the server's CPU time, memory and disk reads during a run, using its metrics endpoint.

use super::query_client::QueryClient;
use crate::perf::{Cost, CostPoint, prometheus};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};
use tokio::{
    sync::oneshot,
    task::JoinHandle,
    time::{MissedTickBehavior, interval_at},
};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// A background task that scrapes a server's metrics once a second until `finish` is called.
pub struct MetricsSampler {
    end: oneshot::Sender<()>,
    task: JoinHandle<Samples>,
}

impl MetricsSampler {
    /// Spawns the task, which takes its first sample at `from`.
    pub fn start(client: QueryClient, from: Instant) -> Self {
        let (end, mut ended) = oneshot::channel();
        let task = tokio::spawn(async move {
            let mut pace = interval_at(from.into(), SAMPLE_INTERVAL);
            pace.set_missed_tick_behavior(MissedTickBehavior::Skip);
            let mut samples = Samples::default();
            loop {
                let last = tokio::select! {
                    _ = pace.tick() => false,
                    _ = &mut ended => true,
                };
                let at = from.elapsed().as_secs_f64();
                if let Some(page) = client.page("/metrics").await {
                    samples.add(&page, at);
                }
                if last {
                    return samples;
                }
            }
        });
        Self { end, task }
    }

    /// Takes a final sample and returns the resource usage. Returns `None` if the server lacks
    /// these metrics, or if more than one process responded.
    pub async fn finish(self) -> Option<Cost> {
        let _ = self.end.send(()); // fails only if the task panicked, which the next line handles
        self.task.await.ok()?.cost()
    }
}

#[derive(Default)]
struct Samples {
    points: Vec<CostPoint>,
    /// Start times of the processes that responded. There may be several behind a load balancer.
    processes: BTreeSet<String>,
}

impl Samples {
    fn add(&mut self, page: &str, at: f64) {
        let began = page.lines().find_map(|line| line.strip_prefix("process_start_time_seconds "));
        self.processes.extend(began.map(str::to_owned));
        self.points.extend(prometheus::cost(page, at));
    }

    fn cost(self) -> Option<Cost> {
        let samples = (self.processes.len() <= 1).then_some(self.points)?;
        let (first, last) = (samples.first().copied()?, samples.last().copied()?);
        let most = |of: fn(&CostPoint) -> u64| samples.iter().map(of).max().unwrap_or(0);
        Some(Cost {
            cpu_seconds: last.cpu_seconds - first.cpu_seconds,
            peak_resident_bytes: most(|sample| sample.resident_bytes),
            peak_anonymous_bytes: most(|sample| sample.anonymous_bytes),
            read_bytes: last.read_bytes.saturating_sub(first.read_bytes),
            looks: samples,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Subtracting one process's CPU time from another's could give a negative cost.
    #[test]
    fn samples_from_several_processes_report_no_cost() {
        for (second, expected) in [(100, Some(2.0)), (200, None)] {
            let mut samples = Samples::default();
            for (began, cpu) in [(100, 1), (second, 3)] {
                let page = format!(
                    "process_start_time_seconds {began}\nprocess_cpu_seconds_total {cpu}\n\
                     process_resident_memory_bytes 1\nprocess_anonymous_memory_bytes 1\n"
                );
                samples.add(&page, 0.0);
            }
            assert_eq!(samples.cost().map(|cost| cost.cpu_seconds), expected);
        }
    }
}
