//! Reads repositories for ingest: local git repositories, mirrors of remotes, and plain directories.
//!
//! [`source::Source`] opens one of them and returns its current branches. [`tree_diff`] compares the
//! trees of two states, and [`content`] decodes files to text. [`watcher`] detects local changes.
//!
//! This crate knows nothing about the change stream, checkpoints or shards. Those are in `ax-ingest`.

pub mod attributes;
pub mod charset;
pub mod content;
mod error;
pub mod generated;
pub mod notebook;
pub mod progress;
pub mod source;
pub mod state;
pub mod tree_diff;
pub mod watcher;

pub use error::SourceError;
pub use source::config::SourceConfig;
