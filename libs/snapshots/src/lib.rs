//! Cluster backup and restore. The main type is [`Backups`], which takes, copies, verifies, expires
//! and restores snapshots. It only needs the object store, so it works the same way in the leading
//! coordinator and from the command line when no cluster is running. Every step can safely be
//! interrupted and retried. `ax-store` defines how snapshots are stored and how they protect
//! segments from garbage collection.

mod copy;
mod errors;
mod expire;
mod progress;
pub mod report;
mod restore;
pub mod schedule;
mod scip;
mod settings;
mod take;
mod tasks;
mod verify;

pub use progress::Progress;
pub use take::{at_time, named};
pub use tasks::{Backups, check_task};
