//! Ingest with the embedded log, the embedded coordination store and an object store in a
//! directory.

use crate::support::{Fixture, Fold, Repo, eventually};
use ax_changes::embedded::{EmbeddedConfig as LogConfig, EmbeddedLog};
use ax_changes::{ChangeLog, ReadLimits};
use ax_cluster::{Cluster, IngestCheckpoint, monitors::Monitor};
use ax_coordination::{
    Expect,
    embedded::{EmbeddedConfig, EmbeddedStore},
};
use ax_ingest::{
    Control, Deps, IngestError, IngestService, Worker, cluster::ClusterRecords,
    memory::MemoryBlobs, ports::Records, sync_once,
};
use ax_model::{Offset, RepoName, ShardId};
use ax_proto::cluster::Registration;
use ax_store::{Store, StoreConfig};
use std::{path::Path, sync::Arc, time::Duration};
use tokio_util::sync::CancellationToken;

/// Much longer than any test, so that a slow process keeps its lease.
const TTL: Duration = Duration::from_secs(600);

async fn cluster(dir: &Path) -> Cluster {
    let store = EmbeddedStore::open(EmbeddedConfig::new(dir.join("coordination"))).await.unwrap();
    Cluster::new(Arc::new(store))
}

fn store(dir: &Path) -> Store {
    Store::open(&StoreConfig::directory(dir.join("store"))).unwrap()
}

async fn open_log(dir: &Path, name: &str) -> Arc<EmbeddedLog> {
    Arc::new(EmbeddedLog::open(LogConfig::new(dir.join(name), 4)).await.unwrap())
}

/// Replays all records of the log, in order for each shard.
async fn fold(log: &Arc<EmbeddedLog>, blobs: &MemoryBlobs) -> Fold {
    let limits = ReadLimits { max_records: 100, max_bytes: 1 << 20, max_wait: Duration::ZERO };
    let mut records = Vec::new();
    for shard in (0..4).map(ShardId) {
        let end = log.bounds(shard).await.unwrap().end;
        let mut reader = log.read(shard, Offset(0), "").await.unwrap();
        while reader.position() < end {
            let batch = reader.next(limits).await.unwrap();
            records.extend(batch.records.into_iter().map(|record| (shard, record)));
        }
    }
    Fold::of(&records, blobs)
}

#[tokio::test(flavor = "multi_thread")]
async fn service_runs_on_embedded_backends() {
    let repo = Repo::new();
    repo.write("a", "1").write("d/b", "2").commit("one");
    let fixture = Fixture::new(repo.path());
    let dir = fixture.dir.path();
    let cluster = cluster(dir).await;
    let log = open_log(dir, "changes").await;
    let records = ClusterRecords::new(cluster.clone(), store(dir), "here", TTL);
    let deps = Deps { log: log.clone(), records: Arc::new(records), ..fixture.deps.clone() };
    let mut config = fixture.config.clone();
    config.local_poll = Duration::from_millis(50);
    let (service, handle) = IngestService::new(deps, config);
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(service.run(shutdown.clone()));
    cluster.put(&fixture.registration, Expect::Absent, None).await.unwrap();
    for round in ["first", "second"] {
        eventually(round, async || {
            fold(&log, &fixture.blobs).await.shown(&fixture.name()) == repo.shown()
        })
        .await;
        repo.write("a", round).commit(round);
    }
    let removed = Registration { removed: true, ..fixture.registration.clone() };
    cluster.put(&removed, Expect::Any, None).await.unwrap();
    eventually("the removal", async || cluster.list::<Registration>().await.unwrap().is_empty())
        .await;
    assert!(fold(&log, &fixture.blobs).await.versions(&fixture.name()).is_empty());
    let left = cluster.list::<IngestCheckpoint>().await.unwrap();
    assert!(left.iter().all(|left| left.value.removed_at_ms > 0), "only a note of the removal");
    drop(handle);
    shutdown.cancel();
    task.await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn recreated_stream_is_refilled() {
    let repo = Repo::new();
    repo.write("a", "1").write("d/b", "2").commit("one");
    let mut fixture = Fixture::new(repo.path());
    for name in ["old stream", "new stream"] {
        let log = open_log(fixture.dir.path(), name).await;
        fixture.deps.log = log.clone();
        let report =
            sync_once(&fixture.deps, &fixture.config, &fixture.registration).await.unwrap();
        assert_eq!(report.files_emitted, 2);
        assert_eq!(fold(&log, &fixture.blobs).await.shown(&fixture.name()), repo.shown());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn records_are_persisted_in_the_coordination_store() {
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path();
    let cluster = cluster(dir).await;
    let here = ClusterRecords::new(cluster.clone(), store(dir), "here", TTL);
    let there = ClusterRecords::new(cluster.clone(), store(dir), "there", TTL);
    let name = RepoName::new("acme/api").unwrap();

    std::mem::forget(here.claim(&name).await.unwrap().expect("it is free")); // as if the answer were lost
    let claim = here.claim(&name).await.unwrap().expect("its own lock keeps no process out");
    assert!(there.claim(&name).await.unwrap().is_none(), "it is taken");
    drop(claim);
    eventually("the claim is free", async || there.claim(&name).await.unwrap().is_some()).await;

    let checkpoint = IngestCheckpoint { name: name.to_string(), ..Default::default() };
    let first = here.save(checkpoint.clone(), None).await.unwrap();
    let again = there.save(checkpoint.clone(), None).await;
    assert!(matches!(again, Err(IngestError::Superseded)));
    let second = there.save(checkpoint.clone(), Some(first)).await.unwrap();
    assert!(matches!(here.save(checkpoint, Some(first)).await, Err(IngestError::Superseded)));
    assert_eq!(here.load(&name).await.unwrap().unwrap().revision, second);
    cluster.delete::<IngestCheckpoint>("acme/api", Expect::Any).await.unwrap();
    let emitted = here.emitted().await.unwrap();
    assert_eq!(emitted, [("acme/api".to_owned(), false)].into(), "also when coordination lost it");
    assert!(here.drop_checkpoint(&name, first).await.is_err());
    here.drop_checkpoint(&name, second).await.unwrap();
    assert!(here.load(&name).await.unwrap().is_none());

    let kept = Registration { name: name.to_string(), ..Default::default() };
    cluster.put(&kept, Expect::Any, None).await.unwrap();
    here.changed().await;
    here.forget(&name).await.unwrap();
    assert_eq!(cluster.list::<Registration>().await.unwrap().len(), 1, "its removal is not asked");
}

#[tokio::test(flavor = "multi_thread")]
async fn large_push_is_monitored_in_the_background_and_survives_a_restart() {
    const NUM_COMMITS: usize = 51;
    let repo = Repo::new();
    let fixture = Fixture::new(repo.write("a", "").commit("one").path());
    let (dir, name) = (fixture.dir.path(), fixture.name());
    let cluster = cluster(dir).await;
    let query = "type:diff word".into();
    let monitor = Monitor { id: "m".into(), query, number: 1, ..Default::default() };
    cluster.put(&monitor, Expect::Absent, None).await.unwrap();
    let records = Arc::new(ClusterRecords::new(cluster.clone(), store(dir), "here", TTL));
    let deps = Deps { records: records.clone(), ..fixture.deps.clone() };
    let num_deferred = async || {
        records
            .load(&name)
            .await
            .unwrap()
            .unwrap()
            .value
            .monitored
            .unwrap_or_default()
            .deferred
            .len()
    };
    // Each call has its own worker, which abandons its background work as a crash would.
    for numbers in [0..0, 0..NUM_COMMITS, NUM_COMMITS..NUM_COMMITS + 1] {
        for number in numbers.clone() {
            repo.write("a", format!("word {number}")).commit("change");
        }
        sync_once(&deps, &fixture.config, &fixture.registration).await.unwrap();
        fixture.compare(&repo);
        assert_eq!(num_deferred().await == 0, numbers.is_empty());
    }
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    let control = Control::alone(&name, &fixture.config);
    eventually("the end of the check", async || {
        worker.step(&deps, &fixture.config, &control).await.unwrap();
        num_deferred().await == 0
    })
    .await;
    let events = cluster.monitor_events(&monitor).await.unwrap();
    assert_eq!(events.len(), NUM_COMMITS + 1);
    assert!(events.iter().all(|(event, _)| event.unchecked.is_empty()));
}
