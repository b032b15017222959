//! Why a host gave no answer that can be used.

use ax_model::{Code, Fault};
use std::time::Duration;

/// A request to a host that failed. It never quotes the answer, which might repeat the token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostError {
    /// Code and reason.
    pub fault: Fault,
    /// How long a rate limit allows no request.
    pub wait: Option<Duration>,
}

impl HostError {
    pub(crate) fn new(code: Code, message: impl Into<String>) -> Self {
        Self { fault: Fault::new(code, message), wait: None }
    }

    pub(crate) fn failed(message: impl Into<String>) -> Self {
        Self::new(Code::HostFailed, message)
    }
}
