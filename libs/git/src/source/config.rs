//! Settings for opening a source.

use crate::source::Access;
use ax_proto::cluster::PathRules;
use std::{path::PathBuf, time::Duration};

/// Settings for opening a source.
#[derive(Debug, Clone, Default)]
pub struct SourceConfig {
    /// Directory for mirrors of remotes and cached listings of plain directories.
    pub data_dir: PathBuf,
    /// Directories to skip, in addition to `data_dir`, when scanning a plain directory. The
    /// cluster's own data would otherwise change on every scan.
    pub exclude: Vec<PathBuf>,
    /// Maximum file size, in bytes. Larger files are not read, and are listed as too large.
    pub max_file_bytes: u64,
    /// Whether the contents of submodules are indexed.
    pub submodules: bool,
    /// Hosts that submodules may be fetched from, in addition to the repository's own host.
    pub submodule_hosts: Vec<String>,
    /// Timeout for a clone or fetch.
    pub fetch_timeout: Duration,
    /// Settings for connecting to remotes.
    pub access: Access,
    /// Rules that select the repository's files.
    pub paths: PathRules,
}
