//! Raft log errors.

use crate::CoordinationError;
use raft::StorageError;
use std::{
    io::{self, ErrorKind},
    path::Path,
};

/// An error from opening, reading, writing or decoding the log. The node is then dropped, because
/// it must not act on commands that are not durable.
#[derive(Debug, thiserror::Error)]
pub(super) enum LogError {
    #[error("the directory is in use by another process")]
    Locked,
    #[error("the log was removed or replaced while in use")]
    Replaced,
    #[error(
        "the log is missing entries that this member acknowledged; empty the directory and run \
         `ax quorum replace`"
    )]
    SetBack,
    #[error(
        "the log belongs to the member at {0}; a member at a different address needs an empty \
         directory"
    )]
    Moved(String),
    #[error("the log is missing {0}")]
    Missing(&'static str),
    #[error("not supported: {0}")]
    Unsupported(&'static str),
    #[error("cannot decode the log: {0}")]
    Decode(#[from] prost::DecodeError),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("log file: {0}")]
    File(Box<redb::Error>),
    #[error("raft: {0}")]
    Raft(#[from] raft::Error),
}

impl LogError {
    /// Checks whether this is a disk failure rather than corruption, so that reopening may help.
    pub(super) fn is_disk_failure(&self) -> bool {
        match self {
            Self::Locked => true, // by one of our child processes, between fork and exec
            _ => self.io().is_some() || self.follows_io_error(),
        }
    }

    /// Checks whether the disk is full.
    pub(super) fn is_full(&self) -> bool {
        let full = |error: &io::Error| {
            let kind = error.kind();
            let kinds = [ErrorKind::StorageFull, ErrorKind::QuotaExceeded, ErrorKind::FileTooLarge];
            kinds.contains(&kind)
        };
        self.io().is_some_and(full)
    }

    /// Converts this into the error returned when opening the store.
    pub(super) fn into_coordination(self, dir: &Path) -> CoordinationError {
        let dir_shown = dir.display();
        match self {
            Self::Locked => CoordinationError::DataLocked(dir.to_owned()),
            error if error.is_full() => {
                CoordinationError::Unavailable(format!("{dir_shown}: {error}; free up disk space"))
            }
            error => CoordinationError::Broken(format!("{dir_shown}: {error}")),
        }
    }

    /// Returns the underlying I/O error, however deeply it is wrapped.
    fn io(&self) -> Option<&io::Error> {
        match self {
            Self::Io(error) => Some(error),
            Self::File(error) => match &**error {
                redb::Error::Io(error) => Some(error),
                _ => None,
            },
            Self::Raft(raft::Error::Store(StorageError::Other(error))) => {
                error.downcast_ref::<Self>().and_then(Self::io)
            }
            _ => None,
        }
    }

    /// Checks whether the error was caused by an earlier failure on the same file.
    fn follows_io_error(&self) -> bool {
        match self {
            Self::File(error) => {
                matches!(**error, redb::Error::PreviousIo | redb::Error::DatabaseClosed)
            }
            Self::Raft(raft::Error::Store(StorageError::Other(error))) => {
                error.downcast_ref::<Self>().is_some_and(Self::follows_io_error)
            }
            _ => false,
        }
    }
}

macro_rules! from_redb {
    ($($error:ident)*) => {$(
        impl From<redb::$error> for LogError {
            fn from(error: redb::$error) -> Self {
                Self::File(Box::new(error.into()))
            }
        }
    )*};
}

from_redb!(DatabaseError StorageError TableError TransactionError CommitError);
