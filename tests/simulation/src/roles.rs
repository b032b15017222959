//! Starts the real roles on the simulated services. Periods of minutes and hours are seconds here, and limits are
//! small, so that a short run merges, collects and sweeps.

use crate::monitors;
use crate::{
    backends::{BucketClient, EtcdClient, LeafClient, StreamClient},
    mirrors::{self, HistoryServer},
    process::Process,
    scenario::Settings,
    searcher,
    world::{pause, world},
};
use anyhow::Result;
use ax_changes::ChangeLog;
use ax_cluster::{Cluster, Member, MirrorCopy, Role, Shape, replication::Replicator};
use ax_coordinator::{Coordinator, CoordinatorConfig, OpenLog};
use ax_indexer::{Indexer, IndexerConfig, IndexerDeps};
use ax_ingest::{IngestConfig, IngestService, cluster::ClusterRecords};
use ax_model::{Generation, Router};
use ax_query_node::{QueryConfig, QueryNode};
use ax_search::peers::RemoteLeaves;
use ax_store::{RetryPolicy, Store};
use std::{path::PathBuf, sync::Arc, time::Duration};
use tokio_util::sync::CancellationToken;

/// How long a manifest stays after the next one replaced it.
pub const KEEP: Duration = Duration::from_secs(5);
/// Longer texts go to the object store.
pub const INLINE_BYTES: usize = 200;
const LEASE_TTL: Duration = Duration::from_secs(3);

/// What a process is started with.
pub struct Host {
    pub process: Process,
    pub settings: Settings,
    pub disk: PathBuf,
    pub shutdown: CancellationToken,
}

impl Process {
    pub fn cluster(&self) -> Cluster {
        Cluster::new(Arc::new(EtcdClient(self.clone())))
    }

    pub fn store(&self) -> Store {
        Store::over(Arc::new(BucketClient(self.clone())), RetryPolicy::default())
    }

    pub fn log(&self) -> Arc<dyn ChangeLog> {
        Arc::new(StreamClient(self.clone()))
    }

    pub fn replicator(&self) -> Replicator {
        Replicator::new(self.cluster(), self.store())
    }
}

impl Host {
    /// Runs a role until the shutdown.
    pub async fn run(self, role: Role) -> Result<()> {
        match role {
            Role::Coordinator => self.coordinator().await,
            Role::Indexer => self.indexer().await,
            Role::Ingest => self.ingest().await,
            Role::Query | Role::Unspecified => self.query().await,
        }
    }

    async fn coordinator(&self) -> Result<()> {
        let Settings { shards, retention, .. } = self.settings;
        self.process
            .cluster()
            .form(Shape { id: "simulated".into(), generation: 1, shards })
            .await?;
        let config = CoordinatorConfig {
            partitions: shards,
            retention,
            lease_ttl: LEASE_TTL,
            collect_every: Duration::from_secs(2),
            keep: KEEP,
            orphan_grace: Duration::from_secs(1),
            history: Duration::ZERO,
        };
        let (process, log) = (&self.process, self.process.log());
        if world().commits.is_enabled {
            tokio::spawn(ax_cluster::monitors::maintain(
                process.cluster(),
                process.store(),
                |_| {},
            ));
        }
        let open: OpenLog = Arc::new(move || Box::pin(std::future::ready(Ok(log.clone()))));
        let member = self.member(Role::Coordinator);
        let coordinator = Coordinator::new(process.cluster(), process.store(), config, member)
            .sweeping_blobs(Duration::from_secs(6), open);
        Ok(coordinator.run(self.shutdown.clone()).await?)
    }

    async fn indexer(&self) -> Result<()> {
        let mut config = IndexerConfig::new(self.disk.clone());
        config.symbols = false;
        config.requests_lost_texts = true; // several garbled reads in a row look like a lost text
        if self.settings.has_damage {
            config.check_store_every = Duration::from_secs(3);
            config.verify_every = Duration::from_secs(8);
        }
        config.max_batch_records = self.settings.batch_records;
        config.merge.fan_in = self.settings.fan_in;
        if self.settings.fan_in < 4 {
            config.merge.floor_bytes = 4_500; // a few files: so some merges leave older segments out
        }
        if self.settings.fan_in > 4 {
            config.large_import_bytes = 1; // every import gets provisional segments
        }
        let deps = IndexerDeps {
            cluster: self.process.cluster(),
            log: self.process.log(),
            store: self.process.store().packing(self.settings.compression),
        };
        let indexer = Indexer::new(deps, config, self.member(Role::Indexer));
        Ok(indexer.run(self.shutdown.clone()).await?)
    }

    async fn ingest(&self) -> Result<()> {
        let config = IngestConfig {
            data_dir: self.disk.clone(),
            inline_limit_bytes: INLINE_BYTES,
            // Two would contend for a lock of `parking_lot`, whose fairness depends on its address.
            readers: 1,
            local_poll: Duration::from_secs(1),
            remote_poll: Duration::from_secs(2),
            retry_max: Duration::from_secs(5),
            append_retry_for: Duration::from_secs(3),
            ..IngestConfig::default()
        };
        let (process, store) = (&self.process, self.process.store());
        let machine = process.machine.filter(|_| world().mirrors.is_enabled);
        let mut member = self.member(Role::Ingest);
        let own = machine.map(|machine| {
            let (node, disk) = (format!("node{machine}"), self.disk.display().to_string());
            (member.id, member.disk) = (format!("{node}-{}", process.id), disk.clone());
            let server = HistoryServer::start(&process.cluster(), self.disk.clone());
            world().machines[machine].history = Some(server);
            MirrorCopy { node, disk, ..MirrorCopy::default() }
        });
        let records = ClusterRecords::new(process.cluster(), store.clone(), &member.id, LEASE_TTL);
        let records = Arc::new(match own {
            Some(own) => records.replicating(own),
            None => records,
        });
        let deps = ax_ingest::Deps {
            log: process.log(),
            blobs: Arc::new(store),
            records: records.clone(),
            router: Router::new(self.settings.shards),
            generation: Generation::FIRST,
        };
        let (service, handle) = IngestService::new(deps, config);
        if machine.is_some() {
            tokio::spawn(mirrors::stay_member(process.cluster(), member, LEASE_TTL));
            tokio::spawn(ax_ingest::sharing::run(records, handle.clone(), self.disk.clone()));
        }
        service.run(self.shutdown.clone()).await;
        Ok(())
    }

    async fn query(&self) -> Result<()> {
        let mut config = QueryConfig::new(&*self.process.id, self.settings.shards, &self.disk);
        config.advertise_grpc = self.process.id.to_string();
        if let Some(history) = &mut world().checker.history {
            history.note_start(&self.process.id);
        }
        let deps = ax_query_node::Deps {
            store: self.process.store(),
            cluster: Some(self.process.cluster()),
            admin: None,
            history: None,
            render_metrics: Arc::new(String::new),
            operations: Default::default(),
            admin_token: Default::default(),
            certificates: Default::default(),
        };
        let process = self.process.clone();
        let remote: RemoteLeaves = Arc::new(move |of| Arc::new(LeafClient(process.clone(), of)));
        let node = Arc::new(QueryNode::start_with_leaves(config, deps, Some(remote)).await?);
        if let Some(machine) = self.process.machine {
            let runtime = tokio::runtime::Handle::current();
            world().machines[machine].node = Some((runtime, Arc::downgrade(&node)));
        }
        if world().commits.is_enabled {
            monitors::start(&self.process, node.clone());
        }
        if world().mirrors.is_enabled {
            tokio::spawn(mirrors::send_requests(self.process.clone()));
        }
        self.shutdown.run_until_cancelled(searcher::run(self, &node)).await;
        node.start_leaving();
        pause(Duration::from_secs(1)).await;
        Ok(())
    }

    fn member(&self, role: Role) -> Member {
        let (id, started_at_ms) = (self.process.id.to_string(), ax_model::now_ms());
        Member {
            id,
            role: role.into(),
            weight: 1,
            level: ax_cluster::LEVEL,
            started_at_ms,
            ..Member::default()
        }
    }
}
