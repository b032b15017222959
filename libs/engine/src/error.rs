//! The error type for this crate.

use ax_model::{Code, CodedError};
use std::{io, path::PathBuf};
use tantivy::{TantivyError, directory::error::OpenReadError};

/// An engine error. The engine never retries a failed operation itself.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    /// A segment does not conform to the format, and must be fetched again.
    #[error("segment is corrupt: {part}: {what}")]
    Corrupt {
        /// The affected section or structure.
        part: String,
        /// A description of the problem.
        what: String,
    },
    /// A file could not be read or written.
    #[error("{}: {source}", path.display())]
    Io {
        /// The path of the file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// A part of a segment that is read on demand could not be loaded.
    #[error("cannot load a part of a segment: {}", .0.message)]
    NotLoaded(Box<CodedError>),
    /// A regex in the query exceeds the memory limit.
    #[error("regular expression is too large: {0}")]
    RegexTooLarge(String),
    /// The definitions that match the query exceed the memory limit.
    #[error(
        "the query matches too many definitions: their locations take {0} bytes, and the limit \
         is {1}"
    )]
    TooManyDefinitions(usize, usize),
    /// A regex in the query is invalid.
    #[error("regular expression is not valid: {0}")]
    RegexInvalid(String),
    /// A document cannot be stored in a segment, for example because its path is empty.
    #[error("cannot be indexed: {0}")]
    Unindexable(String),
    /// The segment has reached a format limit. Finish it and start another.
    #[error("segment is full: {0}")]
    SegmentFull(&'static str),
    /// A bug in this crate or in the inverted index library.
    #[error("inverted index: {0}")]
    Index(String),
}

impl EngineError {
    /// Builds [`EngineError::Corrupt`].
    pub(crate) fn corrupt(part: impl Into<String>, what: impl Into<String>) -> Self {
        Self::Corrupt { part: part.into(), what: what.into() }
    }

    /// Returns a function for `map_err` that builds [`EngineError::Io`].
    pub(crate) fn io(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |source| Self::Io { path, source }
    }

    /// Converts a regex compilation error.
    pub(crate) fn refused(error: &regex_automata::meta::BuildError) -> Self {
        match error.size_limit() {
            Some(limit) => Self::RegexTooLarge(format!("needs more than {limit} bytes")),
            None => Self::RegexInvalid(error.to_string()),
        }
    }

    /// Checks whether the same call could succeed if retried later.
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Io { source, .. } => {
                matches!(source.kind(), io::ErrorKind::Interrupted | io::ErrorKind::StorageFull)
            }
            _ => false,
        }
    }

    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::Corrupt { .. } => Code::SegmentCorrupt,
            Self::NotLoaded(cause) => cause.code,
            Self::Io { source, .. } if source.kind() == io::ErrorKind::StorageFull => {
                Code::StoreFull
            }
            Self::RegexTooLarge(_) | Self::TooManyDefinitions(..) => Code::QueryTooLarge,
            Self::RegexInvalid(_) => Code::QueryRegex,
            Self::Unindexable(_) => Code::ChangeMalformed,
            Self::Io { .. } | Self::SegmentFull(_) | Self::Index(_) => Code::Internal,
        }
    }
}

impl From<CodedError> for EngineError {
    fn from(cause: CodedError) -> Self {
        Self::NotLoaded(Box::new(cause))
    }
}

impl From<TantivyError> for EngineError {
    fn from(error: TantivyError) -> Self {
        // Tantivy wraps the errors of the files that it reads on demand. Keep their codes.
        if let TantivyError::IoError(io_error)
        | TantivyError::OpenReadError(OpenReadError::IoError { io_error, .. }) = &error
            && let Some(Self::NotLoaded(cause)) =
                io_error.get_ref().and_then(|it| it.downcast_ref())
        {
            return Self::NotLoaded(cause.clone());
        }
        Self::Index(error.to_string())
    }
}
