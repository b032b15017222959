//! The logic behind the `ax perf` speed benchmarks: workloads, query scheduling, statistics and
//! comparison of runs.
//!
//! The main types are [`workload::Workload`], [`Feed`], [`RunResult`] and [`compare::Comparison`].
//! Functions are pure: they use no clock, network or files, and all randomness is seeded. The
//! `commands` module sends the queries, and the `report` module renders the HTML reports.

pub mod collect;
pub mod compare;
mod feed;
mod histogram;
pub mod judge;
pub mod prometheus;
mod query_sampler;
pub mod replay;
mod result;
mod schedule;
pub mod stats;
pub mod table;
pub mod words;
pub mod workload;

pub use feed::{Due, Feed};
pub use histogram::Histogram;
pub use query_sampler::{Draw, Pick};
pub use result::{
    BaselineResult, ClassMetadata, ClassResult, CorpusMetadata, Cost, CostPoint, FORMAT, Latency,
    MachineMetadata, QueryStats, RunResult, Samples, ServerMetadata, Slice, SlowQuery, StageResult,
    WorkloadMetadata,
};
pub use schedule::Schedule;

/// Hashes a sequence of strings, in order. Returns 16 hex digits.
pub fn digest(texts: &[&str]) -> String {
    format!("{:016x}", xxhash_rust::xxh3::xxh3_64(texts.join("\0").as_bytes()))
}
