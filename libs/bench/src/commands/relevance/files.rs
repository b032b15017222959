//! Writes the files of `ax perf relevance`.

use super::error::{Result, unusable};
use std::path::Path;

/// Writes a file atomically, by writing a temporary file and renaming it.
pub fn write(path: &Path, bytes: &[u8]) -> Result<()> {
    let fresh = path.with_extension("new");
    let written = std::fs::write(&fresh, bytes).and_then(|()| std::fs::rename(&fresh, path));
    written.map_err(|error| unusable(path, &error))
}
