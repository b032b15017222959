//! Two ingest processes share one Kafka, as described in `services/ingest/src/sync/mod.rs`. The
//! first is paused between checking its claim and appending. The second takes over and emits a
//! newer state. The first then appends its stale records and is killed. The index must still
//! converge.

#[allow(dead_code)] // the tests of ingest use more of it
#[path = "../../../../services/ingest/tests/all/support/hooked.rs"]
mod hooked;

use anyhow::{Context as _, Result, ensure};
use ax_changes::{
    ChangeLog, LogError,
    kafka::{KafkaConfig, KafkaLog},
};
use ax_cluster::{Assignment, Cluster, Member, Role};
use ax_coordination::{
    Expect,
    etcd::{EtcdConfig, EtcdStore},
};
use ax_e2e::{GitRepo, fold};
use ax_harness::{Etcd, Fault, Kafka, Proxy, eventually};
use ax_indexer::{Indexer, IndexerConfig, IndexerDeps};
use ax_ingest::{Deps, IngestConfig, IngestHandle, IngestService, cluster::ClusterRecords};
use ax_model::{Generation, Router, ShardId};
use ax_proto::cluster::Registration;
use ax_store::{Store, StoreConfig};
use futures::future::BoxFuture;
use hooked::{Call, Hook, HookedLog};
use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{sync::Notify, task::JoinHandle};
use tokio_util::sync::CancellationToken;

const WITHIN: Duration = Duration::from_secs(120);
const TTL: Duration = Duration::from_secs(2);
const GENERATION: Generation = Generation(1);

/// Pauses an ingest process just before an append. After it resumes, it never receives the
/// acknowledgement.
#[derive(Default)]
struct Stopping {
    stops: AtomicBool,
    stopped: Notify,
    goes_on: Notify,
    landed: Notify,
}

#[async_trait::async_trait]
impl Hook<LogError> for Arc<Stopping> {
    async fn around<T: Send>(
        &self,
        call: Call,
        made: BoxFuture<'_, Result<T, LogError>>,
    ) -> Result<T, LogError> {
        if call != Call::Append || !self.stops.load(Ordering::SeqCst) {
            return made.await;
        }
        self.stopped.notify_one();
        self.goes_on.notified().await;
        made.await?;
        self.landed.notify_one();
        std::future::pending().await
    }
}

async fn cluster(endpoint: String) -> Result<Cluster> {
    let config = EtcdConfig { endpoints: vec![endpoint], ..EtcdConfig::default() };
    Ok(Cluster::new(Arc::new(EtcdStore::connect(config).await?)))
}

/// An ingest process of this name. It ends when its task is aborted.
fn ingest(
    name: &str,
    cluster: Cluster,
    store: &Store,
    log: Arc<dyn ChangeLog>,
    folder: &Path,
) -> (JoinHandle<()>, IngestHandle) {
    let records = ClusterRecords::new(cluster, store.clone(), name, TTL);
    let deps = Deps {
        router: Router::new(log.partitions()),
        log,
        blobs: Arc::new(store.clone()),
        records: Arc::new(records),
        generation: GENERATION,
    };
    let config = IngestConfig { data_dir: folder.join(name), ..IngestConfig::default() };
    let (service, handle) = IngestService::new(deps, config);
    (tokio::spawn(service.run(CancellationToken::new())), handle)
}

/// The indexer of the only shard.
async fn index(cluster: Cluster, store: &Store, log: Arc<KafkaLog>, folder: &Path) -> Result<()> {
    let assignment = Assignment { shard: 0, indexer: "i".into(), epoch: 1, term: 1 };
    cluster.put(&assignment, Expect::Any, None).await?;
    let deps = IndexerDeps { cluster, log, store: store.clone() };
    let member = Member { id: "i".into(), role: Role::Indexer.into(), ..Default::default() };
    let indexer = Indexer::new(deps, IndexerConfig::new(folder.join("indexer")), member);
    tokio::spawn(indexer.run(CancellationToken::new()));
    Ok(())
}

/// Checks that the stream and the index both match the repository, and that the index has caught
/// up.
async fn is_right(repo: &GitRepo, log: &KafkaLog, store: &Store, folder: &Path) -> Result<()> {
    let wanted = repo.documents().await?;
    eventually(WITHIN, "the repository is right", async || {
        wanted.expect("by the stream", &fold::stream(log).await?)?;
        let end = log.bounds(ShardId(0)).await?.end;
        let head = store.shard(GENERATION, ShardId(0)).head().await?.context("a head")?;
        ensure!(head.manifest.position() >= end, "{} of {end}", head.manifest.position());
        wanted.expect("by the index", &fold::index(store, GENERATION, 1, folder).await?)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn late_records_of_a_former_owner_are_corrected() -> Result<()> {
    let (etcd, kafka) = tokio::try_join!(Etcd::start(), Kafka::shared())?;
    let way_of_first = Proxy::start(etcd.endpoint().trim_start_matches("http://")).await?;
    let log = Arc::new(KafkaLog::connect(KafkaConfig::new(kafka.bootstrap(), "changes", 1)).await?);
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let store = Store::open(&StoreConfig::directory(folder.join("s")))?;
    let others = cluster(etcd.endpoint().to_owned()).await?;
    index(others.clone(), &store, log.clone(), folder).await?;
    let repo = GitRepo::init(folder.join("repo"), "repo").await?;
    let commit = async |texts: [&str; 2]| {
        repo.write("changed", texts[0])?;
        repo.write("changed and back", texts[1])?;
        repo.commit("next").await
    };
    commit(["1", "1"]).await?;
    let source = repo.path().display().to_string();
    let registration = Registration { name: "repo".into(), source, ..Default::default() };
    others.put(&registration, Expect::Absent, None).await?;

    let stopping = Arc::new(Stopping::default());
    let first_log = Arc::new(HookedLog { inner: log.clone(), hook: stopping.clone() });
    let first_cluster = cluster(format!("http://{}", way_of_first.address())).await?;
    let (first, _handle) = ingest("first", first_cluster, &store, first_log, folder);
    is_right(&repo, &log, &store, folder).await?;

    stopping.stops.store(true, Ordering::SeqCst);
    commit(["2", "2"]).await?;
    tokio::time::timeout(WITHIN, stopping.stopped.notified()).await?;
    way_of_first.set(Fault::Blackhole); // nobody hears of it any more
    commit(["3", "1"]).await?;
    let (second, _handle) = ingest("second", others, &store, log.clone(), folder);
    is_right(&repo, &log, &store, folder).await?;

    stopping.goes_on.notify_one();
    tokio::time::timeout(WITHIN, stopping.landed.notified()).await?;
    first.abort();
    ensure!(first.await.is_err_and(|end| end.is_cancelled()), "it was killed");
    is_right(&repo, &log, &store, folder).await?;
    second.abort();
    Ok(())
}
