//! The coordinator. One process leads: it assigns every shard to a live indexer, replicates coordination's records to
//! the object store, deletes from there what nobody needs, and carries out jobs for snapshots, generations and purges.
//! The main types are [`Coordinator`], the process, and
//! [`assign::plan`], the pure function that decides. No query waits for the coordinator. It only avoids double work;
//! the manifest chains keep the data safe.

pub mod assign;
mod assigner;
mod blobs;
mod collect;
mod compact;
mod config;
mod generations;
mod jobs;
mod purge;
mod reconcile;
mod schedule;
mod service;

pub use blobs::OpenLog;
pub use config::CoordinatorConfig;
pub use service::{Coordinator, CoordinatorError};
