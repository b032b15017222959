//! Counts the API requests to a code host, and records when the host has asked for a pause.

use ax_model::now_ms;
use reqwest::Url;
use std::{
    sync::atomic::{AtomicI64, AtomicU32, Ordering},
    time::Duration,
};

/// The request count and the pause of one host. Its API clients and git fetches share one meter.
#[derive(Debug, Default)]
pub struct Meter {
    num_requests: AtomicU32,
    paused_until_ms: AtomicI64,
}

impl Meter {
    /// Returns the number of API requests since the last call.
    pub fn take_requests(&self) -> u32 {
        self.num_requests.swap(0, Ordering::Relaxed)
    }

    /// Pauses all requests for `wait`. A longer pause takes precedence.
    pub fn pause_for(&self, wait: Duration) {
        self.pause_until(now_ms() + wait.as_millis() as i64);
    }

    /// Pauses all requests until a time in milliseconds since 1970. A longer pause takes
    /// precedence.
    pub fn pause_until(&self, at_ms: i64) {
        self.paused_until_ms.fetch_max(at_ms, Ordering::Relaxed);
    }

    /// Ends the pause early.
    pub fn resume(&self) {
        self.paused_until_ms.store(0, Ordering::Relaxed);
    }

    /// Returns the end of the latest pause in milliseconds since 1970, or zero if there is none.
    pub fn paused_until_ms(&self) -> i64 {
        self.paused_until_ms.load(Ordering::Relaxed)
    }

    /// Returns the rest of the pause, or `None` if requests are allowed.
    pub fn remaining_pause(&self) -> Option<Duration> {
        let left_ms = self.paused_until_ms() - now_ms();
        (left_ms > 0).then(|| Duration::from_millis(left_ms.cast_unsigned()))
    }

    pub(crate) fn count_request(&self) {
        self.num_requests.fetch_add(1, Ordering::Relaxed);
    }
}

/// Returns the host and any non-default port of an HTTP or HTTPS URL, which identify its meter.
pub fn metered_host(url: &str) -> Option<String> {
    let url = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
    let host = url.host_str()?;
    Some(url.port().map_or_else(|| host.to_owned(), |port| format!("{host}:{port}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_of_one_server_share_a_meter() {
        for (url, expected) in [
            ("https://git.example", Some("git.example")),
            ("https://ann:secret@GIT.example:443/acme/api.git", Some("git.example")),
            ("http://git.example:3000/acme/api", Some("git.example:3000")),
            ("ssh://git@git.example/acme/api", None),
            ("/srv/git/api", None),
        ] {
            assert_eq!(metered_host(url).as_deref(), expected, "{url}");
        }
    }
}
