//! Runs searches during a drill and validates each response.

use super::report::Searches;
use ax_api::{endpoints::SEARCH, status::StatusBody};
use ax_client::Client;
use ax_invariants::{Coverage, Invariant};
use ax_model::{Generation, Sharding, VersionToken};
use serde_json::json;
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;

const SEARCH_EVERY: Duration = Duration::from_millis(200);
/// Number of searches that must succeed before the fault is injected.
const SEARCHES_BEFORE: usize = 10;

/// The invariants that can be checked without knowing which files are indexed.
pub const CHECKED: [Invariant; 3] = [Invariant::I6, Invariant::I7, Invariant::I8];

pub struct Probe<'a> {
    api: &'a Client,
    query: &'a str,
    sharding: Sharding,
    /// Version token from the previous response, which the next search waits for.
    token: Option<VersionToken>,
    /// Whether the query has found a file, after which an empty result is wrong.
    has_matched: bool,
}

/// The latency and outcome of one search.
pub struct Sample {
    pub took_ms: u64,
    pub failure: Option<String>,
}

impl<'a> Probe<'a> {
    pub fn new(api: &'a Client, query: &'a str, status: &StatusBody) -> Self {
        let generation = Generation(status.generation);
        let sharding = Sharding { generation, ..Sharding::first(status.shards.len() as u32) };
        Self { api, query, sharding, token: None, has_matched: false }
    }

    /// Runs the searches before the fault, and returns the first failure.
    pub async fn search_before(&mut self) -> Result<Searches, String> {
        let mut searches = Searches::default();
        for _ in 0..SEARCHES_BEFORE {
            let sample = self.search().await;
            searches.add(&sample);
            sample.failure.map_or(Ok(()), Err)?;
        }
        Ok(searches)
    }

    /// Searches until `done`, and reports the first failure. Waits for the last search, so that a
    /// hung search cannot pass the drill.
    pub async fn search_until(
        mut self,
        done: &CancellationToken,
        on_failure: &dyn Fn(&str),
    ) -> Searches {
        let mut searches = Searches::default();
        while !done.is_cancelled() {
            let sample = self.search().await;
            searches.add(&sample);
            if let Some(why) = sample.failure.filter(|_| searches.failed == 1) {
                on_failure(&why);
            }
            tokio::time::sleep(SEARCH_EVERY).await;
        }
        searches
    }

    async fn search(&mut self) -> Sample {
        let began = Instant::now();
        let failure = self.ask().await.err();
        Sample { took_ms: began.elapsed().as_millis() as u64, failure }
    }

    async fn ask(&mut self) -> Result<(), String> {
        let token = self.token.as_ref().map(ToString::to_string).unwrap_or_default();

        let answer = self
            .api
            .call(SEARCH, [])
            .query("q", self.query)
            .query("limit", 1)
            .query("cache", false)
            .query("wait_for", token)
            .send()
            .await;
        let summary = answer.map_err(|error| format!("a search failed: {error}"))?.body.summary;
        let coverage: Coverage = serde_json::from_value(json!(summary))
            .map_err(|error| format!("cannot parse a search response: {error}"))?;
        if coverage.token().is_some_and(|token| token.generation != self.sharding.generation) {
            return Err("the served generation changed during the drill".to_owned());
        }
        coverage
            .check(self.sharding, self.token.as_ref())
            .map_err(|violation| violation.to_string())?;
        self.token = coverage.token();
        match coverage.missing.first() {
            Some(gap) => {
                Err(format!("a search returned partial results: shard {}, {}", gap.shard, gap.code))
            }
            None if summary.num_files > 0 => {
                self.has_matched = true;
                Ok(())
            }
            None if self.has_matched => Err("a search no longer finds any file".to_owned()),
            None => Ok(()),
        }
    }
}
