//! The change stream: a partitioned, keyed and compacted append-only log. The main type is
//! [`ChangeLog`]. Clusters use the [`kafka`] back end, and single machines use the [`embedded`]
//! one. [`codec`] converts between [`ax_model::Change`] and records. This crate is independent of
//! the index.

pub mod codec;
pub mod embedded;
pub mod kafka;
mod log;

pub use log::{
    Appended, Batch, Bounds, ChangeLog, Header, LogError, LogReader, NewRecord, ReadLimits, Record,
};
