//! Builds queries, sends them to a server and parses the responses.

use super::error::PerfError;
use crate::perf::{
    collect::{Outcome, ServerReport},
    replay::Answer,
    workload::{Class, Load, RequestMode},
};
use ax_cli::query_log::Recorded;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::HeaderMap;
use serde::Deserialize;
use std::time::{Duration, Instant};

/// How long to wait for a response after the query's own timeout has expired.
const GRACE: Duration = Duration::from_secs(5);

/// Timeout for queries that were recorded without one.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum timeout that a server accepts.
pub(super) const LONGEST: Duration = Duration::from_secs(300);

/// A query that is ready to send.
#[derive(Debug, Clone)]
pub struct Query {
    /// The query text, for display.
    pub text: String,
    /// The URL path and query string.
    path: String,
}

impl Query {
    /// Builds the query for one of a class's patterns.
    pub fn of_class(class: &Class, pattern: &str, load: &Load) -> Self {
        let text = if class.ask.is_of_names() { pattern.to_owned() } else { class.query(pattern) };
        let mut wanted = match class.ask {
            RequestMode::Page(limit) => format!("&limit={limit}"),
            RequestMode::All => "&all=true".to_owned(),
            RequestMode::Count => "&count=true".to_owned(),
            RequestMode::Symbols => {
                return Self::of_names("symbols", &[("q", pattern)], text, load);
            }
            RequestMode::References => {
                return Self::of_names("references", &[("symbol", pattern)], text, load);
            }
            RequestMode::Definitions => {
                let parts: Vec<&str> = pattern.rsplitn(3, ':').collect();
                let (col, line, file) = match parts.as_slice() {
                    [col, line, file] => (*col, *line, *file),
                    _ => ("", "", pattern), // the server reports the missing parameters
                };
                let (repo, path) = file.split_once(':').unwrap_or((file, ""));
                let place = [("repo", repo), ("path", path), ("line", line), ("col", col)];
                return Self::of_names("definitions", &place, text, load);
            }
        };
        if class.max_lines > 0 {
            wanted.push_str(&format!("&max_lines={}", class.max_lines));
        }
        let path = path(&text, &wanted, load.timeout, load.cache);
        Self { text, path }
    }

    /// Builds a count-only query that bypasses the result cache.
    pub fn count(text: &str, timeout: Duration) -> Self {
        Self { text: text.to_owned(), path: path(text, "&count=true", timeout, false) }
    }

    fn of_names(ask: &str, parameters: &[(&str, &str)], text: String, load: &Load) -> Self {
        let pairs = parameters.iter().map(|(name, value)| {
            format!("{name}={}&", utf8_percent_encode(value, NON_ALPHANUMERIC))
        });
        let (pairs, timeout) = (pairs.collect::<String>(), load.timeout.as_millis().max(1));
        Self { text, path: format!("/api/v1/{ask}?{pairs}timeout={timeout}ms") }
    }

    /// Builds a query from a query log entry.
    pub fn recorded(query: &Recorded, default_timeout: Duration, cache: bool) -> Self {
        let mut wanted = String::new();
        if query.limit > 0 && !query.all {
            wanted.push_str(&format!("&limit={}", query.limit));
        }
        if query.all {
            wanted.push_str("&all=true");
        }
        if query.max_lines > 0 {
            wanted.push_str(&format!("&max_lines={}", query.max_lines));
        }
        if query.count {
            wanted.push_str("&count=true");
        }
        if query.context > 0 {
            wanted.push_str(&format!("&context={}", query.context));
        }
        let timeout = match query.timeout_ms {
            0 => default_timeout,
            ms => Duration::from_millis(ms.into()),
        };
        let path = path(&query.query, &wanted, timeout, cache);
        Self { text: query.query.clone(), path }
    }
}

fn path(text: &str, wanted: &str, timeout: Duration, cache: bool) -> String {
    let q = utf8_percent_encode(text, NON_ALPHANUMERIC);
    let timeout = timeout.as_millis().max(1);
    format!("/api/v1/search?q={q}{wanted}&timeout={timeout}ms&cache={cache}")
}

/// A client that sends queries to one server over persistent connections.
#[derive(Debug, Clone)]
pub struct QueryClient {
    base: String,
    http: reqwest::Client,
}

impl QueryClient {
    /// Creates a client for the server at `base`. `longest` is the maximum query timeout.
    pub fn new(base: &str, longest: Duration) -> Result<Self, PerfError> {
        Self::with_headers(base, longest, HeaderMap::new())
    }

    /// Like `new`, but adds `headers` to every request.
    pub fn with_headers(
        base: &str,
        longest: Duration,
        headers: HeaderMap,
    ) -> Result<Self, PerfError> {
        let http = reqwest::Client::builder()
            .default_headers(ax_client::credentials(base))
            .default_headers(headers)
            .no_proxy()
            .connect_timeout(Duration::from_secs(3))
            .timeout(longest + GRACE)
            .build()
            .map_err(|error| PerfError::Other(error.to_string()))?;
        Ok(Self { base: base.trim_end_matches('/').to_owned(), http })
    }

    /// Returns the status, the body and the time when the last byte arrived. The caller parses the
    /// body, so that parsing does not add to the measured latency.
    async fn body(&self, query: &Query) -> (Result<(u16, Vec<u8>), String>, Instant) {
        let fetched = async {
            let answer = self.http.get(format!("{}{}", self.base, query.path)).send().await?;
            let status = answer.status().as_u16();
            Ok((status, answer.bytes().await?.to_vec()))
        };
        let fetched: Result<_, reqwest::Error> = fetched.await;
        (fetched.map_err(|error| failure_kind(&error).to_owned()), Instant::now())
    }

    /// Sends a query. Returns its outcome and the time when the response was complete.
    pub async fn ask(&self, query: &Query) -> (Outcome, Instant) {
        let (body, done) = self.body(query).await;
        let outcome = match body {
            Err(broken) => Outcome::Failed(broken),
            Ok((200, body)) => match serde_json::from_slice::<Counted>(&body) {
                Ok(answer) => Outcome::Answered(answer.summary.report()),
                Err(_) => Outcome::Failed("unreadable".to_owned()),
            },
            Ok((status, body)) => Outcome::Failed(parse_error_code(status, &body)),
        };
        (outcome, done)
    }

    /// Sends a query and returns the response in a form that can be compared across servers.
    pub async fn answer(&self, query: &Query) -> Result<Answer, String> {
        match self.body(query).await.0? {
            (200, body) => serde_json::from_slice::<Whole>(&body)
                .map(Whole::answer)
                .map_err(|error| format!("invalid response: {error}")),
            (status, body) => {
                Ok(Answer { code: parse_error_code(status, &body), ..Answer::default() })
            }
        }
    }

    /// Fetches `path` as text. Returns `None` if the request fails.
    pub async fn page(&self, path: &str) -> Option<String> {
        let answer = self.http.get(format!("{}{path}", self.base)).send().await.ok()?;
        answer.error_for_status().ok()?.text().await.ok()
    }
}

/// Classifies a transport error. The labels are keys of the `errors` map in result files, so they
/// must not change.
fn failure_kind(error: &reqwest::Error) -> &'static str {
    if error.is_timeout() {
        "no answer in time"
    } else if error.is_connect() {
        "no connection"
    } else {
        "connection broke"
    }
}

fn parse_error_code(status: u16, body: &[u8]) -> String {
    #[derive(Deserialize)]
    struct Fault {
        code: String,
    }
    let fault = serde_json::from_slice::<Fault>(body);
    fault.map_or_else(|_| format!("HTTP {status}"), |fault| fault.code)
}

/// A response of which only the summary is deserialised.
#[derive(Deserialize)]
struct Counted {
    summary: Summary,
}

#[derive(Deserialize)]
struct Whole {
    files: Vec<File>,
    summary: Summary,
}

#[derive(Deserialize)]
struct File {
    repo: String,
    path: String,
    num_matched_lines: u64,
}

/// The summary of a search or navigation response. Navigation responses have no counts.
#[derive(Deserialize)]
struct Summary {
    #[serde(default)]
    num_files: u64,
    #[serde(default)]
    num_lines: u64,
    more: bool,
    partial: bool,
    elapsed_us: u64,
    request_id: String,
    #[serde(default)]
    num_candidates: u64,
    #[serde(default)]
    num_bytes_verified: u64,
    shards: Vec<Shard>,
}

#[derive(Deserialize)]
struct Shard {
    shard: u32,
    manifest_version: u64,
}

impl Summary {
    fn report(self) -> ServerReport {
        ServerReport {
            server_us: self.elapsed_us,
            files: self.num_files,
            lines: self.num_lines,
            candidates: self.num_candidates,
            bytes_verified: self.num_bytes_verified,
            partial: self.partial,
            request_id: self.request_id,
        }
    }
}

impl Whole {
    fn answer(self) -> Answer {
        let name = |file: File| (format!("{}:{}", file.repo, file.path), file.num_matched_lines);
        let version = |shard: &Shard| format!("{}@{}", shard.shard, shard.manifest_version);
        let summary = &self.summary;
        Answer {
            code: String::new(),
            num_files: summary.num_files,
            num_lines: summary.num_lines,
            more: summary.more,
            partial: summary.partial,
            versions: summary.shards.iter().map(version).collect::<Vec<_>>().join(" "),
            files: self.files.into_iter().map(name).collect(),
        }
    }
}
