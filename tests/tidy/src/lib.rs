//! Repository lints for file length, test code, crate dependencies, and the documentation of
//! contracts and errors. [`Tree`] is the repository as text; each rule is a pure function from
//! texts to complaints, and `tests/tidy.rs` applies them to this repository. A complaint names the
//! location and the fix.

#![forbid(unsafe_code)]

mod catalogue;
mod crates;
mod ignored;
mod layers;
mod manual;
mod metrics;
mod profiles;
mod proto;
mod rules;
mod rust;
mod targets;
mod tree;

pub use catalogue::{catalogue_and_code_agree, mentioned_codes_exist};
pub use crates::Manifest;
pub use ignored::tests_with_prerequisites_are_run;
pub use layers::{dependencies_are_used, dependencies_point_down};
pub use manual::{
    links_resolve, mentioned_pages_exist, pages_are_in_the_summary, tables_hold_few_words,
};
pub use metrics::metrics_are_documented;
pub use profiles::releases_optimise_every_crate;
pub use proto::contracts_are_commented;
pub use rules::{
    builds_are_alike_everywhere, coordination_knows_no_nouns, files_are_short,
    http_clients_are_shared, modules_are_in_their_folders, no_loose_ends, no_machine_paths,
    no_sleep_in_tests, no_unwrap,
};
pub use rust::Rust;
pub use targets::disabled_targets_have_no_tests;
pub use tree::{File, Tree};

/// Lint messages, each with a location, a problem and a fix.
pub type Complaints = Vec<String>;
