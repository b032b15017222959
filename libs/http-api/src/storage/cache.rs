//! Runs an expensive measurement in the background, one at a time, and caches its result.

use ax_model::CodedError;
use ax_telemetry::Panicked;
use std::time::Duration;
use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

/// A successful result is cached for at least this many times as long as it took to measure, so
/// that a client that polls keeps the node measuring for only about a tenth of the time.
const CACHE_FACTOR: u32 = 10;

/// The latest result of a measurement that is repeated on demand.
pub(super) struct MeasurementCache<T> {
    state: watch::Sender<State<T>>,
    min_lifetime: Duration,
    max_wait: Duration,
}

/// A finished measurement.
#[derive(Clone)]
pub(super) struct Measured<T> {
    /// The start time, in Unix milliseconds.
    pub(super) at_ms: i64,
    /// The value, or the code and message of the error.
    pub(super) result: Result<T, String>,
    expires_at: Instant,
}

struct State<T> {
    latest: Option<Measured<T>>,
    running_since: Option<Instant>,
}

impl<T: Clone + Send + Sync + 'static> MeasurementCache<T> {
    pub(super) fn new(min_lifetime: Duration, max_wait: Duration) -> Self {
        let (state, _) = watch::channel(State { latest: None, running_since: None });
        Self { state, min_lifetime, max_wait }
    }

    /// Returns the latest result, or `None` if the first measurement is still running. Spawns
    /// `measure` if the result has expired and no measurement is running, and drops it otherwise.
    pub(super) async fn get(
        &self,
        measure: impl Future<Output = Result<T, CodedError>> + Send + 'static,
    ) -> Option<Measured<T>> {
        if self.state.send_if_modified(State::start_if_due) {
            tokio::spawn(run(measure, self.state.clone(), self.min_lifetime));
        }
        let mut changes = self.state.subscribe();
        let running_since = changes.borrow().running_since;
        if let Some(started) = running_since {
            // The deadline is relative to the start of the measurement, so that a slow measurement
            // does not delay every request.
            let finished = changes.wait_for(|state| state.running_since.is_none());
            let _ = timeout_at(started + self.max_wait, finished).await;
        }
        self.state.borrow().latest.clone()
    }
}

impl<T> State<T> {
    fn start_if_due(&mut self) -> bool {
        let now = Instant::now();
        let is_expired = self.latest.as_ref().is_none_or(|latest| latest.expires_at <= now);
        let is_due = is_expired && self.running_since.is_none();
        if is_due {
            self.running_since = Some(now);
        }
        is_due
    }
}

async fn run<T: Send + Sync + 'static>(
    measure: impl Future<Output = Result<T, CodedError>> + Send + 'static,
    state: watch::Sender<State<T>>,
    min_lifetime: Duration,
) {
    let (started, at_ms) = (Instant::now(), ax_model::now_ms());
    // In a task of its own, a panic cannot leave the measurement marked as running forever.
    let joined = tokio::spawn(measure).await;
    let result = joined.unwrap_or_else(|error| Err(CodedError::from(Panicked::from(error))));
    let expires_at = Instant::now() + lifetime(min_lifetime, started.elapsed(), result.is_ok());
    let result = result.map_err(|fault| fault.to_string());
    let latest = Some(Measured { at_ms, result, expires_at });
    state.send_replace(State { latest, running_since: None });
}

/// Returns how long to cache a result. A slow failure is usually a timeout, and must not be reported
/// long after the store has recovered.
fn lifetime(min_lifetime: Duration, took: Duration, is_success: bool) -> Duration {
    if is_success { min_lifetime.max(took * CACHE_FACTOR) } else { min_lifetime }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::{pending, ready};
    use tokio::sync::oneshot;

    const HOUR: Duration = Duration::from_secs(3600);

    fn value(measured: Option<Measured<u32>>) -> Option<u32> {
        measured.map(|measured| measured.result.unwrap())
    }

    fn expire(cache: &MeasurementCache<u32>) {
        cache.state.send_modify(|state| state.latest.as_mut().unwrap().expires_at = Instant::now());
    }

    #[tokio::test]
    async fn result_is_reused_until_it_expires() {
        let cache = MeasurementCache::<u32>::new(HOUR, HOUR);
        assert_eq!(value(cache.get(ready(Ok(1))).await), Some(1));
        assert_eq!(value(cache.get(ready(Ok(2))).await), Some(1));
        expire(&cache);
        assert_eq!(value(cache.get(ready(Ok(3))).await), Some(3));
    }

    #[tokio::test]
    async fn slow_measurement_outlives_its_request_and_is_not_repeated() {
        let mut cache = MeasurementCache::<u32>::new(HOUR, Duration::ZERO);
        let (finish, finished) = oneshot::channel::<u32>();
        assert_eq!(value(cache.get(async move { Ok(finished.await.unwrap()) }).await), None);
        assert_eq!(value(cache.get(ready(Ok(2))).await), None);
        finish.send(1).unwrap();
        cache.max_wait = HOUR;
        assert_eq!(value(cache.get(ready(Ok(3))).await), Some(1));
    }

    #[tokio::test]
    async fn previous_result_is_returned_during_a_slow_measurement() {
        let mut cache = MeasurementCache::<u32>::new(HOUR, HOUR);
        cache.get(ready(Ok(1))).await;
        expire(&cache);
        cache.max_wait = Duration::ZERO;
        assert_eq!(value(cache.get(pending()).await), Some(1));
    }

    #[tokio::test]
    async fn panic_is_reported_and_does_not_block_the_next_measurement() {
        async fn broken() -> Result<u32, CodedError> {
            panic!("a bug in the measurement")
        }
        let cache = MeasurementCache::<u32>::new(Duration::ZERO, HOUR);
        assert!(cache.get(broken()).await.unwrap().result.is_err());
        assert_eq!(value(cache.get(ready(Ok(1))).await), Some(1));
    }

    #[test]
    fn only_a_slow_success_is_cached_for_longer() {
        let seconds = Duration::from_secs;
        assert_eq!(lifetime(seconds(30), seconds(1), true), seconds(30));
        assert_eq!(lifetime(seconds(30), seconds(60), true), seconds(600));
        assert_eq!(lifetime(seconds(30), seconds(60), false), seconds(30));
    }
}
