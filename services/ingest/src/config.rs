//! Resolved settings of ingest. Files and variables are read elsewhere.

use crate::{Filter, source::Access};
use std::{path::PathBuf, time::Duration};

/// Limits and intervals of the ingest role.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IngestConfig {
    /// Folder for mirrors of remotes and for the listings of plain directories.
    pub data_dir: PathBuf,
    /// Folders that are never read as part of a plain directory, besides `data_dir`. The cluster's own data would
    /// change with each scan.
    pub exclude: Vec<PathBuf>,
    /// Files of more bytes are not read, but listed as too large.
    pub max_file_bytes: u64,
    /// Most bytes of text in one change. The rest of its texts goes to the object store.
    pub inline_limit_bytes: usize,
    /// Size at which a batch of changes is sent, in bytes.
    pub batch_bytes: usize,
    /// Most batches that are sent and not yet acknowledged.
    pub max_batches_in_flight: usize,
    /// Memory for the texts of all repositories, in bytes: read, encoded or in flight.
    pub buffer_bytes: usize,
    /// Threads that read and decode files, for each emission.
    pub readers: usize,
    /// Number of shards that a repository is spread over, unless its registration sets one.
    pub default_spread: u32,
    /// Most indexed branches of a repository. Further ones are listed as left out.
    pub max_branches: usize,
    /// Whether the contents of submodules are indexed.
    pub submodules: bool,
    /// Servers that submodules may be fetched from, besides that of the repository itself.
    pub submodule_hosts: Vec<String>,
    /// Most tree entries that one import reads, so that a maliciously nested repository cannot cost more.
    pub max_entries: u64,
    /// Time between two checks of a repository on this machine.
    pub local_poll: Duration,
    /// Time between two fetches of a remote, unless its registration sets one.
    pub remote_poll: Duration,
    /// Wait after the first failure. It doubles with each further one.
    pub retry_first: Duration,
    /// Longest wait after failures.
    pub retry_max: Duration,
    /// Most imports and other large emissions at the same time.
    pub max_concurrent: usize,
    /// How long a refused append is retried, before the repository goes back to the queue.
    pub append_retry_for: Duration,
    /// Longest clone or fetch.
    pub fetch_timeout: Duration,
    /// How remotes are reached.
    pub access: Access,
    /// Secrets of push webhooks.
    pub webhooks: WebhookSecrets,
    /// What texts go through.
    pub filter: Filter,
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
            submodules: true,
            submodule_hosts: Vec::new(),
            max_entries: 50_000_000,
            local_poll: Duration::from_millis(500),
            remote_poll: Duration::from_secs(60),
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

/// Shared secrets of push webhooks for each kind of code host. With several, any of them is accepted, so that a secret
/// can be changed without losing a push. Without a secret, a host's webhooks are refused.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct WebhookSecrets {
    /// Keys of GitHub's `X-Hub-Signature-256`.
    pub github: Vec<String>,
    /// Values of GitLab's `X-Gitlab-Token`, or its signing tokens.
    pub gitlab: Vec<String>,
    /// Keys of Gitea's `X-Gitea-Signature`.
    pub gitea: Vec<String>,
    /// Keys of Bitbucket's `X-Hub-Signature`.
    pub bitbucket: Vec<String>,
}

impl std::fmt::Debug for WebhookSecrets {
    /// Writes only counts, so that no secret gets into a log.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("WebhookSecrets")
            .field("github", &self.github.len())
            .field("gitlab", &self.gitlab.len())
            .field("gitea", &self.gitea.len())
            .field("bitbucket", &self.bitbucket.len())
            .finish()
    }
}
