//! Errors from reading a repository or emitting its changes.

use ax_changes::LogError;
use ax_git::SourceError;
use ax_model::{Code, CodedError};
use ax_telemetry::Panicked;

/// The error from a failed step. No data is lost: the checkpoint does not advance, and the step is
/// retried.
#[derive(Debug, thiserror::Error)]
pub enum IngestError {
    /// The repository cannot be read.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// The source looks like an empty mount point. The last good state stays searchable.
    #[error(
        "`{place}` {change}, so the index keeps its last state. Check that the volume is mounted. If the change is \
         intended, run `ax repos add` again with `--allow-removals`"
    )]
    Emptied {
        /// Path of the source.
        place: String,
        /// Description of the change.
        change: String,
    },
    /// The change stream failed.
    #[error(transparent)]
    Log(#[from] LogError),
    /// A large file could not be written to the object store.
    #[error("cannot write a file to the object store: {reason}")]
    Blobs {
        /// Error code from the store.
        code: Code,
        /// Error message from the store.
        reason: String,
        /// Whether a retry may succeed.
        retryable: bool,
    },
    /// The coordination store is unreachable or rejected a request.
    #[error("coordination store error: {reason}")]
    Coordination {
        /// Error code.
        code: Code,
        /// Error message from the store.
        reason: String,
    },
    /// A filter is unavailable, so nothing is emitted.
    #[error("ingest is blocked because a filter is unavailable: {}", .0.message)]
    Filter(CodedError),
    /// Another ingest process has since written this repository's checkpoint.
    #[error("another process took over this repository")]
    Superseded,
    /// The coordination store no longer has this process's claim on the repository.
    #[error("this process has lost its claim on the repository")]
    ClaimLost,
    /// The step was cancelled.
    #[error("the operation was cancelled")]
    Stopped,
    /// An internal error, which indicates a bug.
    #[error("internal error: {0}")]
    Internal(String),
}

impl From<Panicked> for IngestError {
    fn from(panic: Panicked) -> Self {
        Self::Internal(panic.to_string())
    }
}

impl IngestError {
    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::Source(error) => error.code(),
            Self::Emptied { .. } => Code::RepositoryEmptied,
            Self::Log(error) => error.code(),
            Self::Blobs { code, .. } | Self::Coordination { code, .. } => *code,
            Self::Filter(fault) => fault.code,
            Self::Superseded | Self::ClaimLost => Code::LeaseLost,
            Self::Stopped => Code::NotReady,
            Self::Internal(_) => Code::Internal,
        }
    }

    /// Checks whether the error may be transient. Steps are retried after other errors too, because
    /// the repository or its registration could be fixed at any time.
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Log(error) => error.is_retryable(),
            Self::Blobs { retryable, .. } => *retryable,
            Self::Source(SourceError::NotARepository(_) | SourceError::BadRegistration(_))
            | Self::Internal(_) => false,
            _ => true,
        }
    }

    /// Converts the error to the form reported to users and other processes.
    pub fn fault(&self) -> CodedError {
        CodedError::new(self.code(), self.to_string())
    }
}
