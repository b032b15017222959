//! The error type of the benchmark commands.

use ax_client::ApiError;
use ax_model::CodedError;
use ax_terminal::out::visible;

/// An error that stops a benchmark command, formatted for display.
#[derive(Debug, thiserror::Error)]
pub enum PerfError {
    /// Invalid input, with a stable error code.
    #[error("{}", format_fault(.0))]
    CodedError(#[from] CodedError),
    /// A server or network error.
    #[error(transparent)]
    Api(#[from] ApiError),
    /// An error from a file, an external tool or the server that the command started.
    #[error("{0}")]
    Other(String),
}

fn format_fault(fault: &CodedError) -> String {
    let hint = if fault.hint.is_empty() { String::new() } else { format!("\n{}", fault.hint) };
    visible(&format!("{fault}{hint}")).replace("\\n", "\n")
}
