//! Errors from requests to a code host.

use ax_model::{Code, CodedError};
use std::time::Duration;

/// A failed request to a host. It never includes the response body, which might echo the token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostError {
    /// Error code and message.
    pub fault: CodedError,
    /// Time until the rate limit resets, if the request was rate-limited.
    pub wait: Option<Duration>,
}

impl HostError {
    pub(crate) fn new(code: Code, message: impl Into<String>) -> Self {
        Self { fault: CodedError::new(code, message), wait: None }
    }

    pub(crate) fn failed(message: impl Into<String>) -> Self {
        Self::new(Code::HostFailed, message)
    }
}
