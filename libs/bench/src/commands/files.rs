//! Files that commands read and write.

use super::error::PerfError;
use clap::Args;
use std::path::{Path, PathBuf};

/// Files for a result.
#[derive(Debug, Clone, Default, Args)]
pub struct OutputArgs {
    /// Write everything as JSON, for `compare`.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Write a report with plots: one HTML file that needs no other.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

/// Writes a file, and reports it on standard error.
pub fn write(path: &Path, text: &str) -> Result<(), PerfError> {
    std::fs::write(path, text)
        .map_err(|error| PerfError::Other(format!("cannot write {}: {error}", path.display())))?;
    eprintln!("wrote {}", path.display());
    Ok(())
}

/// Writes the files that the options ask for.
pub fn write_outputs(
    output: &OutputArgs,
    json: &impl serde::Serialize,
    html: impl FnOnce() -> String,
) -> Result<(), PerfError> {
    if let Some(path) = &output.json {
        let text = serde_json::to_string(json).map_err(|e| PerfError::Other(e.to_string()))?;
        write(path, &text)?;
    }
    output.html.as_deref().map_or(Ok(()), |path| write(path, &html()))
}
