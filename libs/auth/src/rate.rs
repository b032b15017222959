//! Limits the requests of each person and key to this node, by the generic cell rate algorithm.

use ax_model::{Code, Fault};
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

/// Refusals of one address and action that the audit log takes in a minute.
const REFUSALS: NonZeroU32 = NonZeroU32::new(120).expect("it is not zero");
/// After so many requests, who has sent none lately is forgotten.
const SWEEP_EVERY: u32 = 4096;

pub struct Rates {
    requests: Option<DefaultKeyedRateLimiter<String, StateInformationMiddleware>>,
    refusals: DefaultKeyedRateLimiter<(Option<IpAddr>, String)>,
    count: AtomicU32,
}

impl Rates {
    /// Zero means no limit. A whole minute's requests may come at once.
    pub(super) fn new(per_minute: u32) -> Self {
        let requests = NonZeroU32::new(per_minute)
            .map(|it| RateLimiter::keyed(Quota::per_minute(it)).with_middleware());
        Self {
            requests,
            refusals: RateLimiter::keyed(Quota::per_minute(REFUSALS)),
            count: AtomicU32::new(0),
        }
    }

    /// Counts a request. `headers` gets those of the IETF's draft "RateLimit header fields for HTTP".
    pub fn check(&self, bucket: Option<String>, headers: &mut HeaderMap) -> Result<(), Fault> {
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
            Fault::new(Code::RateLimited, format!("more than {most} requests in a minute")).hint(
                format!("try again in {seconds} s; `access.requests_per_minute` is the limit"),
            )
        })
    }

    /// Whether the audit log takes another refusal of this address and action. Behind a balancer everybody has one
    /// address.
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
