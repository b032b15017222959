//! Workloads, which define the server, queries and load for a run. They are read from TOML in two
//! stages: `raw` parses the file as written, and `resolve` validates it and fills in defaults.

mod durations;
mod raw;
mod resolve;

#[cfg(test)]
mod tests;

pub use ax_common::parse_duration;
pub use durations::{brief, format_micros};
pub use raw::Setting;
pub use resolve::read;

use serde::{Deserialize, Serialize};
use std::{path::PathBuf, time::Duration};

/// A complete and valid workload.
#[derive(Debug, Clone, PartialEq)]
pub struct Workload {
    /// Display name.
    pub name: String,
    /// The server under test.
    pub target: Target,
    /// The corpus that the server has indexed.
    pub corpus: Corpus,
    /// The query classes. There is at least one.
    pub classes: Vec<Class>,
    /// Concurrency, pacing and duration.
    pub load: Load,
    /// Another tool that searches the same patterns in the same run.
    pub baseline: Option<Baseline>,
    /// Thresholds that the run must meet.
    pub thresholds: Thresholds,
}

/// Thresholds that a run must meet. If none is set, the run only reports measurements.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Thresholds {
    /// Maximum median latency.
    pub p50: Option<Duration>,
    /// Maximum 95th percentile latency.
    pub p95: Option<Duration>,
    /// Maximum 99th percentile latency.
    pub p99: Option<Duration>,
    /// Maximum latency of any query.
    pub max: Option<Duration>,
    /// Maximum fraction of queries that may fail.
    pub errors: Option<f64>,
    /// Maximum fraction of queries that may return partial results.
    pub partial: Option<f64>,
    /// Highest stage rate at which the thresholds are enforced.
    pub up_to_rate: Option<f64>,
}

/// The server under test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// A running server.
    Running {
        /// URL of the server, such as `http://127.0.0.1:7080`.
        url: String,
    },
    /// A server started from this binary with an empty data directory, and stopped after the run.
    Serve,
}

/// The corpus that the server has indexed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Corpus {
    /// Name of the corpus. Runs with different labels are not comparable.
    pub label: String,
    /// Local directory of the corpus. Words are sampled from it, and the baseline searches it.
    pub path: Option<PathBuf>,
    /// Paths or URLs of the repositories to index, if the run starts its own server.
    pub repos: Vec<String>,
}

/// A class of queries.
#[derive(Debug, Clone, PartialEq)]
pub struct Class {
    /// Name shown in tables and plots.
    pub name: String,
    /// Frequency relative to the other classes.
    pub weight: f64,
    /// Source of the patterns.
    pub source: Source,
    /// How a pattern becomes a query.
    pub kind: Kind,
    /// Whether matching is case-sensitive. Applies only to literals and regexes.
    pub case_sensitive: bool,
    /// The kind of results to request.
    pub ask: RequestMode,
    /// Maximum total number of matching lines, or 0 for no limit.
    pub max_lines: u32,
}

/// The source of patterns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// A list in the workload.
    List(Vec<String>),
    /// A file with one pattern per line.
    File(PathBuf),
    /// Words sampled from the corpus by frequency.
    Words {
        /// The number of words.
        num: usize,
    },
}

/// How a pattern becomes a query.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// The pattern is already a query.
    Query,
    /// The pattern is literal text.
    Literal,
    /// The pattern is a regex.
    Regex,
}

/// The kind of results to request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RequestMode {
    /// The top-ranked files, up to this number.
    Page(u32),
    /// Every matching file.
    All,
    /// Exact counts only, without files.
    Count,
    /// Symbol definitions whose names match the pattern, as with `sym:`.
    Symbols,
    /// Definitions of the symbol at a location. The pattern is either `REPO:PATH:LINE:COL` or a
    /// word, in which case the server is searched for a location that uses the word.
    Definitions,
    /// References to the symbol that the pattern names.
    References,
    /// The results page of the web UI.
    Web,
    /// The MCP tool `search_code`, as an agent calls it.
    Mcp,
}

impl RequestMode {
    /// Checks whether the patterns are symbol names or locations rather than queries.
    pub fn is_of_names(self) -> bool {
        matches!(self, Self::Symbols | Self::Definitions | Self::References)
    }
}

/// Load settings: concurrency, pacing and duration.
#[derive(Debug, Clone, PartialEq)]
pub struct Load {
    /// When the next query is sent.
    pub pace: Pace,
    /// Maximum number of concurrent queries.
    pub clients: usize,
    /// Duration of the warm-up before the measurement.
    pub warm_up: Duration,
    /// Duration of the measurement.
    pub duration: Duration,
    /// Stages, if the rate varies. The warm-up runs at the rate of the first stage.
    pub stages: Vec<Stage>,
    /// Timeout for each query.
    pub timeout: Duration,
    /// Whether the server may use its result cache.
    pub cache: bool,
    /// Seed for all random numbers.
    pub seed: u64,
}

/// A phase of an open loop with its own rate.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Stage {
    /// Duration of the stage.
    pub length: Duration,
    /// Queries per second.
    pub rate: f64,
}

/// The pacing mode, which determines when the next query is sent.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Pace {
    /// Closed loop: a client sends its next query once it has a response, so the server sets the
    /// pace.
    Closed,
    /// Open loop: queries are sent on a schedule, regardless of the server's speed.
    Open {
        /// Queries per second.
        rate: f64,
        /// How the queries are spread over time.
        arrivals: Arrivals,
    },
}

/// How queries of an open loop are spread over time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Arrivals {
    /// Evenly spaced arrivals.
    Even,
    /// Random arrivals with exponentially distributed gaps, as from independent users.
    Poisson,
}

/// Another tool that searches the same patterns in the same run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Baseline {
    /// The directory that ripgrep searches.
    pub path: PathBuf,
}

impl Class {
    /// Converts a pattern to the query that is sent.
    pub fn query(&self, pattern: &str) -> String {
        let case = if self.case_sensitive { "yes" } else { "no" };
        match self.kind {
            Kind::Query => pattern.to_owned(),
            Kind::Literal => {
                let escaped = pattern.replace('\\', "\\\\").replace('"', "\\\"");
                format!("content:\"{escaped}\" case:{case}")
            }
            Kind::Regex => format!("content:/{}/ case:{case}", slashes_escaped(pattern)),
        }
    }
}

/// Escapes any unescaped slashes, which would otherwise end the regex.
fn slashes_escaped(pattern: &str) -> String {
    let mut out = String::with_capacity(pattern.len());
    let mut escaped = false;
    for c in pattern.chars() {
        if c == '/' && !escaped {
            out.push('\\');
        }
        escaped = c == '\\' && !escaped;
        out.push(c);
    }
    out
}
