//! Tests of the engine's public interface. Only `pathological_queries.rs` is separate, because it
//! needs its own process.
#![allow(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod atoms;
mod chunks;
mod common;
mod compaction;
mod conversion;
mod damage;
mod default_branch;
mod each_definition;
mod findings;
mod fold;
mod generated;
mod kept_inputs;
mod mask;
mod navigate;
mod notebooks;
mod on_demand;
mod oracle;
mod provisional;
mod qualified_names;
mod random_regexes;
mod ranking;
mod references;
mod repository_facts;
mod reuse;
mod search;
mod unparsed;
