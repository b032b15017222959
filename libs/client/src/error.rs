//! Request errors, with messages that a user can act on.

use ax_model::{Code, CodedError};
use ax_terminal::out::visible;
use std::time::Duration;

/// A failed request or command. Its `Display` output is meant for users.
#[derive(Debug, thiserror::Error)]
pub enum ApiError {
    /// The connection could not be established, or was lost.
    #[error(
        "cannot reach {server}: {reason}\nIs the server running? Start one with `ax serve --repo \
         .`, or specify another with --server."
    )]
    Unreachable {
        /// URL of the server, without credentials.
        server: String,
        /// The underlying connection error.
        reason: String,
    },
    /// The server accepted the connection but did not respond. It may be suspended or starved of
    /// CPU.
    #[error(
        "{server} has not responded for {} s\nCheck whether the process is suspended or the \
         machine is overloaded.",
        timeout.as_secs()
    )]
    ReadTimeout {
        /// URL of the server, without credentials.
        server: String,
        /// The read timeout that expired.
        timeout: Duration,
    },
    /// The command cannot continue, for example because a wait timed out.
    #[error("{0}")]
    Aborted(String),
    /// The request was rejected with an error code.
    #[error("{0}")]
    Refused(Box<Refusal>),
    /// The client or the request could not be built.
    #[error("cannot build the request: {0}")]
    Unusable(String),
    /// The response does not have the format that this client expects.
    #[error("cannot read the server's response: {0}")]
    Unreadable(String),
}

impl ApiError {
    /// Checks whether the request was rejected with this error code.
    pub fn is(&self, code: Code) -> bool {
        matches!(self, Self::Refused(refusal) if refusal.code == code.as_str())
    }
}

impl From<CodedError> for ApiError {
    fn from(CodedError { code, message, span, hint, .. }: CodedError) -> Self {
        Self::Refused(Box::new(Refusal { code: code.to_string(), message, span, hint }))
    }
}

/// The body of an API error response.
#[derive(Debug, serde::Deserialize)]
pub struct Refusal {
    /// Stable error code.
    pub code: String,
    /// Description of the error.
    pub message: String,
    /// Byte range of the error within the invalid field.
    #[serde(default)]
    pub span: Option<(usize, usize)>,
    /// Suggested remedy. May be empty.
    #[serde(default)]
    pub hint: String,
}

impl std::fmt::Display for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.code, visible(&self.message))?;
        if !self.hint.is_empty() {
            write!(f, "\n{}", visible(&self.hint))?;
        }
        Ok(())
    }
}
