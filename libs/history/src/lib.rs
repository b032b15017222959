//! Computes logs, diffs, blame and totals from a git repository. A [`Graph`] reads the objects for one
//! request, within a deadline. All functions block.
//!
//! This crate reads any object that it is given. `ax-git-service` decides which commits a caller
//! may read, and `ax-content` applies purges and content filters.

mod blame;
mod branch_moves;
mod changed_lines;
mod changes;
mod commits;
mod delta_cache;
mod divergence;
mod graph;
mod hunks;
mod line_diff;
mod log;
mod merge_changes;
mod renames;
mod timeline;
mod totals;

pub use blame::blame;
pub use branch_moves::{Head, MovedCommit, moved_commits, newest_commits};
pub use changed_lines::{
    changed_converted_lines, changed_lines, changed_lines_in_time, merge_lines,
};
pub use changes::{Change, Entry, compare_trees};
pub use commits::{Describer, subject};
pub use delta_cache::add_delta_cache;
pub use divergence::{Divergence, divergence};
pub use graph::{Graph, HistoryError};
pub use hunks::{added_lines, hunks};
pub use log::{LogCursor, log};
pub use merge_changes::{OtherVersions, compared_commits, own_changes};
pub use renames::changes;
pub use timeline::Timeline;
pub use totals::{Counter, Totals, totals};
