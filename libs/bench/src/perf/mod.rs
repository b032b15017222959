//! The logic of the `ax perf` benchmark tool: workloads, query scheduling, statistics, comparison
//! of runs, and reports.
//!
//! The main types are [`workload::Workload`], [`Feed`], [`RunResult`] and [`compare::Comparison`].
//! Functions are pure: they use no clock, network or files, and all randomness is seeded. The `ax`
//! binary sends the queries.

pub mod collect;
pub mod compare;
mod draw;
mod feed;
mod histogram;
pub mod judge;
pub mod prometheus;
pub mod replay;
mod result;
mod schedule;
pub mod stats;
pub mod table;
pub mod words;
pub mod workload;

pub use draw::{Draw, Pick};
pub use feed::{Due, Feed};
pub use histogram::Histogram;
pub use result::{
    BaselineResult, ClassFacts, ClassResult, CorpusFacts, Cost, CostPoint, FORMAT, Figures,
    Latency, MachineFacts, RunResult, Samples, ServerFacts, Slice, SlowQuery, StageResult,
    WorkloadFacts,
};
pub use schedule::Schedule;

/// Hashes a sequence of strings, in order. Returns 16 hex digits.
pub fn digest(texts: &[&str]) -> String {
    format!("{:016x}", xxhash_rust::xxh3::xxh3_64(texts.join("\0").as_bytes()))
}
