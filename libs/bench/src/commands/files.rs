//! Writes the output files of the benchmark commands.

use super::error::PerfError;
use clap::Args;
use std::path::{Path, PathBuf};

/// Options that select the output files.
#[derive(Debug, Clone, Default, Args)]
pub struct OutputArgs {
    /// Write the full results to this file as JSON. `ax perf compare` reads the results of runs in
    /// this format.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Write a self-contained HTML report with plots to this file.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

/// Writes a file and prints its path to standard error.
pub fn write(path: &Path, text: &str) -> Result<(), PerfError> {
    std::fs::write(path, text)
        .map_err(|error| PerfError::Other(format!("cannot write {}: {error}", path.display())))?;
    eprintln!("wrote {}", path.display());
    Ok(())
}

/// Writes the JSON and HTML files that `output` selects.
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
