//! Reads and writes files, with errors that name the path.

use ax_model::{Code, CodedError};
use std::{fmt::Display, path::Path};

/// Returns a function that converts an error into a `CodedError` that names `path`.
pub(crate) fn file_error<E: Display>(path: &Path) -> impl Fn(E) -> CodedError {
    move |error| CodedError::new(Code::PluginInvalid, format!("{}: {error}", path.display()))
}

/// Reads a text file in any of the encodings that editors commonly save.
pub(crate) fn read_text(path: &Path) -> Result<String, CodedError> {
    ax_model::decode_saved_text(std::fs::read(path).map_err(file_error(path))?)
        .map_err(file_error(path))
}

/// Writes a file, creating its parent directories if necessary.
pub(crate) fn write(path: &Path, bytes: impl AsRef<[u8]>) -> Result<(), CodedError> {
    let folder = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    folder.and_then(|()| std::fs::write(path, bytes)).map_err(file_error(path))
}
