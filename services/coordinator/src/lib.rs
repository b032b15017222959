//! The coordinator. One process is the leader. It assigns every shard to a live indexer, backs up
//! coordination records to the object store, garbage-collects the object store, and runs snapshot,
//! generation and purge jobs. In a standby region, it copies the primary instead.
//!
//! The main items are [`Coordinator`], the process, and [`assign::plan`], the pure function that
//! computes assignments. Queries never wait for the coordinator. It only prevents duplicate work:
//! data safety comes from the manifest chains.

pub mod assign;
mod assigner;
mod blobs;
mod collect;
mod compact;
mod config;
mod generations;
mod jobs;
mod reconcile;
mod schedule;
mod scip;
mod service;
mod standby;

pub use blobs::OpenLog;
pub use config::CoordinatorConfig;
pub use service::{Coordinator, CoordinatorError};
pub use standby::StandbyConfig;
