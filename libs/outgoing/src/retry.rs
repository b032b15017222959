//! Repeats requests that a server rejects because of its load.

use reqwest::{
    RequestBuilder, Response,
    header::{HeaderMap, RETRY_AFTER},
};
use std::time::{Duration, SystemTime};

/// The limit on `Retry-After`, so that one wrong value cannot stop requests for days.
const MAX_PAUSE_SECONDS: u64 = 2 * 3600;

/// The conditions for repeating a request. Connection errors are not retried, because the request
/// may have had an effect.
#[derive(Debug, Clone, Copy)]
pub struct Retry {
    /// The maximum number of retries.
    pub times: u32,
    /// The statuses to retry.
    pub statuses: &'static [u16],
    /// The delay if a response has no `Retry-After`. With `None`, such a response is final.
    pub default_wait: Option<Duration>,
    /// A response that requires a longer delay is final.
    pub max_wait: Duration,
}

impl Retry {
    /// Waits out short rate limits. This suits a request for which a user is waiting.
    pub const RATE_LIMITS: Self =
        Self { times: 3, statuses: &[429], default_wait: None, max_wait: Duration::from_secs(2) };

    /// Sends a request and returns the last response, whatever its status.
    pub async fn send(self, request: RequestBuilder) -> reqwest::Result<Response> {
        for _ in 0..self.times {
            let Some(copy) = request.try_clone() else { break };
            let response = copy.send().await?;
            let is_retryable = self.statuses.contains(&response.status().as_u16());
            match retry_after(response.headers()).or(self.default_wait) {
                Some(wait) if is_retryable && wait <= self.max_wait => {
                    tokio::time::sleep(wait).await
                }
                _ => return Ok(response),
            }
        }
        request.send().await
    }
}

/// Returns the delay in the `Retry-After` header.
pub fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    parse_retry_after(headers.get(RETRY_AFTER)?.to_str().ok()?)
}

/// Converts a `Retry-After` value, in seconds or as a date, to a delay of at most two hours.
pub fn parse_retry_after(value: &str) -> Option<Duration> {
    let until =
        |at: SystemTime| at.duration_since(SystemTime::now()).unwrap_or_default().as_secs() + 1;
    let seconds =
        value.parse().ok().or_else(|| httpdate::parse_http_date(value).ok().map(until))?;
    Some(Duration::from_secs(seconds.min(MAX_PAUSE_SECONDS)))
}
