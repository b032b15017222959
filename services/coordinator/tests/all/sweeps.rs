//! A leader sweeps large texts away that neither the stream nor what was set aside names.

use anyhow::Result;
use ax_changes::{
    ChangeLog, codec,
    embedded::{EmbeddedConfig, EmbeddedLog},
};
use ax_cluster::{Cluster, LEVEL, Member, Membership, Role};
use ax_coordination::embedded::{EmbeddedConfig as RaftConfig, EmbeddedStore};
use ax_coordinator::{Coordinator, CoordinatorConfig, OpenLog};
use ax_harness::eventually;
use ax_model::{
    BlobId, Change, ChangeBody, Content, DocKey, Epoch, FileKind, FileVersion, Generation, Offset,
    OffsetRange, RepoName, ShardId, StoredBlob,
};
use ax_store::{Quarantined, Store, StoreConfig, StoreError};
use bytes::Bytes;
use std::{path::Path, sync::Arc, time::Duration};
use tokio_util::sync::{CancellationToken, DropGuard};

const SHARD: ShardId = ShardId(0);
const PATIENCE: Duration = Duration::from_secs(50);

struct Fixture {
    store: Store,
    log: Arc<dyn ChangeLog>,
    cluster: Cluster,
    folder: tempfile::TempDir,
}

impl Fixture {
    async fn new() -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let store = Store::open(&StoreConfig::directory(folder.path().join("store")))?;
        let log = EmbeddedLog::open(EmbeddedConfig::new(folder.path().join("log"), 1)).await?;
        let raft = RaftConfig::new(folder.path().join("raft"));
        let cluster = Cluster::new(Arc::new(EmbeddedStore::open(raft).await?));
        Ok(Self { store, log: Arc::new(log), cluster, folder })
    }

    /// A coordinator that sweeps without a pause.
    async fn lead(&self) -> Result<DropGuard> {
        let config = CoordinatorConfig {
            partitions: 1,
            retention: Duration::ZERO,
            lease_ttl: Duration::from_secs(600),
            collect_every: Duration::from_secs(60),
            keep: Duration::from_secs(60),
            orphan_grace: Duration::from_secs(3600),
            history: Duration::ZERO,
        };
        let role = Role::Coordinator.into();
        let member = Member { id: "c".into(), role, weight: 1, level: LEVEL, ..Default::default() };
        let log = self.log.clone();
        let open: OpenLog = Arc::new(move || Box::pin(std::future::ready(Ok(log.clone()))));
        let every = Duration::from_millis(20);
        let coordinator =
            Coordinator::new(self.cluster.clone(), self.store.clone(), config, member)
                .sweeping_blobs(every, open);
        let stop = CancellationToken::new();
        tokio::spawn(coordinator.run(stop.clone()));
        Ok(stop.drop_guard())
    }

    async fn blob(&self, text: &'static str) -> Result<StoredBlob> {
        Ok(self.store.put_blob(Bytes::from(text)).await?)
    }

    async fn is_there(&self, blob: &StoredBlob) -> Result<bool> {
        match self.store.get_blob(blob).await {
            Ok(_) => Ok(true),
            Err(StoreError::NotFound { .. }) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    async fn until_gone(&self, blob: &StoredBlob) -> Result<()> {
        eventually(PATIENCE, "the text is gone", async || {
            anyhow::ensure!(!self.is_there(blob).await?, "it is still there");
            Ok(())
        })
        .await
    }

    fn left(&self) -> usize {
        let count = |folder: &Path| std::fs::read_dir(folder).map_or(0, Iterator::count);
        count(&self.folder.path().join("store/eras"))
    }
}

fn naming(blob: &StoredBlob) -> Result<ax_changes::NewRecord> {
    let version = FileVersion {
        blob: BlobId(vec![7; 20]),
        branches: vec!["main".into()],
        content: Content::Stored(blob.clone()),
        kind: FileKind::Regular,
        num_bytes: 0,
        encoding: String::new(),
        generated: false,
        vendored: false,
        language: String::new(),
        as_of: 0,
    };
    let body = ChangeBody::Put(vec![version]);
    let key = DocKey::new(RepoName::new("r")?, "path")?;
    let change = Change { key, body, committed_at_ms: 1, emitted_at_ms: 1 };
    Ok(codec::encode(&change, SHARD, None))
}

#[tokio::test(flavor = "multi_thread")]
async fn what_nothing_names_goes_and_the_rest_stays() -> Result<()> {
    let fixture = Fixture::new().await?;
    let (named, aside, dead) = (
        fixture.blob("named").await?,
        fixture.blob("set aside").await?,
        fixture.blob("dead").await?,
    );
    fixture.log.append(vec![naming(&named)?]).await?;
    let record = naming(&aside)?;
    let set_aside = Quarantined {
        shard: SHARD,
        offset: Offset(9),
        log_id: "log".into(),
        code: "AX-C007".into(),
        reason: "lost".into(),
        key: record.key,
        value: record.value.unwrap_or_default(),
        at_ms: 1,
    };
    fixture.store.shard(Generation(1), SHARD).quarantine(&set_aside).await?;
    let _leader = fixture.lead().await?;
    fixture.until_gone(&dead).await?;
    assert!(fixture.is_there(&named).await? && fixture.is_there(&aside).await?);
    eventually(PATIENCE, "old eras are forgotten", async || {
        let left = fixture.left();
        anyhow::ensure!(left <= 2, "{left} are left");
        Ok(())
    })
    .await
}

/// The stream came back empty, or shorter: it names little, and a person may be about to restore it.
#[tokio::test(flavor = "multi_thread")]
async fn nothing_goes_while_the_stream_is_another_one() -> Result<()> {
    let fixture = Fixture::new().await?;
    let dead = fixture.blob("dead").await?;
    let shard = fixture.store.shard(Generation(1), SHARD);
    let head = shard.take_over(Epoch(1), "w", 1).await?;
    let mut next = head.next(2);
    next.log_id = fixture.log.log_id().await?;
    next.applied = OffsetRange { from: Offset(0), to: Offset(5) };
    shard.publish(&head, next).await?;
    let leader = fixture.lead().await?;
    // Sweeps begin eras before they look at the stream.
    eventually(PATIENCE, "a sweep that could delete", async || {
        let era = fixture.store.newest_era().await?.map_or(0, |(era, _)| era);
        anyhow::ensure!(era >= 2, "era {era}");
        Ok(())
    })
    .await?;
    assert!(fixture.is_there(&dead).await?);
    for _ in 0..5 {
        fixture.log.append(vec![naming(&fixture.blob("named").await?)?]).await?;
    }
    fixture.until_gone(&dead).await?;
    drop(leader);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn no_era_begins_beside_an_older_release() -> Result<()> {
    let fixture = Fixture::new().await?;
    let dead = fixture.blob("dead").await?;
    let era = fixture.store.newest_era().await?;
    let old = Member { id: "old".into(), role: Role::Indexer.into(), ..Default::default() };
    let old = Membership::join(&fixture.cluster, old, Duration::from_secs(600)).await?;
    let _leader = fixture.lead().await?;
    eventually(PATIENCE, "it leads", async || {
        anyhow::ensure!(fixture.cluster.store().get("election/coordinator").await?.is_some());
        Ok(())
    })
    .await?;
    tokio::time::sleep(Duration::from_millis(500)).await; // tidy: sleep: nothing may happen
    assert_eq!(fixture.store.newest_era().await?, era);
    old.leave().await?;
    fixture.until_gone(&dead).await
}
