//! The error of `ax perf relevance`.

use ax_client::ApiError;
use ax_engine::EngineError;
use ax_model::{Code, Fault};
use std::path::Path;

/// Why a command ended early.
#[derive(Debug, thiserror::Error)]
pub enum RelevanceError {
    /// An error in the input, or of the machine, with a stable code.
    #[error(transparent)]
    Fault(#[from] Fault),
    /// An error of the server, or on the way to it.
    #[error(transparent)]
    Api(#[from] ApiError),
}

impl From<EngineError> for RelevanceError {
    fn from(error: EngineError) -> Self {
        Self::Fault(Fault::new(error.code(), error.to_string()))
    }
}

/// The result of a step.
pub type Result<T, E = RelevanceError> = std::result::Result<T, E>;

/// The error of a file or folder that cannot be written.
pub fn unusable(path: &Path, error: &std::io::Error) -> RelevanceError {
    let message = format!("{} cannot be written: {error}", path.display());
    Fault::new(Code::DataFolderUnusable, message).in_field(path.display().to_string()).into()
}

/// The error of an option with a bad value.
pub fn bad_option(name: &str, what: &str) -> RelevanceError {
    Fault::new(Code::ConfigBadValue, what).in_field(name).into()
}
