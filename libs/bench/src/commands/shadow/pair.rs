//! Sends the same query to two servers.

use crate::{
    commands::{
        error::PerfError,
        query_client::{LONGEST, Query, QueryClient},
    },
    perf::replay::{Answer, difference},
};
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use std::time::Duration;

/// The ID sent with every shadow request, to distinguish it from real traffic in a query log.
pub(super) const REQUEST_ID: &str = "ax-shadow";
/// Delays between retries. A push reaches two nodes within a second of each other.
const PAUSES_MS: [u64; 3] = [50, 250, 1000];

/// Clients for the current server and the candidate.
pub(super) struct Pair([QueryClient; 2]);

impl Pair {
    pub fn new(first: &str, second: &str) -> Result<Self, PerfError> {
        let id = (HeaderName::from_static("x-request-id"), HeaderValue::from_static(REQUEST_ID));
        let client =
            |base| QueryClient::with_headers(base, LONGEST, HeaderMap::from_iter([id.clone()]));
        Ok(Self([client(first)?, client(second)?]))
    }

    /// Queries both servers, and retries while a recent push could explain a difference. Errors are
    /// never retried, because users would have seen them.
    pub async fn ask(
        &self,
        query: Query,
        in_one_cluster: bool,
    ) -> (Query, Result<[Answer; 2], String>) {
        let mut answers = self.ask_once(&query).await;
        for pause in PAUSES_MS {
            if !in_one_cluster || !answers.as_ref().is_ok_and(may_differ_by_a_push) {
                break;
            }
            tokio::time::sleep(Duration::from_millis(pause)).await;
            answers = self.ask_once(&query).await;
        }
        (query, answers)
    }

    async fn ask_once(&self, query: &Query) -> Result<[Answer; 2], String> {
        let (a, b) = tokio::join!(self.0[0].answer(query), self.0[1].answer(query));
        Ok([a?, b?])
    }
}

fn may_differ_by_a_push([a, b]: &[Answer; 2]) -> bool {
    (&a.code, a.partial) == (&b.code, b.partial)
        && a.versions != b.versions
        && difference(a, b).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retries_only_when_results_and_versions_both_differ() {
        let again = |other| may_differ_by_a_push(&[Answer::default(), other]);
        let later = || Answer { versions: "0@2".into(), ..Answer::default() };
        assert!(again(Answer { num_files: 1, ..later() }));
        assert!(!again(later()));
        assert!(!again(Answer { num_files: 1, ..Answer::default() }));
        assert!(!again(Answer { partial: true, ..later() }));
        assert!(!again(Answer { code: "AX-S004".into(), ..later() }));
    }
}
