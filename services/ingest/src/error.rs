//! Errors of a step: the repository cannot be read, or its changes cannot be emitted.

use ax_changes::LogError;
use ax_model::{Code, Fault};
use ax_telemetry::Panicked;

/// The error of a failed step. No error loses anything: the checkpoint stays as it was, and the step is repeated.
#[derive(Debug, thiserror::Error)]
pub enum IngestError {
    /// The registered repository is not there, or not any more.
    #[error("`{place}` is not there: {reason}")]
    Vanished {
        /// Path or URL, without credentials.
        place: String,
        /// Error of the file system.
        reason: String,
    },
    /// A commit or tree that a branch needs cannot be read. The last good state stays searchable.
    #[error("the repository has an object that cannot be read: {0}")]
    Corrupt(String),
    /// A remote cannot be reached, or took too long.
    #[error("`{url}` cannot be fetched: {reason}")]
    Unreachable {
        /// URL without credentials.
        url: String,
        /// Error of the transport.
        reason: String,
    },
    /// A remote requires credentials, or refuses ours.
    #[error("`{url}` refused: {reason}")]
    Refused {
        /// URL without credentials.
        url: String,
        /// Error of the transport.
        reason: String,
    },
    /// The code host did not confirm which repository the registered address leads to, so nothing was fetched.
    #[error("new commits are held back: {0}")]
    Unconfirmed(String),
    /// The source looks like an empty mount point. The last good state stays searchable.
    #[error(
        "`{place}` {change}, so the index keeps its last state. Check that the volume is mounted. If the change is \
         intended, run `ax repos add` again with `--allow-removals`"
    )]
    Emptied {
        /// The path.
        place: String,
        /// How it has changed.
        change: String,
    },
    /// The path is neither a repository nor a directory.
    #[error("`{0}` is neither a repository nor a directory of files")]
    NotARepository(String),
    /// The registration has an invalid name or pattern.
    #[error("the registration cannot be used: {0}")]
    BadRegistration(String),
    /// The change stream failed.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The object store refused a large file.
    #[error("the object store did not take a file: {reason}")]
    Blobs {
        /// Code of the store's failure.
        code: Code,
        /// Error of the store.
        reason: String,
        /// True when the same call may succeed later.
        retryable: bool,
    },
    /// The coordination store cannot be reached, or refused.
    #[error("coordination failed: {reason}")]
    Coordination {
        /// Code of the failure.
        code: Code,
        /// Error of the store.
        reason: String,
    },
    /// A filter cannot be called, so that nothing is emitted.
    #[error("nothing is emitted without its filters: {}", .0.message)]
    Filter(Fault),
    /// Another ingest process wrote the checkpoint of this repository meanwhile.
    #[error("another process took this repository over")]
    Superseded,
    /// The step was asked to stop.
    #[error("stopped before the end")]
    Stopped,
    /// The local disk, with the mirrors and the listings, failed.
    #[error("local storage failed: {0}")]
    Disk(String),
    /// A bug of this program.
    #[error("a fault of ours: {0}")]
    Internal(String),
}

impl From<Panicked> for IngestError {
    fn from(panic: Panicked) -> Self {
        Self::Internal(panic.to_string())
    }
}

impl IngestError {
    /// The stable code.
    pub fn code(&self) -> Code {
        match self {
            Self::Vanished { .. } => Code::RepositoryVanished,
            Self::Corrupt(_) => Code::RepositoryCorrupt,
            Self::Unreachable { .. } => Code::RepositoryUnreachable,
            Self::Refused { .. } => Code::RepositoryRefused,
            Self::Unconfirmed(_) => Code::RepositoryUnconfirmed,
            Self::Emptied { .. } => Code::RepositoryEmptied,
            Self::NotARepository(_) => Code::RepositoryNotGit,
            Self::BadRegistration(_) => Code::BadRequest,
            Self::Log(error) => error.code(),
            Self::Blobs { code, .. } | Self::Coordination { code, .. } => *code,
            Self::Filter(fault) => fault.code,
            Self::Superseded => Code::LeaseLost,
            Self::Disk(_) => Code::StoreFull,
            Self::Stopped => Code::NotReady,
            Self::Internal(_) => Code::Internal,
        }
    }

    /// True when it may pass by itself. After the others the step is repeated, too, since somebody may repair the
    /// repository or its registration at any time.
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Log(error) => error.is_retryable(),
            Self::Blobs { retryable, .. } => *retryable,
            Self::NotARepository(_) | Self::BadRegistration(_) | Self::Internal(_) => false,
            _ => true,
        }
    }

    /// The error for other processes and for users.
    pub fn fault(&self) -> Fault {
        Fault::new(self.code(), self.to_string())
    }
}

/// The text of an error of gix, which is a tree of errors: the first ones say what was tried, the last ones what
/// failed.
pub(crate) fn explain(error: &gix::Error) -> String {
    let mut parts: Vec<String> = error.iter_errors().map(|part| part.to_string()).collect();
    parts.dedup();
    if parts.len() > 5 {
        parts.drain(2..parts.len() - 3);
    }
    parts.join(": ")
}
