//! Resolved ingest settings. Configuration files and environment variables are read elsewhere.

use ax_content::Filter;
use ax_git::source::Access;
use std::{path::PathBuf, time::Duration};

/// Limits and intervals for the ingest role.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IngestConfig {
    /// Directory for mirrors of remotes and cached listings of plain directories.
    pub data_dir: PathBuf,
    /// Directories to skip, in addition to `data_dir`, when scanning a plain directory. The
    /// cluster's own data would otherwise change on every scan.
    pub exclude: Vec<PathBuf>,
    /// Maximum file size, in bytes. Larger files are not read, and are listed as too large.
    pub max_file_bytes: u64,
    /// Maximum inline text per change, in bytes. Texts that do not fit go to the object store.
    pub inline_limit_bytes: usize,
    /// Size at which a batch of changes is sent, in bytes, including texts in the object store.
    pub batch_bytes: usize,
    /// Maximum number of unacknowledged batches.
    pub max_batches_in_flight: usize,
    /// Memory budget for text being read, encoded or sent, across all repositories, in bytes.
    pub buffer_bytes: usize,
    /// Number of threads per emission that read and decode files.
    pub readers: usize,
    /// Number of shards to spread a repository over, unless its registration overrides it.
    pub default_spread: u32,
    /// Maximum number of indexed branches per repository. The rest are listed as omitted.
    pub max_branches: usize,
    /// Whether history may be indexed. If not, existing history indexes are deleted.
    pub allows_history: bool,
    /// Whether the contents of submodules are indexed.
    pub submodules: bool,
    /// Hosts that submodules may be fetched from, in addition to the repository's own host.
    pub submodule_hosts: Vec<String>,
    /// Maximum number of tree entries read per import. Guards against maliciously nested trees.
    pub max_entries: u64,
    /// A new plain directory with more files than this is previewed before it is scanned.
    pub preview_above_files: u64,
    /// Polling interval for local repositories.
    pub local_poll: Duration,
    /// Polling interval for remotes, unless the registration overrides it.
    pub remote_poll: Duration,
    /// Whether `remote_poll` was set explicitly. If not, connections may poll less often.
    pub is_remote_poll_fixed: bool,
    /// Retry delay after the first failure. It doubles with each further failure.
    pub retry_first: Duration,
    /// Maximum retry delay.
    pub retry_max: Duration,
    /// Maximum number of concurrent imports and other large emissions.
    pub max_concurrent: usize,
    /// How long to retry a failed append before requeueing the repository.
    pub append_retry_for: Duration,
    /// Timeout for a clone or fetch.
    pub fetch_timeout: Duration,
    /// Settings for connecting to remotes.
    pub access: Access,
    /// Secrets for push webhooks.
    pub webhooks: WebhookSecrets,
    /// Content filters applied to every text.
    pub filter: Filter,
}

impl IngestConfig {
    /// Returns the settings that the git reader needs.
    pub fn source_config(&self) -> ax_git::SourceConfig {
        ax_git::SourceConfig {
            data_dir: self.data_dir.clone(),
            exclude: self.exclude.clone(),
            max_file_bytes: self.max_file_bytes,
            submodules: self.submodules,
            submodule_hosts: self.submodule_hosts.clone(),
            fetch_timeout: self.fetch_timeout,
            access: self.access.clone(),
            paths: Default::default(),
        }
    }
}

impl Default for IngestConfig {
    fn default() -> Self {
        Self {
            data_dir: PathBuf::from("ingest"),
            exclude: Vec::new(),
            max_file_bytes: 64 << 20,
            inline_limit_bytes: 512 << 10,
            batch_bytes: 1 << 20,
            max_batches_in_flight: 4,
            buffer_bytes: 32 << 20,
            readers: 2,
            default_spread: 4,
            max_branches: 16,
            allows_history: true,
            submodules: true,
            submodule_hosts: Vec::new(),
            max_entries: 50_000_000,
            preview_above_files: 50_000,
            local_poll: Duration::from_millis(500),
            remote_poll: Duration::from_secs(60),
            is_remote_poll_fixed: false,
            retry_first: Duration::from_secs(1),
            retry_max: Duration::from_secs(300),
            max_concurrent: 2,
            append_retry_for: Duration::from_secs(60),
            fetch_timeout: Duration::from_secs(3600),
            access: Access::default(),
            webhooks: WebhookSecrets::default(),
            filter: Filter::default(),
        }
    }
}

/// The secrets that webhooks may use. Without any, all webhooks are rejected.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct WebhookSecrets(pub Vec<String>);

impl std::fmt::Debug for WebhookSecrets {
    /// Prints only the number of secrets, to keep them out of logs.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("WebhookSecrets").field(&self.0.len()).finish()
    }
}
