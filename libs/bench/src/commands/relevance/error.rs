//! The error type of `ax perf relevance`.

use ax_client::ApiError;
use ax_engine::EngineError;
use ax_model::{Code, CodedError};
use std::path::Path;

/// An error that stops a relevance command.
#[derive(Debug, thiserror::Error)]
pub enum RelevanceError {
    /// Invalid input or a local failure, with a stable error code.
    #[error(transparent)]
    CodedError(#[from] CodedError),
    /// A server or network error.
    #[error(transparent)]
    Api(#[from] ApiError),
}

impl From<EngineError> for RelevanceError {
    fn from(error: EngineError) -> Self {
        Self::CodedError(CodedError::new(error.code(), error.to_string()))
    }
}

/// A result whose error type defaults to `RelevanceError`.
pub type Result<T, E = RelevanceError> = std::result::Result<T, E>;

/// Returns the error for a file or directory that cannot be written.
pub fn unusable(path: &Path, error: &std::io::Error) -> RelevanceError {
    let message = format!("{} cannot be written: {error}", path.display());
    CodedError::new(Code::DataFolderUnusable, message).in_field(path.display().to_string()).into()
}

/// Returns the error for an invalid option value.
pub fn bad_option(name: &str, what: &str) -> RelevanceError {
    CodedError::new(Code::ConfigBadValue, what).in_field(name).into()
}
