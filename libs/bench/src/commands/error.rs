//! The error of the workbench's commands.

use ax_client::ApiError;
use ax_model::Fault;
use ax_terminal::out::visible;

/// Why a command ended early, ready to be shown.
#[derive(Debug, thiserror::Error)]
pub enum PerfError {
    /// An error in the input, with a stable code.
    #[error("{}", format_micros(.0))]
    Fault(#[from] Fault),
    /// An error of the server, or on the way to it.
    #[error(transparent)]
    Api(#[from] ApiError),
    /// An error of a file, a tool, or the server that was started.
    #[error("{0}")]
    Other(String),
}

fn format_micros(fault: &Fault) -> String {
    let hint = if fault.hint.is_empty() { String::new() } else { format!("\n{}", fault.hint) };
    visible(&format!("{fault}{hint}")).replace("\\n", "\n")
}
