//! Errors of a request, with messages that a user can act on.

use ax_model::{Code, Fault};
use ax_terminal::out::visible;
use std::time::Duration;

/// Why a request failed, ready to be shown.
#[derive(Debug, thiserror::Error)]
pub enum ApiError {
    /// No connection, or it broke.
    #[error(
        "cannot reach {server}: {reason}\nIs the server running? Start one with `ax serve --repo .`, or name another with --server."
    )]
    Unreachable {
        /// The server asked.
        server: String,
        /// What went wrong.
        reason: String,
    },
    /// The server took the connection and did not answer: its process is stopped, or has no processor time.
    #[error(
        "{server} has not answered for {} s\nIs its process stopped, or its machine overloaded?",
        timeout.as_secs()
    )]
    Silent {
        /// The server asked.
        server: String,
        /// How long nothing came.
        timeout: Duration,
    },
    /// What the command waits for will not happen.
    #[error("{0}")]
    GivenUp(String),
    /// The server refused, with a typed fault.
    #[error("{0}")]
    Refused(Box<Refusal>),
    /// No request can be made.
    #[error("no request can be made: {0}")]
    Unusable(String),
    /// The answer is not what this version expects.
    #[error("the server's answer cannot be read: {0}")]
    Unreadable(String),
}

impl ApiError {
    /// Whether the server refused with this code.
    pub fn is(&self, code: Code) -> bool {
        matches!(self, Self::Refused(refusal) if refusal.code == code.as_str())
    }
}

impl From<Fault> for ApiError {
    fn from(Fault { code, message, span, hint, .. }: Fault) -> Self {
        Self::Refused(Box::new(Refusal { code: code.to_string(), message, span, hint }))
    }
}

/// A fault as the API gives it.
#[derive(Debug, serde::Deserialize)]
pub struct Refusal {
    /// Stable code.
    pub code: String,
    /// What is wrong.
    pub message: String,
    /// Byte span in the field.
    #[serde(default)]
    pub span: Option<(usize, usize)>,
    /// What to do.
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
