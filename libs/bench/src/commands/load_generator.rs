//! Generates load: concurrent clients send the queries of a feed to a server.

use super::{
    progress::Progress,
    query_client::{Query, QueryClient},
};
use crate::perf::{
    Feed,
    collect::{Outcome, Sample},
};
use std::{
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};
use tokio::task::JoinSet;

/// Concurrency and timing settings of a load test.
#[derive(Debug, Clone, Copy)]
pub struct LoadRules {
    /// Maximum number of queries in flight.
    pub clients: usize,
    /// Initial period that is excluded from the measurement.
    pub warm_up: Duration,
    /// Total duration, including the warm-up. If `None`, the test runs until the feed is exhausted.
    pub total: Option<Duration>,
    /// How long after the end a query may still wait for a free client before it counts as failed.
    pub grace: Duration,
}

/// State shared by all clients.
struct Shared {
    feed: Mutex<Feed>,
    queries: Vec<Vec<Query>>,
    client: QueryClient,
    rules: LoadRules,
    began: Instant,
    progress: Progress,
}

/// Runs the load test. Returns the samples taken after the warm-up, and the measured duration.
pub async fn generate_load(
    feed: Feed,
    queries: Vec<Vec<Query>>,
    client: QueryClient,
    rules: LoadRules,
    (began, progress): (Instant, Progress),
) -> (Vec<Sample>, Duration) {
    let shared = Shared { feed: Mutex::new(feed), queries, client, rules, began, progress };
    let shared = Arc::new(shared);
    let mut clients = JoinSet::new();
    for _ in 0..rules.clients {
        clients.spawn(run_client(shared.clone()));
    }
    let samples: Vec<Sample> = clients.join_all().await.into_iter().flatten().collect();
    let measured = rules.total.unwrap_or_else(|| began.elapsed()) - rules.warm_up;
    (samples, measured)
}

async fn run_client(shared: Arc<Shared>) -> Vec<Sample> {
    let LoadRules { warm_up, total, grace, .. } = shared.rules;
    let mut samples = Vec::new();
    loop {
        let due = shared.feed.lock().unwrap_or_else(PoisonError::into_inner).next_due();
        let Some(due) = due else { return samples };
        let now = shared.began.elapsed();
        let at = due.at.unwrap_or(now);
        if total.is_some_and(|total| at >= total) {
            return samples;
        }
        let query = &shared.queries[due.pick.class][due.pick.query];
        let late = total.is_some_and(|total| now > total + grace);
        let mut late_us = None;
        let (outcome, done) = if late {
            // This label is a key of the `errors` map in result files, so it must not change.
            (Outcome::Failed("never asked: all clients were waiting".to_owned()), Instant::now())
        } else {
            tokio::time::sleep_until((shared.began + at).into()).await;
            let is_timed = due.at.is_some() && now < at;
            late_us = is_timed.then(|| micros(shared.began.elapsed().saturating_sub(at)));
            shared.client.ask(query).await
        };
        shared.progress.count(&outcome);
        // Measure from the scheduled start, so that latency includes waiting for a free client.
        let took = done.saturating_duration_since(shared.began + at);
        if at >= warm_up {
            samples.push(Sample {
                class: due.pick.class,
                query: u32::try_from(due.pick.query).unwrap_or(u32::MAX),
                at_us: micros(at - warm_up),
                took_us: micros(took),
                late_us,
                outcome,
            });
        }
    }
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
