//! Tests of the query node through its public interface. Only `pathological_queries.rs`
//! is a separate test
//! program, because it needs its own process.
#![allow(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod alone;
mod api;
mod api_reference;
mod browse;
mod connections;
mod export;
mod facts;
mod grouping;
mod imports;
mod listener;
mod manual;
mod mcp;
mod members;
mod navigate;
mod nodes;
mod on_demand;
mod owners;
mod page;
mod permissions;
mod ranking;
mod readers;
mod rebuilding;
mod result_cache;
mod scrub;
mod segment_cache;
mod support;
