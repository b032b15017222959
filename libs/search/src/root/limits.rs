//! Request limits.

use ax_cluster::GenerationWatch;
use ax_model::Sharding;
use std::{num::NonZero, time::Duration};

/// Limits on requests. Larger values are rejected with `AX-Q005`, never silently clamped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestLimits {
    /// Default number of files to return.
    pub default_limit: u32,
    /// Maximum number of files to return, unless `all` is set.
    pub max_limit: u32,
    /// Maximum number of context lines.
    pub max_context: u32,
    /// Default number of lines per file.
    pub default_lines_per_file: u32,
    /// Maximum number of lines per file.
    pub max_lines_per_file: u32,
    /// Default timeout.
    pub default_timeout: Duration,
    /// Maximum timeout.
    pub max_timeout: Duration,
    /// Maximum size of the files that a root collects for one response. A truncated response sets
    /// `more`.
    pub max_answer_bytes: usize,
    /// Maximum number of concurrent requests on a root. Further requests are queued.
    pub max_requests: usize,
    /// Maximum number of queued requests, each of which waits until its deadline at most. Further
    /// requests fail with `AX-A008`.
    pub max_queued: usize,
    /// Maximum total size of unread responses. When a new response does not fit, the client that
    /// has been idle the longest is disconnected.
    pub held_answer_bytes: usize,
    /// Idle time after which a client is disconnected.
    pub reader_timeout: Duration,
    /// Lowers every limit that is passed to [`Self::cap`].
    pub work_limit: Option<NonZero<u32>>,
}

impl RequestLimits {
    /// Returns how many items a feature may examine. Leaving any out must be a gap or an error.
    pub fn cap(&self, built_in: usize) -> usize {
        self.work_limit.map_or(built_in, |limit| built_in.min(limit.get() as usize))
    }
}

impl Default for RequestLimits {
    fn default() -> Self {
        Self {
            default_limit: 50,
            max_limit: 10_000,
            max_context: 100,
            default_lines_per_file: 100,
            max_lines_per_file: 100_000,
            default_timeout: Duration::from_secs(10),
            max_timeout: Duration::from_secs(300),
            max_answer_bytes: 256 << 20,
            max_requests: 256,
            max_queued: 4096,
            held_answer_bytes: 1 << 30,
            reader_timeout: Duration::from_secs(30),
            work_limit: None,
        }
    }
}

/// The limits and cluster layout that requests are validated against.
#[derive(Debug, Clone)]
pub(crate) struct ClusterLimits {
    /// The generation being searched.
    pub(crate) sharding: Sharding,
    /// All generations.
    pub(crate) generations: GenerationWatch,
    /// Per-request limits.
    pub(crate) requests: RequestLimits,
}
