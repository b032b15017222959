//! Snapshots of a cluster, and the way back. The main type is [`Backups`], which takes, copies, verifies, expires and
//! restores them. It needs the object store alone, so that it does the same in the leading coordinator and in a command
//! while no cluster runs. Each step may be cut off and repeated. How a snapshot is stored, and how it holds the collector
//! back, is left to `ax-store`.

mod copy;
mod expire;
mod progress;
pub mod report;
mod restore;
pub mod schedule;
mod settings;
mod take;
mod tasks;
pub mod time;
mod verify;

pub use progress::Progress;
pub use take::{at_time, named};
pub use tasks::{Backups, check_task};
