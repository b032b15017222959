//! Queries at a fixed rate, however slow the answers are.

use crate::support::{EVERGREEN, EVERGREEN_FILES};
use anyhow::ensure;
use ax_e2e::Api;
use std::time::Duration;
use tokio::{task::JoinSet, time::Instant};
use tokio_util::sync::CancellationToken;

/// With more requests in flight, the cluster is overloaded and the run stops.
const MAX_IN_FLIGHT: usize = 2000;

/// Sends `rate` queries per second while `work` runs. Every response must be correct and complete.
/// Returns the latencies, measured from each request's scheduled time.
pub async fn during(api: &Api, rate: u32, work: impl Future<Output = ()>) -> Vec<Duration> {
    let stop = CancellationToken::new();
    let asking = tokio::spawn(ask_until(api.clone(), rate, stop.clone()));
    work.await;
    stop.cancel();
    let (answered, failed): (Vec<_>, Vec<_>) =
        asking.await.unwrap().into_iter().partition(Result::is_ok);
    assert!(
        failed.is_empty(),
        "{} failed beside {}, as: {:?}",
        failed.len(),
        answered.len(),
        failed[0]
    );
    answered.into_iter().flatten().collect()
}

/// Summarises the count, median, p99 and maximum.
pub fn summary(mut times: Vec<Duration>) -> String {
    times.sort();
    let [p50, p99, most] =
        [50, 99, 100].map(|percent| times[(times.len() * percent).div_ceil(100) - 1]);
    format!("{} times, p50 {p50:.1?}, p99 {p99:.1?}, at most {most:.1?}", times.len())
}

async fn ask_until(api: Api, rate: u32, stop: CancellationToken) -> Vec<anyhow::Result<Duration>> {
    let mut pace = tokio::time::interval(Duration::from_secs(1) / rate);
    let (mut in_flight, mut done) = (JoinSet::new(), Vec::new());
    while let Some(due) = stop.run_until_cancelled(pace.tick()).await {
        in_flight.spawn(ask(api.clone(), due));
        done.extend(std::iter::from_fn(|| in_flight.try_join_next()).map(Result::unwrap));
        assert!(in_flight.len() < MAX_IN_FLIGHT, "the rate is too high for this machine");
    }
    done.extend(in_flight.join_all().await);
    done
}

async fn ask(api: Api, due: Instant) -> anyhow::Result<Duration> {
    let found = api.count(EVERGREEN).await?;
    ensure!(found == EVERGREEN_FILES, "{found} files");
    Ok(due.elapsed())
}
