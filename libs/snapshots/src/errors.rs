//! Errors for a snapshot name or a target store that is already in use.

use ax_model::{Code, CodedError};

pub(crate) fn exists(name: &str) -> CodedError {
    CodedError::new(Code::SnapshotExists, format!("a snapshot named `{name}` already exists"))
        .hint("choose another name, or delete the existing snapshot")
}

pub(crate) fn taken() -> CodedError {
    CodedError::new(
        Code::RestoreRefused,
        "the target store already contains a cluster or part of another snapshot",
    )
    .hint("restore into an empty prefix, or omit --into to restore into the running cluster")
}
