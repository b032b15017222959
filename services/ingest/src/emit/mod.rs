//! Emits the differences between trees as changes, in bounded memory.
//!
//! ```text
//! walk (1 thread) ──paths──▶ read + decode (n threads) ──records──▶ append (async) ──▶ change stream
//!                                    └── large texts ──▶ object store
//! ```
//!
//! Memory for a path is reserved before its files are read, and released once the stream
//! acknowledges its change, so a slow stream slows down the readers. Paths can be emitted in any
//! order, because each has only one change. A repository deletion must come first and the
//! repository record last, so those are appended separately.

mod append;
mod backpressure;
mod batcher;
mod budget;
mod contents;
mod feed;
mod job;
mod pipeline;
mod records;
mod version;

pub use append::Appender;
pub use backpressure::Backpressure;
pub use batcher::Outgoing;
pub use budget::Budget;
pub use feed::NumPaths;
pub use job::{Job, walk_limits};
pub use pipeline::{Counted, run};
pub use records::RecordMaker;
