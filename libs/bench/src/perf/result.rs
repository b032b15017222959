//! The JSON result that `ax perf run --json` writes and `ax perf compare` reads. Times are in
//! microseconds unless the field name gives another unit. `at_us` and `at_seconds` are relative to
//! the start of the measurement.

use crate::perf::workload::{Kind, RequestMode};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The result of a run.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct RunResult {
    /// Format version. Results in any other version are rejected.
    pub format: u32,
    /// The version of `ax`.
    pub ax: String,
    /// Start time of the run, in milliseconds since the Unix epoch.
    pub started_at_ms: u64,
    /// The workload.
    pub workload: WorkloadMetadata,
    /// The corpus that was searched.
    pub corpus: CorpusMetadata,
    /// The server under test.
    pub server: ServerMetadata,
    /// The client machine.
    pub machine: MachineMetadata,
    /// Duration of the measurement.
    pub seconds: f64,
    /// Statistics across all classes.
    pub overall: QueryStats,
    /// Per-class results.
    pub classes: Vec<ClassResult>,
    /// The server's resource usage, or `None` if the server does not report it.
    pub cost: Option<Cost>,
    /// Statistics for each time slice.
    pub series: Vec<Slice>,
    /// The slowest queries, slowest first.
    pub slowest: Vec<SlowQuery>,
    /// Results of other tools on the same patterns. Empty if there is no baseline.
    pub baseline: Vec<BaselineResult>,
    /// Per-stage results, for an open loop with a varying rate.
    #[serde(default)]
    pub stages: Vec<StageResult>,
    /// Results of the threshold checks.
    #[serde(default)]
    pub judged: Vec<Judged>,
    /// The p99 send delay in an open loop, over queries that did not have to wait for a client.
    #[serde(default)]
    pub late_p99_us: Option<u64>,
}

/// A threshold and the value measured against it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Judged {
    /// Stage label, such as `200/s`. Empty if the threshold applies to the whole run.
    pub stage: String,
    /// Name of the metric.
    pub what: String,
    /// The threshold.
    pub limit: String,
    /// The measured value.
    pub found: String,
    /// Whether the threshold was met.
    pub is_kept: bool,
    /// Whether this affects the verdict. Stages above `thresholds.up_to_rate` are informational.
    pub decides: bool,
}

/// The results of one stage of an open loop.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StageResult {
    /// Start time of the stage.
    pub at_seconds: f64,
    /// Duration of the stage.
    pub seconds: f64,
    /// Scheduled rate, in queries per second.
    pub rate: f64,
    /// Statistics for the stage.
    pub figures: QueryStats,
}

/// The format version that this build writes.
pub const FORMAT: u32 = 1;

/// Workload metadata. Runs are comparable only if pace, clients, cache and classes match.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct WorkloadMetadata {
    /// Name of the workload.
    pub name: String,
    /// Description of the pacing, such as `closed loop` or `open loop, 50/s, even`.
    pub pace: String,
    /// Maximum number of concurrent queries.
    pub clients: usize,
    /// Duration of the warm-up before the measurement.
    pub warm_up_seconds: f64,
    /// Timeout for each query.
    pub timeout_ms: u64,
    /// Whether the server was allowed to use its result cache.
    pub cache: bool,
    /// Seed for all random numbers.
    pub seed: u64,
    /// The query classes.
    pub classes: Vec<ClassMetadata>,
}

/// Metadata about a query class.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ClassMetadata {
    /// Name of the class.
    pub name: String,
    /// Frequency relative to the other classes.
    pub weight: f64,
    /// How patterns become queries.
    pub kind: Kind,
    /// The kind of results requested.
    pub ask: RequestMode,
    /// Number of distinct queries.
    pub num_queries: usize,
    /// A hash of all queries.
    pub digest: String,
}

/// Metadata about the corpus that was searched.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CorpusMetadata {
    /// The corpus label from the workload.
    pub label: String,
    /// Commit of the corpus directory, or empty if the directory is not a git work tree.
    pub revision: String,
    /// Number of files that the server has indexed.
    pub num_files: u64,
}

/// Metadata about the server under test.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerMetadata {
    /// URL of the server.
    pub url: String,
    /// Whether the server was started for this run.
    pub started_here: bool,
    /// Version token from the server's last response.
    pub version: String,
}

/// Metadata about the client machine, which also runs the server if the server is local.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct MachineMetadata {
    /// Number of CPU cores.
    pub cores: usize,
    /// Total memory.
    pub memory_bytes: u64,
    /// Kernel name and release, as printed by `uname -sr`.
    pub kernel: String,
    /// CPU model, as reported by the kernel.
    pub processor: String,
    /// One-minute load average before the run. Above zero, other programs were running.
    pub load_before: f64,
}

/// Query counts, throughput and latency.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct QueryStats {
    /// Number of queries sent.
    pub asked: u64,
    /// Number of queries that returned complete or partial results.
    pub answered: u64,
    /// Number of responses marked as partial.
    pub partial: u64,
    /// Number of failures, by error code.
    pub errors: BTreeMap<String, u64>,
    /// Successful responses per second.
    pub throughput: f64,
    /// Latency of successful queries.
    pub latency: Latency,
}

impl QueryStats {
    /// Returns the total number of failures.
    pub fn num_errors(&self) -> u64 {
        self.errors.values().sum()
    }
}

/// A latency summary, in microseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Latency {
    /// Arithmetic mean.
    pub mean: f64,
    /// Median.
    pub p50: u64,
    /// 90th percentile.
    pub p90: u64,
    /// 95th percentile.
    pub p95: u64,
    /// 99th percentile.
    pub p99: u64,
    /// Maximum.
    pub max: u64,
}

/// The results of one query class.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ClassResult {
    /// Name of the class.
    pub name: String,
    /// Statistics for the class.
    pub figures: QueryStats,
    /// Raw latency samples, for comparisons and plots.
    pub samples: Samples,
}

/// Latency samples as parallel columns, sorted by scheduled start.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Samples {
    /// Scheduled start time.
    pub at_us: Vec<u64>,
    /// Time from the scheduled start to the last byte of the response.
    pub took_us: Vec<u64>,
    /// Index of the query within its class.
    pub query: Vec<u32>,
}

/// The resources that the server process used during the measurement.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Cost {
    /// CPU time, summed over all cores.
    pub cpu_seconds: f64,
    /// Peak resident memory across all readings, including mapped files.
    pub peak_resident_bytes: u64,
    /// Peak anonymous (not file-backed) memory across all readings.
    pub peak_anonymous_bytes: u64,
    /// Bytes read from disk, excluding page cache hits.
    pub read_bytes: u64,
    /// All readings.
    pub looks: Vec<CostPoint>,
}

/// One reading of the server's process metrics.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct CostPoint {
    /// The time of the reading.
    pub at_seconds: f64,
    /// CPU time since the process started.
    pub cpu_seconds: f64,
    /// Resident memory, including mapped files.
    pub resident_bytes: u64,
    /// Anonymous (not file-backed) memory.
    pub anonymous_bytes: u64,
    /// Bytes read from disk since the process started.
    pub read_bytes: u64,
}

/// A time slice of the measurement.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Slice {
    /// Start time of the slice.
    pub at_seconds: f64,
    /// Duration of the slice.
    pub seconds: f64,
    /// Number of successful queries that were scheduled to start in this slice.
    pub answered: u64,
    /// Number of failed queries.
    pub errors: u64,
    /// Median latency, or 0 if no query succeeded.
    pub p50_us: u64,
    /// 95th percentile latency.
    pub p95_us: u64,
    /// Maximum latency.
    pub max_us: u64,
}

/// A slow query, with the statistics that the server reported for it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlowQuery {
    /// Name of the query's class.
    pub class: String,
    /// Query text.
    pub query: String,
    /// Scheduled start time.
    pub at_us: u64,
    /// Latency as measured by the client.
    pub took_us: u64,
    /// Latency as measured by the server. Excludes queueing, the network and reading the response.
    pub server_us: u64,
    /// Number of matching files.
    pub files: u64,
    /// Number of matching lines.
    pub lines: u64,
    /// Number of documents verified.
    pub candidates: u64,
    /// Number of bytes verified.
    pub bytes_verified: u64,
    /// Whether the results were partial.
    pub partial: bool,
    /// Correlation ID, for finding the query in the server's log.
    pub request_id: String,
}

/// The results of another tool on the same patterns.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct BaselineResult {
    /// Name of the tool.
    pub tool: String,
    /// Name of the query class.
    pub class: String,
    /// The number of patterns, each searched once.
    pub num_queries: u64,
    /// The tool's latency.
    pub latency: Latency,
    /// Our median latency divided by the tool's, as a median over all patterns. Below 1, we are
    /// faster.
    pub ratio_median: f64,
    /// The highest ratio for any pattern.
    pub ratio_worst: f64,
    /// The pattern with the highest ratio.
    pub worst_query: String,
}
