//! Read-only memory mapping of files.

use crate::{EngineError, Result};
use std::{io, path::Path};
use tantivy::directory::{Directory, MmapDirectory, OwnedBytes};

/// Maps the file at `path`. The mapping lives as long as any clone or slice of the result.
///
/// Uses tantivy's directory for the mapping, so that this crate needs no unsafe code. This is sound
/// because a segment is written under a temporary name, renamed when complete, and after that only
/// ever unlinked, never modified. The exception is a partial file, whose ranges change only while
/// they are not pinned; see `layout::on_demand`.
pub(crate) fn map_file(path: &Path) -> Result<OwnedBytes> {
    let fail = |error: io::Error| EngineError::Io { path: path.to_owned(), source: error };
    let (Some(folder), Some(name)) = (path.parent(), path.file_name()) else {
        return Err(fail(io::ErrorKind::InvalidInput.into()));
    };
    let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
    let folder = MmapDirectory::open(folder).map_err(|error| fail(io::Error::other(error)))?;
    let file = folder.get_file_handle(Path::new(name)).map_err(|e| fail(io::Error::other(e)))?;
    file.read_bytes(0..file.len()).map_err(fail)
}
