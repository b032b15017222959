//! The configuration of all server roles: its schema, defaults, loading and validation.
//!
//! `load` reads a TOML file, applies `AX_` environment variables on top, reads secret files, and
//! returns a validated [`Config`]. An unknown key is an error that suggests the closest valid key.
//! Every setting can be given in the file; none exists only as a variable.

pub mod address;
mod check;
mod cluster;
mod connections;
mod coordination;
mod plugins;
mod raw;
mod secret_files;
pub mod secrets;
mod standby;
mod value_checks;

pub use cluster::ClusterConfig;
pub use coordination::CoordinationConfig;
pub use raw::{load, load_with_defaults, variables};
pub use standby::StandbySection;

use ax_auth::{AccessSection, AccessSettings, CodeHostSection, OidcSection, ProxySection};
use ax_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, path::PathBuf};

/// The settings for all roles. `ax config show` prints them with the defaults filled in.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[derive(Default)]
pub struct Config {
    /// Shard count, node identity and cluster security.
    pub cluster: ClusterConfig,
    /// API keys, by name.
    pub keys: BTreeMap<String, ax_access::DeclaredKey>,
    /// Sign-in and access control.
    pub access: AccessSection,
    /// The OpenID Connect provider for sign-in.
    pub oidc: OidcSection,
    /// The targets that monitors may use.
    pub monitors: ax_monitors::MonitorSettings,
    /// The endpoints of embedding and chat models.
    pub models: ax_llm::ModelSettings,
    /// Connections to code hosts, models and other outside services.
    pub outgoing: ax_outgoing::OutgoingSettings,
    /// An authenticating reverse proxy.
    pub proxy: ProxySection,
    /// Grants of roles and repository access, by name.
    pub grants: BTreeMap<String, ax_proto::access::Grant>,
    /// Code hosts whose permissions are enforced, by name.
    pub code_hosts: BTreeMap<String, CodeHostSection>,
    /// The change stream.
    pub changes: ChangesConfig,
    /// The coordination store, which holds leases, elections and cluster state.
    pub coordination: CoordinationConfig,
    /// The object store, which holds segments, manifests and large blobs.
    pub store: StoreSection,
    /// The ingest role, which reads repositories.
    pub ingest: IngestSection,
    /// Code hosts whose repositories are indexed, by name.
    pub connections: BTreeMap<String, ax_proto::connections::ConnectionSettings>,
    /// The indexer role, which builds segments.
    pub indexer: IndexerSection,
    /// The coordinator role, which assigns shards.
    pub coordinator: CoordinatorSection,
    /// The standby region.
    pub standby: StandbySection,
    /// The query role, which serves searches.
    pub query: QuerySection,
    /// The query log of a query node.
    pub query_log: QueryLogSection,
    /// Permissions and resource limits for plugins.
    pub plugins: ax_plugins::Policy,
    /// Logs, metrics and traces.
    pub telemetry: TelemetryConfig,
}

impl Config {
    /// Returns the sections that configure authentication and authorisation.
    pub fn access_settings(&self) -> AccessSettings {
        let Self { access, oidc, proxy, grants, code_hosts, .. } = self.clone();
        AccessSettings { access, oidc, proxy, grants, code_hosts }
    }
}

/// The `[changes]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ChangesConfig {
    /// `kafka`, or `embedded` (single process only).
    pub backend: String,
    /// Bootstrap brokers, such as `10.0.0.1:9092,10.0.0.2:9092`.
    pub bootstrap: String,
    /// Kafka topic, which is created if it does not exist.
    pub topic: String,
    /// Replication factor for a new topic. Zero means three, or the broker count if that is lower.
    pub replication: u32,
    /// Whether to use TLS. Setting `ca_file` or `certificate_file` also enables it.
    pub tls: bool,
    /// PEM file of trusted CAs. Defaults to the system's CAs.
    pub ca_file: String,
    /// PEM file with the client certificate, if the brokers require one.
    pub certificate_file: String,
    /// PEM file with the private key for `certificate_file`.
    pub key_file: String,
    /// SASL mechanism: `plain`, `scram-sha-256`, `scram-sha-512`, `oauthbearer`, or empty for none.
    pub sasl: String,
    /// SASL user name, or the client ID for `oauthbearer`.
    pub username: String,
    /// SASL password, or the client secret for `oauthbearer`.
    pub password: String,
    /// File that contains the password.
    pub password_file: String,
    /// OAuth token endpoint for `oauthbearer`.
    pub token_url: String,
    /// OAuth scope to request for `oauthbearer` tokens.
    pub token_scope: String,
    /// Additional librdkafka properties, such as `socket.timeout.ms`.
    pub kafka: BTreeMap<String, String>,
}

/// The `[store]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StoreSection {
    /// `s3://bucket/prefix`, `az://container/prefix`, `gs://bucket/prefix` or `file:///folder`.
    /// Defaults to a directory under `cluster.data`.
    pub url: String,
    /// Custom endpoint for a compatible storage service, such as `http://10.0.0.1:9000`.
    pub endpoint: String,
    /// S3 region. Defaults to `AWS_REGION`, or to `us-east-1` if that is not set.
    pub region: String,
    /// Access key. If empty, the identity of the workload or machine is used.
    pub access_key: String,
    /// File that contains the access key.
    pub access_key_file: String,
    /// Secret key, or the Azure storage account key.
    pub secret_key: String,
    /// File that contains the secret key.
    pub secret_key_file: String,
    /// Session token for temporary credentials.
    pub session_token: String,
    /// File that contains the session token.
    pub session_token_file: String,
    /// Whether to put the bucket in the host name instead of the path.
    pub virtual_hosted: bool,
    /// AWS KMS key for encryption. If empty, the bucket's default applies.
    pub kms_key: String,
    /// Azure storage account.
    pub account: String,
    /// File that contains a Google service account key.
    pub credentials_file: String,
    /// Compression for newly written segments and large blobs: `zstd` or `none`.
    pub compression: String,
    /// zstd compression level, from 1 to 19.
    pub compression_level: u32,
    /// Minimum retention of old manifests, in seconds, so that slow readers still find segments.
    pub keep_seconds: u64,
    /// Retention period for point-in-time restores, in seconds.
    pub retention_seconds: u64,
    /// URLs of additional stores that may hold snapshot copies and generations.
    pub others: Vec<String>,
    /// Minimum time from upload until an unreferenced segment is deleted, in seconds.
    pub orphan_grace_seconds: u64,
    /// Timeout for connecting to the object store, in milliseconds.
    pub connect_ms: u64,
    /// Idle timeout for a request, in seconds. Requests with a body get extra time based on size.
    pub request_seconds: u64,
    /// How long to retry a request after transient errors, in seconds.
    pub retry_seconds: u64,
    /// Timeout for completing a large upload, in seconds. Also caps every other request.
    pub completion_seconds: u64,
}

/// The `[ingest]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct IngestSection {
    /// Listen address for push webhooks and metrics.
    pub listen: String,
    /// Minimum interval between checks of a local repository, in milliseconds.
    pub poll_local_ms: u64,
    /// Interval between fetches of a remote repository, in seconds. Zero means automatic.
    pub poll_remote_seconds: u64,
    /// Maximum size of a file whose contents are indexed, in bytes.
    pub max_file_bytes: u64,
    /// Maximum branches per repository. The default branch is chosen first, then the most recent.
    pub max_branches: u32,
    /// Whether to index the contents of submodules. Submodules of remotes are fetched as needed.
    pub submodules: bool,
    /// Hosts that submodules may be fetched from, in addition to the repository's own host.
    pub submodule_hosts: Vec<String>,
    /// Whether readers may see earlier versions, commits, diffs and blame.
    pub history: bool,
    /// Address that serves history over mutual TLS, or empty for none.
    pub history_listen: String,
    /// Number of shards over which a repository's paths are spread.
    pub spread: u32,
    /// Maximum number of concurrent clones and large imports.
    pub concurrency: u32,
    /// Secret for verifying push webhooks. If empty, all webhooks are rejected.
    pub webhook_secret: String,
    /// File that contains the webhook secret.
    pub webhook_secret_file: String,
    /// SSH command for remotes, such as `ssh -i /etc/ax/key`. Defaults to git's own settings.
    pub ssh_command: String,
    /// PEM file of CAs to trust for HTTPS remotes, in addition to the system's CAs.
    pub ca_file: String,
    /// File of credentials, one `https://user:token@host[/path]` per line. Read on each fetch.
    pub credentials_file: String,
    /// Idle timeout for a fetch, in seconds.
    pub silence_seconds: u64,
    /// Maximum duration of a fetch, in seconds.
    pub fetch_seconds: u64,
}

/// The `[indexer]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct IndexerSection {
    /// Listen address for metrics and health checks.
    pub listen: String,
    /// Whether to extract symbol definitions.
    pub symbols: bool,
    /// Time budget for extracting a new segment's symbols on all cores, in milliseconds. If
    /// extraction would take longer, the segment is published first and gets its symbols later.
    pub symbols_within_ms: u64,
    /// Maximum amount of text in a new segment, in bytes.
    pub max_segment_text_bytes: u64,
    /// Interval between checks that each shard still exists in the store, in seconds. 0 disables.
    pub check_store_seconds: u64,
}

/// The `[coordinator]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CoordinatorSection {
    /// Listen address for metrics and health checks.
    pub listen: String,
    /// Interval between garbage collections of the object store, in seconds.
    pub collect_seconds: u64,
    /// Interval between scans for large blobs that no change references any more, in seconds.
    pub collect_blobs_seconds: u64,
}

/// The `[query]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct QuerySection {
    /// Listen address for the HTTP API and the web UI.
    pub listen: String,
    /// PEM file with the server certificate for `listen`. Enables HTTPS.
    pub certificate_file: String,
    /// PEM file with the private key for `certificate_file`.
    pub key_file: String,
    /// Optional extra listen address that serves `/metrics` without authentication.
    pub metrics_listen: String,
    /// Listen address for the gRPC services. Port 0 picks a free port.
    pub grpc_listen: String,
    /// URL that other nodes use to reach this node's gRPC services, such as `http://10.0.0.7:7081`.
    /// Defaults to the listener's address.
    pub advertise: String,
    /// URLs of the ingest processes that serve earlier versions, history and blame.
    pub history_urls: Vec<String>,
    /// Allowed origins for requests to `/mcp`.
    pub mcp_origins: Vec<String>,
    /// Whether this node searches all shards itself and receives no requests from other nodes.
    pub local_only: bool,
    /// Maximum size of the segment cache on the local disk, in bytes. Zero means half of the space
    /// that is available at startup.
    pub cache_bytes: u64,
    /// Maximum size of the in-memory result cache, in bytes. Zero disables the cache.
    pub result_cache_bytes: u64,
    /// Time after which a cached result expires, in seconds.
    pub result_cache_seconds: u64,
    /// File of ranking parameters, reloaded when it changes. If empty, the defaults are used.
    pub ranking_file: String,
    /// Number of nodes that keep each shard open.
    pub replicas: u32,
    /// Default query timeout, in milliseconds.
    pub timeout_ms: u64,
    /// Maximum number of concurrent shard searches. Zero means twice the number of cores.
    pub concurrency: u32,
    /// Interval between polls for new manifests, in milliseconds. Published changes become visible
    /// within this time even if no notification arrives. Each poll lists every open shard.
    pub poll_ms: u64,
    /// Interval at which each segment in use is verified, to detect corruption on the local disk,
    /// in seconds. Zero disables scrubbing.
    pub scrub_seconds: u64,
    /// Maximum read rate for scrubbing, in bytes per second.
    pub scrub_bytes_per_second: u64,
    /// How long ingest may be down or failing before responses report it, in seconds.
    pub ingest_grace_seconds: u64,
    /// Maximum number of concurrent requests. Additional requests are queued.
    pub max_requests: u32,
    /// Maximum number of queued requests. Each waits until its deadline at most, and additional
    /// requests are rejected with `AX-A008`.
    pub max_queued: u32,
    /// Lowers the built-in limits on the items that one request examines. 0 keeps them.
    pub work_limit: u32,
    /// How long a client may stop reading a response before it is disconnected, in milliseconds.
    pub reader_timeout_ms: u64,
    /// Maximum total size of the responses that clients have not read yet, in bytes.
    pub answer_bytes: u64,
    /// Idle timeout for HTTP connections, in seconds. Must exceed the load balancer's idle timeout.
    pub keep_alive_seconds: u64,
    /// How long to keep serving searches after SIGTERM, with `/readyz` at 503, in milliseconds.
    pub drain_ms: u64,
}

/// The `[query_log]` section.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct QueryLogSection {
    /// Log file, with one JSON line per query. If empty, no file is written.
    pub path: PathBuf,
    /// Size at which the log is rotated, in bytes. The newest rotated file has the suffix `.1`.
    pub max_bytes: u64,
    /// Number of rotated files to keep.
    pub keep: u32,
    /// Whether `/debug/queries` is enabled.
    pub live: bool,
}

impl Default for ChangesConfig {
    fn default() -> Self {
        Self {
            backend: "embedded".to_owned(),
            bootstrap: String::new(),
            topic: "ax.changes".to_owned(),
            replication: 0,
            tls: false,
            ca_file: String::new(),
            certificate_file: String::new(),
            key_file: String::new(),
            sasl: String::new(),
            username: String::new(),
            password: String::new(),
            password_file: String::new(),
            token_url: String::new(),
            token_scope: String::new(),
            kafka: BTreeMap::new(),
        }
    }
}

impl Default for StoreSection {
    fn default() -> Self {
        Self {
            url: String::new(),
            endpoint: String::new(),
            region: String::new(),
            access_key: String::new(),
            access_key_file: String::new(),
            secret_key: String::new(),
            secret_key_file: String::new(),
            session_token: String::new(),
            session_token_file: String::new(),
            virtual_hosted: false,
            kms_key: String::new(),
            account: String::new(),
            credentials_file: String::new(),
            compression: "zstd".to_owned(),
            compression_level: 3,
            keep_seconds: 600,
            retention_seconds: 7 * 86_400,
            others: Vec::new(),
            orphan_grace_seconds: 24 * 3600,
            connect_ms: 2_000,
            request_seconds: 10,
            retry_seconds: 10,
            completion_seconds: 15 * 60,
        }
    }
}

impl Default for IngestSection {
    fn default() -> Self {
        Self {
            listen: "127.0.0.1:7083".to_owned(),
            poll_local_ms: 500,
            poll_remote_seconds: 0,
            max_file_bytes: 64 << 20,
            max_branches: 16,
            submodules: true,
            history: true,
            history_listen: String::new(),
            submodule_hosts: Vec::new(),
            spread: 4,
            concurrency: 2,
            webhook_secret: String::new(),
            webhook_secret_file: String::new(),
            ssh_command: String::new(),
            ca_file: String::new(),
            credentials_file: String::new(),
            silence_seconds: 60,
            fetch_seconds: 3600,
        }
    }
}

impl Default for IndexerSection {
    fn default() -> Self {
        Self {
            listen: "127.0.0.1:7084".to_owned(),
            symbols: true,
            symbols_within_ms: 50,
            max_segment_text_bytes: 64 << 20,
            check_store_seconds: 30,
        }
    }
}

impl Default for CoordinatorSection {
    fn default() -> Self {
        Self {
            listen: "127.0.0.1:7085".to_owned(),
            collect_seconds: 60,
            collect_blobs_seconds: 7 * 86_400,
        }
    }
}

impl Default for QuerySection {
    fn default() -> Self {
        Self {
            listen: "127.0.0.1:7080".to_owned(),
            certificate_file: String::new(),
            key_file: String::new(),
            metrics_listen: String::new(),
            grpc_listen: "127.0.0.1:7081".to_owned(),
            advertise: String::new(),
            history_urls: Vec::new(),
            mcp_origins: Vec::new(),
            local_only: false,
            cache_bytes: 0,
            result_cache_bytes: ax_common::MemoryUse::Results.num_bytes(),
            result_cache_seconds: 300,
            ranking_file: String::new(),
            replicas: 2,
            timeout_ms: 10_000,
            concurrency: 0,
            poll_ms: 5_000,
            scrub_seconds: 3_600,
            ingest_grace_seconds: 30,
            scrub_bytes_per_second: 64 << 20,
            max_requests: 256,
            max_queued: 4096,
            work_limit: 0,
            reader_timeout_ms: 30_000,
            answer_bytes: ax_common::MemoryUse::Responses.num_bytes(),
            keep_alive_seconds: 3660,
            drain_ms: 10_000,
        }
    }
}

impl Default for QueryLogSection {
    fn default() -> Self {
        Self { path: PathBuf::new(), max_bytes: 64 << 20, keep: 4, live: false }
    }
}
