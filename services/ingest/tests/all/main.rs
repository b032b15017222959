//! Tests of ingest's public interface.
#![allow(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod adversary;
mod away;
mod backpressure;
mod blobs;
mod branches;
mod cluster;
mod content;
mod emptied;
mod facts;
mod faults;
mod folder_import;
mod fuzz_corpus;
mod git;
mod history;
mod history_search;
mod idle;
mod kills;
mod large_diff;
mod notebooks;
mod path_rules;
mod places;
mod reftable;
mod registered_again;
mod remotes;
mod retries;
mod service;
mod slow_commit;
mod submodules;
mod support;
mod tags;
mod tracking;
