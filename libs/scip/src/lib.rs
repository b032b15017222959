//! Reads indexes in the SCIP format, which compiler-based indexers write for precise code
//! navigation. [`Converter`] turns an upload into the parts that `ax_proto::scip` defines, in
//! bounded memory. [`table`] finds files and symbols in those parts, and [`document`] finds the
//! occurrences in one file.
//!
//! This crate does no I/O. `ax-store` stores the parts, and `ax-search` applies
//! permissions and checks that a file is unchanged.

mod convert;
pub mod document;
mod import;
mod listing;
mod messages;
pub mod retention;
#[cfg(any(test, feature = "test-support"))]
pub mod sample;
mod symbol;
pub mod table;
mod wire;

pub use convert::{Converter, project_root};
pub use listing::{MAX_LISTING_BYTES, normalize_root};
pub use symbol::SymbolId;

use ax_model::{Code, CodedError};

/// Maximum size of an uploaded index.
pub const MAX_INDEX_BYTES: u64 = 512 << 20;

/// Returns the error for an index that exceeds [`MAX_INDEX_BYTES`].
pub fn index_too_large() -> CodedError {
    too_large(format!("the SCIP index is larger than {} MiB", MAX_INDEX_BYTES >> 20))
}

fn too_large(message: String) -> CodedError {
    CodedError::new(Code::TooLarge, message)
        .hint("index the repository's projects separately, and upload each with its own --root")
}

fn malformed(reason: impl std::fmt::Display) -> CodedError {
    CodedError::new(Code::ScipInvalid, format!("the upload is not a valid SCIP index: {reason}"))
        .hint("upload the complete, uncompressed file that the indexer wrote, usually index.scip")
}
