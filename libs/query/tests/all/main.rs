//! Tests of the query language's public interface.
#![allow(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod fact_filters;
mod filter_table;
mod grams;
mod history;
mod names;
mod other_engines;
mod owners;
mod parse;
mod properties;
