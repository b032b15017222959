//! Searches during a drill, and checks each answer.

use crate::client::{
    http::Api,
    json::{number, rows},
};
use ax_invariants::{Coverage, Invariant};
use ax_model::{Generation, Sharding, VersionToken};
use serde_json::Value;
use std::time::Instant;

/// What can be checked without knowing the files.
pub const CHECKED: [Invariant; 3] = [Invariant::I6, Invariant::I7, Invariant::I8];

pub struct Probe<'a> {
    api: &'a Api,
    query: &'a str,
    sharding: Sharding,
    /// Of the last answer. The next one waits for it.
    token: Option<VersionToken>,
}

/// How one search went.
pub struct Sample {
    pub took_ms: u64,
    pub failure: Option<String>,
}

impl<'a> Probe<'a> {
    pub fn new(api: &'a Api, query: &'a str, status: &Value) -> Self {
        let generation = Generation(number(status, "generation") as u32);
        let sharding =
            Sharding { generation, ..Sharding::first(rows(status, "shards").count() as u32) };
        Self { api, query, sharding, token: None }
    }

    pub async fn search(&mut self) -> Sample {
        let began = Instant::now();
        let failure = self.ask().await.err();
        Sample { took_ms: began.elapsed().as_millis() as u64, failure }
    }

    async fn ask(&mut self) -> Result<(), String> {
        let token = self.token.as_ref().map(ToString::to_string).unwrap_or_default();
        let options = [
            ("q", self.query.to_owned()),
            ("limit", "1".to_owned()),
            ("cache", "false".to_owned()),
            ("wait_for", token),
        ];
        let answer = self.api.get("/api/v1/search", &options).await;
        let summary =
            answer.map_err(|error| format!("a search failed: {error}"))?["summary"].take();
        let coverage: Coverage = serde_json::from_value(summary)
            .map_err(|error| format!("an answer cannot be read: {error}"))?;
        if coverage.token().is_some_and(|token| token.generation != self.sharding.generation) {
            return Err("another generation is served now".to_owned());
        }
        coverage
            .check(self.sharding, self.token.as_ref())
            .map_err(|violation| violation.to_string())?;
        self.token = coverage.token();
        match coverage.missing.first() {
            Some(gap) => Err(format!("an answer was partial: shard {}, {}", gap.shard, gap.code)),
            None => Ok(()),
        }
    }
}
