//! Ingest: reads repositories and emits their changes.
//!
//! The main type is [`IngestService`]. It tracks the registered repositories and appends changes on
//! their branches to the change stream. Each sync of a repository is called a *step*, and
//! [`sync_once`] runs a single step. `ax-git` reads the repositories and decodes their
//! files. A file that has no text is emitted with a skip reason. [`ports`] defines the traits for
//! the coordination store and the object store.

mod branches;
mod checkpoint;
pub mod cluster;
mod config;
pub mod connections;
mod emit;
mod error;
mod folders;
mod known_registrations;
#[cfg(feature = "test-support")]
pub mod memory;
mod merge_host_facts;
pub mod monitors;
pub mod plan;
pub mod ports;
mod published_offsets;
pub mod purge;
mod registration;
mod registration_diff;
pub mod replicas;
mod scheduler;
mod service;
pub mod sharing;
mod sync;
mod watermarks;
pub mod webhook;

pub use ax_git::{
    progress::{Phase, Progress},
    source::Access,
};
pub use ax_hosts::HostReport;
pub use config::{IngestConfig, WebhookSecrets};
pub use error::IngestError;
pub use ports::PublishedOffsets;
pub use registration::check_registration;
pub use service::{IngestHandle, IngestService};
pub use sync::{Control, Deps, Outcome, SyncReport, Worker, sync_once};
