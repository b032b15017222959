//! Tests of the engine's public interface. Tests that measure or take long are in programs of their own.
#![allow(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod atoms;
mod common;
mod compaction;
mod conversion;
mod damage;
mod each_definition;
mod findings;
mod fold;
mod kept_inputs;
mod mask;
mod navigate;
mod oracle;
mod ranking;
mod repository_facts;
mod reuse;
mod search;
mod unparsed;
