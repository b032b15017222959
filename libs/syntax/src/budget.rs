//! The limits for parsing, and the errors for exceeding them.

use std::time::Duration;

/// Limits for parsing a text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Budget {
    /// Maximum text size in bytes. Larger texts are not parsed.
    pub max_bytes: usize,
    /// Maximum CPU time of the calling thread, for parsing and extraction combined. Wall-clock time
    /// is used if the system does not report per-thread CPU time.
    pub timeout: Duration,
}

impl Default for Budget {
    fn default() -> Self {
        Self { max_bytes: 4 << 20, timeout: Duration::from_secs(2) }
    }
}

/// The reason a text was not parsed, even though its language has a grammar.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, thiserror::Error)]
pub enum OutlineError {
    /// The text exceeds [`Budget::max_bytes`].
    #[error("the file is too big to parse")]
    TooBig,
    /// Parsing exceeded [`Budget::timeout`].
    #[error("the file took too long to parse")]
    TooSlow,
    /// The text exceeds a limit of its grammar, or is [quarantined](crate::quarantine).
    #[error("the file could not be parsed")]
    ParseFailed,
}

impl OutlineError {
    /// Returns the stable name of the error.
    pub fn as_str(self) -> &'static str {
        match self {
            OutlineError::TooBig => "too-big",
            OutlineError::TooSlow => "too-slow",
            OutlineError::ParseFailed => "parse-failed",
        }
    }
}
