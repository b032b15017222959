//! Per-node rate limits for each user and key, using the generic cell rate algorithm (GCRA).

use ax_model::{Code, CodedError};
use governor::{
    DefaultKeyedRateLimiter, Quota, RateLimiter, clock::Clock as _,
    middleware::StateInformationMiddleware,
};
use http::{HeaderMap, HeaderName, HeaderValue, header};
use std::{
    net::IpAddr,
    num::NonZeroU32,
    sync::atomic::{AtomicU32, Ordering},
};

/// Maximum number of denied requests to audit per minute, for each address and action.
const REFUSALS: NonZeroU32 = NonZeroU32::new(120).expect("120 is not zero");
/// Number of requests between sweeps that remove the state of idle callers.
const SWEEP_EVERY: u32 = 4096;

/// Rate limiters for requests, and for the audit entries of denied requests.
pub struct Rates {
    requests: Option<DefaultKeyedRateLimiter<String, StateInformationMiddleware>>,
    refusals: DefaultKeyedRateLimiter<(Option<IpAddr>, String)>,
    count: AtomicU32,
}

impl Rates {
    /// Creates the limiters. Zero disables the request limit. A full minute's quota may be used in
    /// a single burst.
    pub(super) fn new(per_minute: u32) -> Self {
        let requests = NonZeroU32::new(per_minute)
            .map(|it| RateLimiter::keyed(Quota::per_minute(it)).with_middleware());
        Self {
            requests,
            refusals: RateLimiter::keyed(Quota::per_minute(REFUSALS)),
            count: AtomicU32::new(0),
        }
    }

    /// Counts a request against `bucket`, and fails if the limit is exceeded. Adds the headers from
    /// the IETF draft "RateLimit header fields for HTTP" to `headers`.
    pub fn check(&self, bucket: Option<String>, headers: &mut HeaderMap) -> Result<(), CodedError> {
        let Some((limiter, bucket)) = self.requests.as_ref().zip(bucket) else { return Ok(()) };
        self.sweep();
        let checked = limiter.check_key(&bucket);
        let (quota, left, time) = match &checked {
            Ok(state) => {
                let (quota, left) = (state.quota(), state.remaining_burst_capacity());
                (
                    quota,
                    left,
                    quota.replenish_interval() * quota.burst_size().get().saturating_sub(left),
                )
            }
            Err(refused) => (refused.quota(), 0, refused.wait_time_from(limiter.clock().now())),
        };
        let (most, seconds) = (quota.burst_size(), time.as_secs() + 1);
        for (name, value) in [
            ("ratelimit-policy", format!("q={most};w=60")),
            ("ratelimit", format!("r={left};t={seconds}")),
        ] {
            headers.extend(
                HeaderValue::try_from(format!("\"default\";{value}"))
                    .map(|it| (HeaderName::from_static(name), it)),
            );
        }
        checked.map(drop).map_err(|_| {
            headers.insert(header::RETRY_AFTER, seconds.into());
            let requests = ax_common::plural(most, "request");
            CodedError::new(
                Code::RateLimited,
                format!("the rate limit of {requests} per minute was exceeded"),
            )
            .hint(format!("try again in {seconds} s, or raise `access.requests_per_minute`"))
        })
    }

    /// Checks whether another denied request may be audited for this address and action. The action
    /// is part of the key because all clients behind a load balancer share one address.
    pub fn may_log_refusal(&self, address: Option<IpAddr>, action: &str) -> bool {
        self.sweep();
        self.refusals.check_key(&(address, action.to_owned())).is_ok()
    }

    fn sweep(&self) {
        if self.count.fetch_add(1, Ordering::Relaxed).is_multiple_of(SWEEP_EVERY) {
            self.requests.iter().for_each(RateLimiter::retain_recent);
            self.refusals.retain_recent();
        }
    }
}
