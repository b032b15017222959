//! All end-to-end tests, in one program so that they are linked only once.
//!
//! Run some of them with a filter, for example `cargo test --workspace --test e2e plugins::`.
//!
//! The tests share this process and run in parallel. Take ports from `ax_harness::free_port`, give
//! each cluster its own name, and set environment variables only on child processes.
// This tells clippy that the helper functions are test code too, which may unwrap and print.
#![cfg(test)]

mod access;
mod bad_input;
mod clients;
mod cluster;
mod cluster_script;
mod connections;
mod containers;
mod coverage;
mod damage;
mod documents;
mod fencing;
mod full_etcd;
mod history_search;
mod insight;
mod lost_coordination;
mod lost_end;
mod lsp;
mod manual;
mod mirrors;
mod monitors;
mod navigation;
mod operations;
mod oracle;
mod otlp;
mod perf;
mod plugins;
mod protected;
mod purge;
mod quorum;
mod recreated;
mod released;
mod remotes;
mod removal;
mod restored;
mod scip;
mod serve;
mod sharing;
mod sources;
mod standby;
mod starts;
mod status;
mod store_damage;
mod support;
mod terminal;
mod tutorials;
mod two_ingests;
mod typed;
mod version;
mod waiting;
