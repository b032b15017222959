//! The per-generation state of a query node: shards, placement, leaf, root and routes.

use crate::{Deps, QueryConfig, peer_discovery};
use ax_auth::Gate;
use ax_cluster::GenerationWatch;
use ax_http_api::{
    HttpState, metrics_router, quarantine::QuarantineCache, readiness::Readiness, router,
    status_report::Status, storage::StorageMeter,
};
use ax_model::Sharding;
use ax_navigation::{Resolvers, scip::ScipIndex};
use ax_search::{
    cluster_view::ClusterView,
    leaf::{Admission, Leaf},
    peers::{GrpcLeaves, Peers, RemoteLeaves},
    query_log::QueryLog,
    ranking::Ranking,
    root::{Root, RootParts},
};
use ax_shard_cache::{
    result_cache::{self, ResultCache},
    scrub,
    segment_cache::SegmentCache,
    shards::{IndexerRecords, RefreshRules, ShardRefresher, Shards},
};
use axum::Router;
use futures::FutureExt as _;
use std::sync::Arc;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

/// State shared by all generations on a node.
pub(crate) struct Shared {
    pub config: QueryConfig,
    pub deps: Deps,
    /// A transport to other nodes that replaces gRPC, if set.
    pub remote: Option<RemoteLeaves>,
    pub generations: GenerationWatch,
    pub cluster: Option<ClusterView>,
    pub gate: Arc<Gate>,
    pub cache: Arc<SegmentCache>,
    pub storage: Arc<StorageMeter>,
    pub scip: Arc<ScipIndex>,
    pub admission: Admission,
    pub ranking: Ranking,
    pub query_log: QueryLog,
    pub leaving: CancellationToken,
}

/// One generation on this node. Each request uses a single generation from start to finish
/// (invariant I13).
pub(crate) struct Serving {
    pub root: Root,
    pub leaf: Leaf,
    pub shards: Arc<Shards>,
    pub peers: Arc<Peers>,
    pub readiness: Arc<Readiness>,
    pub router: Router,
    /// Serves only `/metrics`, without authentication.
    pub metrics: Router,
}

impl Shared {
    /// Starts loading a generation. It is refreshed until the returned tasks are dropped.
    pub fn serve(&self, sharding: Sharding) -> (Serving, JoinSet<()>) {
        let (Self { config, deps, .. }, generation) = (self, sharding.generation);
        let shards = Arc::new(Shards::new(
            &deps.store,
            generation,
            sharding.shards,
            self.cache.clone(),
            config.manifest_dir.clone(),
        ));
        let peers = Arc::new(
            Peers::new(
                &config.node_id,
                config.weight,
                sharding.shards,
                config.placement,
                config.penalty,
            )
            .located(&config.disk, &config.zone),
        );
        let results = ResultCache::new(config.results);
        let admission =
            self.admission.with_queue_times((sharding.shards / sharding.partitions) as usize);
        let leaf = Leaf::new(shards.clone(), admission, &config.node_id)
            .with_result_cache(results.clone())
            .with_ranking(self.ranking.clone());
        let remote = Arc::new(GrpcLeaves::new(
            generation,
            config.connect_timeout,
            deps.certificates.peers.clone(),
            self.gate.peer_token(),
        ));
        let cluster = self.cluster.as_ref().map(|view| Arc::new(view.for_generation(generation)));
        let root = Root::new(RootParts {
            sharding,
            generations: self.generations.clone(),
            limits: config.limits,
            hedge: config.hedge,
            peers: peers.clone(),
            local: Arc::new(leaf.clone()),
            remote: self.remote.as_ref().map_or(remote.clone(), |other| other(generation)),
            query_log: self.query_log.clone(),
            cluster: cluster.clone(),
            plugins: config.plugins.clone(),
            history: deps.history.clone(),
            models: config.models.clone(),
        });
        let readiness =
            Arc::new(Readiness::new(shards.clone(), peers.clone(), self.leaving.clone()));
        let (router, metrics) = self.routes(Status {
            node_id: config.node_id.clone(),
            root: root.clone(),
            shards: shards.clone(),
            peers: peers.clone(),
            cluster: cluster.clone(),
            readiness: readiness.clone(),
            quarantine: QuarantineCache::default(),
        });
        let serving = Serving { root, leaf, shards, peers, readiness, router, metrics };
        let mut tasks = self.follow(&serving, cluster, remote);
        if let Some(results) = results {
            tasks.spawn(result_cache::run(results, serving.shards.clone()).boxed());
        }
        (serving, tasks)
    }

    fn routes(&self, status: Status) -> (Router, Router) {
        let deps = &self.deps;
        let state = HttpState {
            root: status.root.clone(),
            resolvers: Arc::new(Resolvers::new(status.root.limits().max_queued)),
            readiness: status.readiness.clone(),
            cluster: status.cluster.clone(),
            status: Arc::new(status),
            storage: self.storage.clone(),
            store: Arc::new((deps.store.clone(), deps.store.snapshots())),
            scip: self.scip.clone(),
            monitors: Arc::new(self.config.monitors.clone().unwrap_or_default()),
            admin: deps.admin.clone(),
            gate: self.gate.clone(),
            render_metrics: deps.render_metrics.clone(),
            error_page: ax_web::error_page,
            tools: &ax_mcp::ReadOnlyTools,
        };
        let fronts = ax_web::routes(self.gate.base_path())
            .merge(ax_mcp::routes(state.clone(), &self.config.mcp_origins));
        (router(state.clone(), fronts, deps.operations.clone()), metrics_router(state))
    }

    /// Spawns the background tasks that watch members and manifests.
    fn follow(
        &self,
        serving: &Serving,
        cluster: Option<Arc<ClusterView>>,
        remote: Arc<GrpcLeaves>,
    ) -> JoinSet<()> {
        let Serving { root, shards, peers, .. } = serving;
        let QueryConfig { poll, stale_after, idle, local_only, .. } = self.config;
        let generation = root.sharding().generation;
        let members = cluster.as_ref().map(|view| view.members.clone()).filter(|_| !local_only);
        let rules = RefreshRules { generation, poll, stale_after, idle };
        let mut tasks = JoinSet::new();
        if let Some(view) = cluster.clone().filter(|_| self.config.ingest_grace.is_some()) {
            let root = root.with_visibility(ax_search::root::Visibility::everything());
            tasks.spawn(crate::unregistered::watch(root, view).boxed());
        }
        let records = cluster.map(|view| IndexerRecords {
            published: view.published.clone(),
            assignments: view.assignments.clone(),
            members: view.members.clone(),
        });
        let refresher = ShardRefresher::new(shards.clone(), peers.clone(), records, rules);
        tasks.spawn(scrub::run(shards.clone(), self.config.scrub).boxed());
        let placed = members.map(|members| {
            let placed = peers.changes();
            tasks.spawn(peer_discovery::follow(members, generation, peers.clone(), remote).boxed());
            placed
        });
        tasks.spawn(refresher.run(peer_discovery::wait_until_known(placed)).boxed());
        tasks
    }
}
