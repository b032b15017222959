//! The resolved configuration of a query node. This module reads no files or environment variables.

use ax_auth::AccessSettings;
use ax_http_api::{KeepAlive, storage::DataDirectory};
use ax_plugins::Plugins;
use ax_search::{
    hedge::HedgeRule, placement::PlacementRules, query_log::QueryLogRules, root::RequestLimits,
};
use ax_shard_cache::{result_cache::ResultRules, scrub::ScrubRules};
use ax_store::LocalSegmentSources;
use std::{net::SocketAddr, path::PathBuf, time::Duration};

/// The settings of a query node. The defaults suit a single small machine.
#[derive(Debug, Clone)]
pub struct QueryConfig {
    /// Unique ID of this run of the process.
    pub node_id: String,
    /// HTTP listen address. `None` disables the HTTP listener.
    pub http: Option<SocketAddr>,
    /// Extra listen address that serves `/metrics` without authentication. If `None`, metrics are
    /// served only on `http`.
    pub metrics: Option<SocketAddr>,
    /// gRPC listen address, for the `Search` and `Leaf` services. `None` disables gRPC.
    pub grpc: Option<SocketAddr>,
    /// Advertised gRPC URL, such as `http://10.0.0.7:7081`. If empty, the bound address is used.
    pub advertise_grpc: String,
    /// Authentication and authorisation settings.
    pub access: AccessSettings,
    /// The targets that monitors may use, or `None` if this node delivers no events.
    pub monitors: Option<ax_monitors::MonitorSettings>,
    /// The embedding and chat models.
    pub models: std::sync::Arc<ax_llm::Models>,
    /// Allowed origins for requests to `/mcp`.
    pub mcp_origins: Vec<String>,
    /// Advertised HTTP URL. If empty, the bound address is used.
    pub advertise_http: String,
    /// Number of shards that the cluster was initialised with.
    pub shards: u32,
    /// Whether to serve every shard locally and never query other nodes, regardless of membership.
    pub local_only: bool,
    /// Whether the node registers as a cluster member, so that drains and generation switches take
    /// it into account.
    pub is_member: bool,
    /// Relative capacity of this node, used for shard placement.
    pub weight: u32,
    /// ID of the data directory, used for shard placement. If empty, `node_id` is used.
    pub disk: String,
    /// Availability zone, or empty if it is unknown.
    pub zone: String,
    /// Shard placement rules: the number of replicas and the allowed load imbalance.
    pub placement: PlacementRules,
    /// TTL of the membership lease.
    pub member_ttl: Duration,
    /// The directory whose disk usage `/api/v1/storage` reports. Defaults to `cache_dir`.
    pub data_directory: DataDirectory,
    /// Directory of the segment cache.
    pub cache_dir: PathBuf,
    /// Directory for the latest manifest of each shard, which lets the node start while the object
    /// store is unavailable. `None` disables this. Each store needs its own directory.
    pub manifest_dir: Option<PathBuf>,
    /// Maximum size of the segment cache, in bytes. Larger shards are read on demand.
    pub cache_bytes: u64,
    /// Directories of other roles on this machine. The cache links to their segments instead of
    /// downloading them.
    pub local_sources: LocalSegmentSources,
    /// Result cache settings.
    pub results: ResultRules,
    /// File of ranking parameters. If `None`, the defaults are used.
    pub ranking_file: Option<PathBuf>,
    /// The plugin host, which provides rankers, commands and the registry. `None` disables plugins.
    pub plugins: Option<Plugins>,
    /// Query log settings.
    pub query_log: QueryLogRules,
    /// Settings for scrubbing, which re-verifies open segments to detect corruption.
    pub scrub: ScrubRules,
    /// Interval for polling the store for new manifests, in case publish notifications are missed.
    /// Each poll makes one list request per open shard.
    pub poll: Duration,
    /// How long the store may be unavailable, or a shard's indexer stalled, before responses mark
    /// the shard as stale. The next refresh makes up for shorter outages.
    pub stale_after: Duration,
    /// How long ingest may be down or failing before responses report it. `None` if the node runs without ingest.
    pub ingest_grace: Option<Duration>,
    /// The maximum age of a standby region's permissions. `None` if the cluster follows no primary.
    pub standby_max_age: Option<Duration>,
    /// How long a shard that is not placed on this node stays open after its last request.
    pub idle: Duration,
    /// Request limits.
    pub limits: RequestLimits,
    /// Maximum number of concurrent engine searches. Further searches are queued.
    pub max_searches: usize,
    /// Maximum number of queued engine searches. Further searches are rejected with `AX-A008`. The
    /// default covers all of this node's own requests, so that the leaf never rejects a search that
    /// the root admitted.
    pub max_waiting: usize,
    /// When to send a hedged request to a second replica.
    pub hedge: HedgeRule,
    /// Timeout for connecting to another node.
    pub connect_timeout: Duration,
    /// How long a node is tried last after it refuses a connection.
    pub penalty: Duration,
    /// Keep-alive timeouts for HTTP connections.
    pub keep_alive: KeepAlive,
    /// How long the node keeps serving at shutdown, with `/readyz` failing, before its listeners
    /// close.
    ///
    /// The default exceeds the 6 s that HAProxy needs to remove a server. It also keeps
    /// `drain + grace + 5 s` (for the process to exit) under 30 s, after which Kubernetes kills the
    /// process.
    pub drain: Duration,
    /// How long in-flight requests have to finish after the listeners close.
    pub grace: Duration,
}

impl QueryConfig {
    /// Returns the default configuration for a cluster of `shards` shards, with the cache in
    /// `cache_dir`.
    pub fn new(node_id: impl Into<String>, shards: u32, cache_dir: impl Into<PathBuf>) -> Self {
        let cores = std::thread::available_parallelism().map_or(2, usize::from);
        let cache_dir = cache_dir.into();
        Self {
            node_id: node_id.into(),
            http: None,
            metrics: None,
            grpc: None,
            access: AccessSettings::default(),
            monitors: None,
            models: Default::default(),
            mcp_origins: Vec::new(),
            advertise_grpc: String::new(),
            advertise_http: String::new(),
            shards,
            local_only: false,
            is_member: true,
            weight: 1,
            disk: String::new(),
            zone: String::new(),
            placement: PlacementRules::default(),
            member_ttl: Duration::from_secs(5),
            manifest_dir: Some(cache_dir.join("manifests")),
            data_directory: DataDirectory::new(cache_dir.clone()),
            cache_dir,
            cache_bytes: 16 << 30,
            local_sources: LocalSegmentSources::default(),
            results: ResultRules::default(),
            ranking_file: None,
            plugins: None,
            query_log: QueryLogRules::default(),
            scrub: ScrubRules::default(),
            poll: Duration::from_secs(5),
            stale_after: Duration::from_secs(15),
            ingest_grace: None,
            standby_max_age: None,
            idle: Duration::from_secs(600),
            limits: RequestLimits::default(),
            max_searches: cores * 2,
            max_waiting: waiting_for(&RequestLimits::default(), shards),
            hedge: HedgeRule::default(),
            connect_timeout: Duration::from_millis(500),
            penalty: Duration::from_secs(5),
            keep_alive: KeepAlive::default(),
            drain: Duration::from_secs(10),
            grace: Duration::from_secs(10),
        }
    }
}

/// Returns the queue size for a leaf: one search per shard for each request that the local root
/// admits, and at least 1,024 to leave room for requests from other roots.
pub fn waiting_for(limits: &RequestLimits, shards: u32) -> usize {
    limits.max_requests.saturating_mul(shards as usize).max(1024)
}
