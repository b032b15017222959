//! Builds queries, sends them to a server and parses the responses.

use super::error::PerfError;
use crate::perf::{
    collect::{Outcome, ServerReport},
    replay::Answer,
    workload::{Class, Load, RequestMode},
};
use ax_api::{
    endpoints::SEARCH,
    error::FaultBody,
    search::{AnswerBody, FileBody, ShardBody, SummaryBody},
};
use ax_cli::{
    drill::{page_content, tool_content},
    query_log::Recorded,
};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::{ACCEPT, HeaderMap};
use serde::Deserialize;
use serde_json::json;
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
    route: Route,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Route {
    Api,
    Web,
    Mcp,
}

impl Query {
    /// Builds the query for one of a class's patterns.
    pub fn for_class(class: &Class, pattern: &str, load: &Load) -> Self {
        let text = if class.ask.is_of_names() { pattern.to_owned() } else { class.query(pattern) };
        let mut wanted = match class.ask {
            RequestMode::Page(limit) => format!("&limit={limit}"),
            RequestMode::All => "&all=true".to_owned(),
            RequestMode::Count => "&count=true".to_owned(),
            RequestMode::Web => {
                let path = path(&text, "", load.timeout, load.cache).replacen(SEARCH.path, "/", 1);
                return Self { text, path, route: Route::Web };
            }
            RequestMode::Mcp => return Self { text, path: "/mcp".to_owned(), route: Route::Mcp },
            RequestMode::Symbols => {
                return Self::navigation("symbols", &[("q", pattern)], text, load);
            }
            RequestMode::References => {
                return Self::navigation("references", &[("symbol", pattern)], text, load);
            }
            RequestMode::Definitions => {
                let parts: Vec<&str> = pattern.rsplitn(3, ':').collect();
                let (col, line, file) = match parts.as_slice() {
                    [col, line, file] => (*col, *line, *file),
                    _ => ("", "", pattern), // the server reports the missing parameters
                };
                let (repo, path) = file.split_once(':').unwrap_or((file, ""));
                let place = [("repo", repo), ("path", path), ("line", line), ("col", col)];
                return Self::navigation("definitions", &place, text, load);
            }
        };
        if class.max_lines > 0 {
            wanted.push_str(&format!("&max_lines={}", class.max_lines));
        }
        let path = path(&text, &wanted, load.timeout, load.cache);
        Self { text, path, route: Route::Api }
    }

    /// Builds a count-only query that bypasses the result cache.
    pub fn count(text: &str, timeout: Duration) -> Self {
        Self {
            text: text.to_owned(),
            path: path(text, "&count=true", timeout, false),
            route: Route::Api,
        }
    }

    fn navigation(ask: &str, parameters: &[(&str, &str)], text: String, load: &Load) -> Self {
        let pairs = parameters.iter().map(|(name, value)| {
            format!("{name}={}&", utf8_percent_encode(value, NON_ALPHANUMERIC))
        });
        let (pairs, timeout) = (pairs.collect::<String>(), load.timeout.as_millis().max(1));
        Self { text, path: format!("/api/v1/{ask}?{pairs}timeout={timeout}ms"), route: Route::Api }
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
        Self { text: query.query.clone(), path, route: Route::Api }
    }
}

fn path(text: &str, wanted: &str, timeout: Duration, cache: bool) -> String {
    let q = utf8_percent_encode(text, NON_ALPHANUMERIC);
    let timeout = timeout.as_millis().max(1);
    format!("{}?q={q}{wanted}&timeout={timeout}ms&cache={cache}", SEARCH.path)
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
        let http = ax_outgoing::client(|builder| {
            builder
                .redirect(Default::default())
                .default_headers(ax_client::credentials(base))
                .default_headers(headers.clone())
                .no_proxy()
                .connect_timeout(Duration::from_secs(3))
                .timeout(longest + GRACE)
        })
        .map_err(|error| PerfError::Other(error.to_string()))?;
        Ok(Self { base: base.trim_end_matches('/').to_owned(), http })
    }

    /// Returns the status, the body and the time when the last byte arrived. The caller parses the
    /// body, so that parsing does not add to the measured latency.
    async fn body(&self, query: &Query) -> (Result<(u16, Vec<u8>), String>, Instant) {
        let fetched = async {
            let url = format!("{}{}", self.base, query.path);
            let request = match query.route {
                Route::Api | Route::Web => self.http.get(url),
                Route::Mcp => {
                    let arguments = json!({"query": query.text, "mode": "query", "branch": "HEAD"});
                    let params = json!({"name": "search_code", "arguments": arguments});
                    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
                    self.http
                        .post(url)
                        .header(ACCEPT, "application/json, text/event-stream")
                        .json(&call)
                }
            };
            let answer = request.send().await?;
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
            Ok((200, body)) if query.route != Route::Api => text_outcome(query.route, &body),
            Ok((200, body)) => match serde_json::from_slice::<SummaryOnly>(&body) {
                Ok(answer) => Outcome::Answered(server_report(answer.summary)),
                Err(_) => Outcome::Failed("unreadable".to_owned()),
            },
            Ok((status, body)) => Outcome::Failed(parse_error_code(status, &body)),
        };
        (outcome, done)
    }

    /// Sends a query and returns the response in a form that can be compared across servers.
    pub async fn answer(&self, query: &Query) -> Result<Answer, String> {
        match self.body(query).await.0? {
            (200, body) => serde_json::from_slice::<AnswerBody>(&body)
                .map(comparable)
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

/// Judges a page or a tool's result as a drill does. Neither has the counters of the API.
fn text_outcome(route: Route, body: &[u8]) -> Outcome {
    let content = match route {
        Route::Mcp => tool_content(&serde_json::from_slice(body).unwrap_or_default()),
        _ => page_content(String::from_utf8_lossy(body).into_owned()),
    };
    match content {
        Ok(_) => Outcome::Answered(ServerReport::default()),
        Err(_) => Outcome::Failed("incomplete or failed".to_owned()),
    }
}

fn parse_error_code(status: u16, body: &[u8]) -> String {
    let code = serde_json::from_slice::<FaultBody>(body).map(|error| error.code).ok();
    code.filter(|code| !code.is_empty()).unwrap_or_else(|| format!("HTTP {status}"))
}

/// A search or navigation response of which only the summary is deserialised. A navigation summary
/// has a subset of the fields, so its counts are zero.
#[derive(Deserialize)]
struct SummaryOnly {
    summary: SummaryBody,
}

fn server_report(summary: SummaryBody) -> ServerReport {
    ServerReport {
        server_us: summary.elapsed_us,
        files: summary.num_files,
        lines: summary.num_lines,
        candidates: summary.num_candidates,
        bytes_verified: summary.num_bytes_verified,
        partial: summary.partial,
        request_id: summary.request_id,
    }
}

fn comparable(AnswerBody { files, summary }: AnswerBody) -> Answer {
    let name = |file: FileBody| (format!("{}:{}", file.repo, file.path), file.num_matched_lines);
    let version = |shard: &ShardBody| format!("{}@{}", shard.shard, shard.manifest_version);
    Answer {
        code: String::new(),
        num_files: summary.num_files,
        num_lines: summary.num_lines,
        more: summary.more,
        partial: summary.partial,
        versions: summary.shards.iter().map(version).collect::<Vec<_>>().join(" "),
        files: files.into_iter().map(name).collect(),
    }
}
