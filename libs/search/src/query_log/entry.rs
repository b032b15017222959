//! One line of the query log.

use ax_model::unix_ms;
use ax_proto::search::{SearchOptions, Summary};
use serde::{Deserialize, Serialize};
use std::time::{Duration, SystemTime};

/// A query and its outcome, in the format that `ax perf replay` reads. Newer releases may add
/// fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LoggedQuery {
    /// Arrival time of the query, in Unix milliseconds.
    pub at_ms: u64,
    /// Query text.
    pub query: String,
    /// Maximum number of files requested.
    pub limit: u32,
    /// Whether all matching files were requested.
    pub all: bool,
    /// Maximum number of matched lines requested. 0 means unlimited.
    pub max_lines: u32,
    /// Whether only counts were requested.
    pub count: bool,
    /// Number of context lines requested.
    pub context: u32,
    /// Timeout, in milliseconds.
    pub timeout_ms: u32,
    /// Whether cached results were allowed.
    pub cache: bool,
    /// Time spent at the root, in microseconds.
    pub took_us: u64,
    /// Number of matching files. May be a lower bound.
    pub files: u64,
    /// Number of matching lines. May be a lower bound.
    pub lines: u64,
    /// Whether the response was partial.
    pub partial: bool,
    /// Stable error code. Empty if the query succeeded.
    pub code: String,
    /// Correlation id.
    pub request_id: String,
}

impl LoggedQuery {
    /// Creates an entry for a query that arrived `took` ago.
    pub fn asked(query: &str, options: &SearchOptions, took: Duration) -> Self {
        let came = SystemTime::now().checked_sub(took).unwrap_or(SystemTime::UNIX_EPOCH);
        Self {
            at_ms: u64::try_from(unix_ms(came)).unwrap_or_default(),
            query: query.to_owned(),
            limit: options.limit,
            all: options.all,
            max_lines: options.max_lines,
            count: options.count_only,
            context: options.context_lines,
            timeout_ms: options.timeout_ms,
            cache: !options.no_cache,
            took_us: u64::try_from(took.as_micros()).unwrap_or(u64::MAX),
            ..Self::default()
        }
    }

    /// Fills in the outcome from the response summary.
    pub fn answered(mut self, summary: &Summary) -> Self {
        (self.files, self.lines) = (summary.num_files, summary.num_lines);
        self.partial = summary.partial;
        self
    }
}
