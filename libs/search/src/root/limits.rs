//! The limits of requests.

use ax_cluster::GenerationWatch;
use ax_model::Sharding;
use std::time::Duration;

/// Bounds of one request. Larger values are refused with `AX-Q005`, never cut in silence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestLimits {
    /// Files returned when the request does not say.
    pub default_limit: u32,
    /// Most files returned without `all`.
    pub max_limit: u32,
    /// Most lines of context.
    pub max_context: u32,
    /// Lines per file when the request does not say.
    pub default_lines_per_file: u32,
    /// Most lines per file.
    pub max_lines_per_file: u32,
    /// Deadline when the request does not say.
    pub default_timeout: Duration,
    /// Longest deadline.
    pub max_timeout: Duration,
    /// Most bytes of files that a root gathers for one answer. If there are more, the answer says so.
    pub max_answer_bytes: usize,
    /// Requests that a root works on at once; more wait.
    pub max_requests: usize,
    /// Requests that wait, each at most until its deadline; more are refused with `AX-A008`.
    pub max_queued: usize,
    /// Most bytes of all answers that wait for their readers. When another answer needs room, the
    /// reader who has been idle for longest is cut off.
    pub held_answer_bytes: usize,
    /// A reader who has been idle for this long is cut off.
    pub reader_timeout: Duration,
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
        }
    }
}

/// What requests are checked against.
#[derive(Debug, Clone)]
pub(super) struct ClusterLimits {
    /// The generation that is searched.
    pub(super) sharding: Sharding,
    /// All of them.
    pub(super) generations: GenerationWatch,
    /// Bounds of each request.
    pub(super) requests: RequestLimits,
}
