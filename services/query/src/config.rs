//! The configuration of a query node, as resolved values: no files and no environment.

use ax_plugins::Plugins;
use ax_query_node_auth::AccessSettings;
use ax_query_node_http::KeepAlive;
use ax_query_node_search::{
    hedge::HedgeRule, placement::PlacementRules, query_log::QueryLogRules,
    result_cache::ResultRules, root::RequestLimits, scrub::ScrubRules,
};
use ax_store::LocalSegmentSources;
use std::{net::SocketAddr, path::PathBuf, time::Duration};

/// Everything that shapes a query node. The defaults fit one small machine.
#[derive(Debug, Clone)]
pub struct QueryConfig {
    /// Unique id of this run of the process.
    pub node_id: String,
    /// Where to serve HTTP; `None` serves none.
    pub http: Option<SocketAddr>,
    /// Where to serve `/metrics` to anybody; `None` for nowhere but `http`.
    pub metrics: Option<SocketAddr>,
    /// Where to serve gRPC (`Search` and `Leaf`); `None` serves none.
    pub grpc: Option<SocketAddr>,
    /// How others reach the gRPC server, as in `http://10.0.0.7:7081`; empty: the bound address.
    pub advertise_grpc: String,
    /// Who gets in, and to what.
    pub access: AccessSettings,
    /// Origins that requests to `/mcp` may have.
    pub mcp_origins: Vec<String>,
    /// How others reach the HTTP server; empty: the bound address.
    pub advertise_http: String,
    /// Number of shards that the cluster was formed with.
    pub shards: u32,
    /// Serve every shard here and ask no other node, whatever the members are.
    pub local_only: bool,
    /// Whether it joins the members, so that drains and switches count on it.
    pub is_member: bool,
    /// Relative capacity for placement.
    pub weight: u32,
    /// Replicas and load slack.
    pub placement: PlacementRules,
    /// Life of the membership's lease.
    pub member_ttl: Duration,
    /// Folder of the segment cache.
    pub cache_dir: PathBuf,
    /// Folder for the last manifest of each shard, with which a node can start while the store is
    /// unavailable. `None` saves none. Each store needs a folder of its own.
    pub manifest_dir: Option<PathBuf>,
    /// Most bytes in the cache. Segments that queries use now may exceed it.
    pub cache_bytes: u64,
    /// Folders of other roles on this machine, whose segments the cache links instead of fetching them.
    pub local_sources: LocalSegmentSources,
    /// Rules of the result cache.
    pub results: ResultRules,
    /// File with the ranking's parameters; without one, the defaults.
    pub ranking_file: Option<PathBuf>,
    /// Its rankers and commands, and the registry; `None` for none.
    pub plugins: Option<Plugins>,
    /// Whether and where queries are logged.
    pub query_log: QueryLogRules,
    /// How open segments are verified again, to find flipped bits.
    pub scrub: ScrubRules,
    /// Poll the store for new manifests this often, in case no hints come. Each poll lists once per open
    /// shard.
    pub poll: Duration,
    /// Answers say that a shard may lack changes once the store has been away, or its indexer has stood still, for
    /// this long. Shorter faults are made up for by the next refresh.
    pub stale_after: Duration,
    /// How long ingest may be down or failing before responses report it. `None` if the node runs without ingest.
    pub ingest_grace: Option<Duration>,
    /// Close a shard that is not placed here after it was not requested for this long.
    pub idle: Duration,
    /// Bounds of a request.
    pub limits: RequestLimits,
    /// Engine searches that run at once; more wait.
    pub max_searches: usize,
    /// Engine searches that wait; more are refused with `AX-A008`. The default is as many as this node's own
    /// requests can need, so that the leaf refuses none that the root admitted.
    pub max_waiting: usize,
    /// When to ask a second replica.
    pub hedge: HedgeRule,
    /// Timeout for connecting to another node.
    pub connect_timeout: Duration,
    /// A node that refused a connection is asked last for this long.
    pub penalty: Duration,
    /// How long HTTP connections are kept for their next request.
    pub keep_alive: KeepAlive,
    /// At shutdown: how long `/readyz` fails, while the node still answers, before the listeners close.
    ///
    /// By default longer than the 6 s in which HAProxy takes a server out, and
    /// `drain + grace + 5 s` (the process' own end) `< 30 s`, after which Kubernetes kills.
    pub drain: Duration,
    /// After that, requests in flight have this long to end.
    pub grace: Duration,
}

impl QueryConfig {
    /// Defaults for a node of `shards` shards that caches in `cache_dir`.
    pub fn new(node_id: impl Into<String>, shards: u32, cache_dir: impl Into<PathBuf>) -> Self {
        let cores = std::thread::available_parallelism().map_or(2, usize::from);
        let cache_dir = cache_dir.into();
        Self {
            node_id: node_id.into(),
            http: None,
            metrics: None,
            grpc: None,
            access: AccessSettings::default(),
            mcp_origins: Vec::new(),
            advertise_grpc: String::new(),
            advertise_http: String::new(),
            shards,
            local_only: false,
            is_member: true,
            weight: 1,
            placement: PlacementRules::default(),
            member_ttl: Duration::from_secs(5),
            manifest_dir: Some(cache_dir.join("manifests")),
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

/// Number of searches that may wait at a leaf: one per shard for each request of its own root, and never
/// fewer than the requests of other roots need.
pub fn waiting_for(limits: &RequestLimits, shards: u32) -> usize {
    limits.max_requests.saturating_mul(shards as usize).max(1024)
}
