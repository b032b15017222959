//! Runs searches during a drill and validates each response.

use ax_api::{endpoints::SEARCH, status::StatusBody};
use ax_client::Client;
use ax_invariants::{Coverage, Invariant};
use ax_model::{Generation, Sharding, VersionToken};
use serde_json::json;
use std::time::Instant;

/// The invariants that can be checked without knowing which files are indexed.
pub const CHECKED: [Invariant; 3] = [Invariant::I6, Invariant::I7, Invariant::I8];

pub struct Probe<'a> {
    api: &'a Client,
    query: &'a str,
    sharding: Sharding,
    /// Version token from the previous response, which the next search waits for.
    token: Option<VersionToken>,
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
        Self { api, query, sharding, token: None }
    }

    pub async fn search(&mut self) -> Sample {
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
            None => Ok(()),
        }
    }
}
