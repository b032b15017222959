//! Errors from the segment cache.

use ax_model::{Code, CodedError};
use ax_store::StoreError;
use ax_telemetry::Panicked;
use std::{
    io,
    path::{Path, PathBuf},
};

/// An error from opening a segment.
#[derive(Debug, thiserror::Error)]
pub enum CacheError {
    /// The segment cannot be read from the object store.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The file matches the manifest but is not a valid segment, or its tables cannot be loaded.
    #[error(transparent)]
    Engine(#[from] ax_engine::EngineError),
    /// The cache directory cannot be read or written.
    #[error("cannot use the segment cache at {path:?}: {source}")]
    Disk {
        /// The path that could not be read or written.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// Another task failed or panicked while it was loading the segment.
    #[error(transparent)]
    Task(#[from] CodedError),
}

impl From<Panicked> for CacheError {
    fn from(panic: Panicked) -> Self {
        Self::Task(panic.into())
    }
}

impl CacheError {
    /// Checks whether the segment may have been deleted from the store, which happens once newer
    /// manifests no longer refer to it.
    pub fn is_gone(&self) -> bool {
        match self {
            Self::Store(error) => matches!(error, StoreError::NotFound { .. }),
            // A missing object has the same code as a corrupt one.
            Self::Engine(ax_engine::EngineError::NotLoaded(cause)) => {
                cause.code == Code::SegmentCorrupt
            }
            _ => false,
        }
    }

    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::Store(error) => error.code(),
            Self::Engine(error) => error.code(),
            Self::Disk { source, .. } => match source.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Code::StoreFull,
                _ => Code::Internal,
            },
            Self::Task(fault) => fault.code,
        }
    }
}

/// Returns a function for `map_err` that builds [`CacheError::Disk`].
pub(super) fn disk(path: &Path) -> impl FnOnce(io::Error) -> CacheError {
    let path = path.to_owned();
    move |source| CacheError::Disk { path, source }
}
