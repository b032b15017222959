//! Cluster backup and restore. The main type is [`Backups`], which takes, copies, verifies, expires
//! and restores snapshots. It only needs the object store, so it works the same way in the leading
//! coordinator and from the command line when no cluster is running. Every step can safely be
//! interrupted and retried. [`StoreFollower`] repeats a copy for a standby region. `ax-store` defines how snapshots are stored and how they protect
//! segments from garbage collection.

mod copy;
mod errors;
mod expire;
mod follow;
mod progress;
pub mod report;
mod restore;
mod restore_points;
pub mod schedule;
mod scip;
mod settings;
mod take;
mod tasks;
mod verify;

pub use follow::StoreFollower;
pub use progress::Progress;
pub use take::{at_time, named};
pub use tasks::{Backups, check_task};
