//! Compares logs, diffs and blame with the output of git.
#![allow(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod blame;
mod branch_moves;
mod budgets;
mod changed_lines;
mod diff;
mod log;
mod support;
