//! Deletes directories in the data directory.

use crate::IngestError;
use ax_git::SourceError;
use std::{
    io::{self, ErrorKind},
    path::Path,
};

/// Deletes a directory if it exists, and logs any failure.
pub(crate) async fn delete_folder(folder: &Path) -> Result<(), IngestError> {
    // If the process dies midway, the rest of a mirror must not be mistaken for a repository.
    _ = tokio::fs::remove_file(folder.join("HEAD")).await;
    match tokio::fs::remove_dir_all(folder).await {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            tracing::warn!(folder = %folder.display(), %error, "cannot delete directory");
            Err(disk_error(folder, &error))
        }
        _ => Ok(()),
    }
}

pub(crate) fn disk_error(path: &Path, error: &io::Error) -> IngestError {
    IngestError::Source(SourceError::Disk(format!("{}: {error}", path.display())))
}
