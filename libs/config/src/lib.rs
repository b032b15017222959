//! Configuration in two stages: a raw table from the file and `AX_` variables ([`raw`]), then the
//! resolved and validated [`Config`]. Unknown keys are refused with the nearest known one, and no
//! setting lives only in a variable.

pub mod address;
mod check;
mod connections;
mod coordination;
mod plugins;
mod raw;
mod secret_files;
pub mod secrets;

pub use coordination::CoordinationConfig;
pub use raw::{load, load_with_defaults, variables};

use ax_query_node_auth::{
    AccessSection, AccessSettings, CodeHostSection, OidcSection, ProxySection,
};
use ax_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, path::PathBuf};

/// The settings of all roles. `ax config show` prints them with the defaults filled in.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[derive(Default)]
pub struct Config {
    /// The shape of the cluster.
    pub cluster: ClusterConfig,
    /// API keys, by name.
    pub keys: BTreeMap<String, ax_access::DeclaredKey>,
    /// Who gets in.
    pub access: AccessSection,
    /// The provider at which people sign in.
    pub oidc: OidcSection,
    /// A proxy that says who people are.
    pub proxy: ProxySection,
    /// Roles, and who reads what, by name.
    pub grants: BTreeMap<String, ax_proto::access::Grant>,
    /// Code hosts whose own permissions count, by name.
    pub code_hosts: BTreeMap<String, CodeHostSection>,
    /// The change stream.
    pub changes: ChangesConfig,
    /// Leases, elections and small facts.
    pub coordination: CoordinationConfig,
    /// Segments, manifests and large blobs.
    pub store: StoreSection,
    /// Reading repositories.
    pub ingest: IngestSection,
    /// Code hosts whose repositories are indexed, by name.
    pub connections: BTreeMap<String, ax_proto::connections::ConnectionSettings>,
    /// Building segments.
    pub indexer: IndexerSection,
    /// Assigning shards.
    pub coordinator: CoordinatorSection,
    /// Answering queries.
    pub query: QuerySection,
    /// The log of queries to a query node.
    pub query_log: QueryLogSection,
    /// What plugins may do.
    pub plugins: ax_plugins::Policy,
    /// Logs, metrics and traces.
    pub telemetry: TelemetryConfig,
}

impl Config {
    /// The sections that say who gets in, and to what.
    pub fn access_settings(&self) -> AccessSettings {
        let Self { access, oidc, proxy, grants, code_hosts, .. } = self.clone();
        AccessSettings { access, oidc, proxy, grants, code_hosts }
    }
}

/// `[cluster]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClusterConfig {
    /// Number of partitions, and of the first generation's shards; fixed once the cluster is formed.
    pub shards: u32,
    /// Name of this process among its peers; empty takes the role's.
    pub node: String,
    /// Folder for what a process keeps on its own disk.
    pub data: PathBuf,
    /// Lease of a member, in milliseconds: a process that died counts as gone after this.
    pub lease_ttl_ms: u64,
    /// Token that whatever changes something must show; empty lets everybody.
    pub admin_token: String,
    /// File with that token.
    pub admin_token_file: String,
    /// PEM file of the authorities whose nodes are trusted; with it, nodes speak mutual TLS.
    pub ca_file: String,
    /// PEM file with this node's certificate.
    pub certificate_file: String,
    /// PEM file with its key.
    pub key_file: String,
}

/// `[changes]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ChangesConfig {
    /// `kafka`, or `embedded` for everything in one process.
    pub backend: String,
    /// Brokers, as in `10.0.0.1:9092,10.0.0.2:9092`.
    pub bootstrap: String,
    /// Topic, created when it is missing.
    pub topic: String,
    /// Replicas of each partition when the topic is created; zero means three, or as many as there are brokers.
    pub replication: u32,
    /// Whether connections are encrypted; naming one of the files below says so, too.
    pub tls: bool,
    /// PEM file of the authorities to trust; empty takes the system's.
    pub ca_file: String,
    /// PEM file with a certificate of ours, where brokers want one.
    pub certificate_file: String,
    /// PEM file with its key.
    pub key_file: String,
    /// How we say who we are: `plain`, `scram-sha-256`, `scram-sha-512` or `oauthbearer`; empty does not.
    pub sasl: String,
    /// User, or the client's id for `oauthbearer`.
    pub username: String,
    /// Its password, or the client's secret.
    pub password: String,
    /// File with the password.
    pub password_file: String,
    /// Where tokens for `oauthbearer` come from.
    pub token_url: String,
    /// What the tokens are to be good for.
    pub token_scope: String,
    /// Further librdkafka settings by their own names, as in `socket.timeout.ms`.
    pub kafka: BTreeMap<String, String>,
}

/// `[store]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StoreSection {
    /// `s3://bucket/prefix`, `az://container/prefix`, `gs://bucket/prefix` or `file:///folder`; empty means a folder under
    /// `cluster.data`.
    pub url: String,
    /// Endpoint of a service that is not the cloud's own, as in `http://10.0.0.1:9000`.
    pub endpoint: String,
    /// Region; empty takes `AWS_REGION`, or else `us-east-1`.
    pub region: String,
    /// Access key; empty takes the identity of the workload or machine.
    pub access_key: String,
    /// File with the access key.
    pub access_key_file: String,
    /// Secret key, or the key of an Azure account.
    pub secret_key: String,
    /// File with the secret key.
    pub secret_key_file: String,
    /// What belongs to an access key that lasts for some hours.
    pub session_token: String,
    /// File with the session token.
    pub session_token_file: String,
    /// Whether the bucket is a part of the server's name, and not of the path.
    pub virtual_hosted: bool,
    /// Key of AWS KMS to encrypt with; empty leaves it to the bucket.
    pub kms_key: String,
    /// Storage account at Azure.
    pub account: String,
    /// File with the key of a service account at Google.
    pub credentials_file: String,
    /// `zstd`, or `none`: whether segments and large blobs are packed when they are written.
    pub compression: String,
    /// Level of zstd, 1 to 19.
    pub compression_level: u32,
    /// Old manifests are kept at least this long, in seconds, so that slow readers still find their segments.
    pub keep_seconds: u64,
    /// How far back a restore to a point in time reaches, in seconds.
    pub retention_seconds: u64,
    /// URLs of other stores that may be used, for copies of snapshots and for generations.
    pub others: Vec<String>,
    /// Segments that no manifest names are kept at least this long after their upload, in seconds.
    pub orphan_grace_seconds: u64,
    /// Longest time to connect to the object store, in milliseconds.
    pub connect_ms: u64,
    /// Longest silence of the object store within a request, in seconds; a request with a body gets more, by its length.
    pub request_seconds: u64,
    /// How long a request is retried that the object store refuses for the moment, in seconds.
    pub retry_seconds: u64,
    /// Longest time to complete a large upload, in seconds. No other request may take longer.
    pub completion_seconds: u64,
}

/// `[ingest]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct IngestSection {
    /// Address for push webhooks and metrics.
    pub listen: String,
    /// Shortest time between two checks of a local repository, in milliseconds.
    pub poll_local_ms: u64,
    /// Time between two fetches of a remote repository, in seconds.
    pub poll_remote_seconds: u64,
    /// Largest file whose text is searchable, in bytes.
    pub max_file_bytes: u64,
    /// Most branches per repository; HEAD's comes first, then the most recently committed.
    pub max_branches: u32,
    /// Whether the contents of submodules are searchable; those of remotes are fetched for it.
    pub submodules: bool,
    /// Servers that submodules may be fetched from, besides that of the repository itself.
    pub submodule_hosts: Vec<String>,
    /// Whether the search page may show earlier versions, history and blame.
    pub history: bool,
    /// Number of shards over which a repository's paths are spread.
    pub spread: u32,
    /// Clones and large imports at the same time.
    pub concurrency: u32,
    /// Secret of push webhooks; empty refuses them all.
    pub webhook_secret: String,
    /// File with that secret.
    pub webhook_secret_file: String,
    /// Command to use instead of `ssh` for remotes, as in `ssh -i /etc/ax/key`; empty takes git's own settings.
    pub ssh_command: String,
    /// PEM file of certificate authorities to trust for HTTPS remotes, besides the system's.
    pub ca_file: String,
    /// File of lines `https://user:token@host[/path]` for remotes that need credentials; read at each fetch.
    pub credentials_file: String,
    /// Longest silence of a remote before a fetch is given up, in seconds.
    pub silence_seconds: u64,
    /// Longest fetch, in seconds.
    pub fetch_seconds: u64,
}

/// `[indexer]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct IndexerSection {
    /// Address for metrics and health.
    pub listen: String,
    /// Whether definitions are extracted.
    pub symbols: bool,
    /// Longest time to extract the definitions of a new segment, on all cores, in milliseconds. If it would take
    /// longer, the segment is published without them, and they are added soon afterwards.
    pub symbols_within_ms: u64,
    /// Most bytes of text in a new segment.
    pub max_segment_text_bytes: u64,
    /// Time between two checks that the object store still has each shard, in seconds. 0 turns them off.
    pub check_store_seconds: u64,
}

/// `[coordinator]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CoordinatorSection {
    /// Address for metrics and health.
    pub listen: String,
    /// Time between two collections of garbage in the store, in seconds.
    pub collect_seconds: u64,
    /// Time between two searches for large texts that no change names any more, in seconds.
    pub collect_blobs_seconds: u64,
}

/// `[query]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct QuerySection {
    /// Address of the HTTP API and the search page.
    pub listen: String,
    /// PEM file with the certificate of that address; with it, it speaks HTTPS.
    pub certificate_file: String,
    /// PEM file with its key.
    pub key_file: String,
    /// Another address with `/metrics`, which needs no sign-in; empty for none.
    pub metrics_listen: String,
    /// Address of the gRPC services; port 0 picks a free one.
    pub grpc_listen: String,
    /// URL by which other nodes reach this one's gRPC services, as in `http://10.0.0.7:7081`; empty takes the
    /// listener's address.
    pub advertise: String,
    /// URLs of the ingest processes, which are asked for earlier versions, history and blame.
    pub history_urls: Vec<String>,
    /// Origins that requests to `/mcp` may have.
    pub mcp_origins: Vec<String>,
    /// Whether it searches every shard itself, and is asked by no other node.
    pub local_only: bool,
    /// Most bytes of segments kept on the local disk.
    pub cache_bytes: u64,
    /// Most bytes of answers cached in memory for repeated queries; zero caches none.
    pub result_cache_bytes: u64,
    /// A cached answer expires after so many seconds.
    pub result_cache_seconds: u64,
    /// File of the ranking's parameters, read again when it changes; empty takes the defaults.
    pub ranking_file: String,
    /// Number of nodes that keep each shard open.
    pub replicas: u32,
    /// Timeout of a query that sets none, in milliseconds.
    pub timeout_ms: u64,
    /// Searches of shards at the same time; zero means twice the cores.
    pub concurrency: u32,
    /// Time between two checks of the store for newer manifests, in milliseconds. A published change is
    /// visible after this at the latest, even if no hint of it comes. Each check lists every open shard.
    pub poll_ms: u64,
    /// Each segment in use is verified once in so many seconds, to find bits that flipped on the local disk; zero
    /// turns this off.
    pub scrub_seconds: u64,
    /// Most bytes that this verification reads per second.
    pub scrub_bytes_per_second: u64,
    /// How long ingest may be down or failing before responses report it, in seconds.
    pub ingest_grace_seconds: u64,
    /// Requests worked on at the same time; more wait.
    pub max_requests: u32,
    /// Requests that wait, each at most until its deadline; more are refused with `AX-A008`.
    pub max_queued: u32,
    /// A client that reads nothing of its answer for this long is cut off, in milliseconds.
    pub reader_timeout_ms: u64,
    /// Most bytes of all answers that wait to be read by their clients.
    pub answer_bytes: u64,
    /// An HTTP connection without a request is closed after this, in seconds. It must be longer than the load
    /// balancer's own time.
    pub keep_alive_seconds: u64,
    /// How long the node still answers searches after SIGTERM, while `/readyz` answers 503, in milliseconds.
    pub drain_ms: u64,
}

/// `[query_log]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct QueryLogSection {
    /// File of one JSON line per query; empty writes none.
    pub path: PathBuf,
    /// Size in bytes at which the file is rotated: it becomes `.1`, and older ones move up.
    pub max_bytes: u64,
    /// Number of rotated files to keep.
    pub keep: u32,
    /// Whether `/debug/queries` may be read.
    pub live: bool,
}

impl Default for ClusterConfig {
    fn default() -> Self {
        Self {
            shards: 4,
            node: String::new(),
            data: PathBuf::from("ax-data"),
            lease_ttl_ms: 3000,
            admin_token: String::new(),
            admin_token_file: String::new(),
            ca_file: String::new(),
            certificate_file: String::new(),
            key_file: String::new(),
        }
    }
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
            poll_remote_seconds: 60,
            max_file_bytes: 64 << 20,
            max_branches: 16,
            submodules: true,
            history: true,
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
            cache_bytes: 64 << 30,
            result_cache_bytes: 32 << 20,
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
            reader_timeout_ms: 30_000,
            answer_bytes: 1 << 30,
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
