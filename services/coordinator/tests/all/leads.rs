//! A real coordinator over an embedded coordination store: who gets which shard, when and after whom.

use ax_cluster::{
    Assignment, Cluster, GenerationEntry, GenerationState, Generations, Member, Membership,
    Published, Role, Schema,
    jobs::{StartGeneration, job::Task},
};
use ax_coordination::{Expect, embedded::EmbeddedConfig, embedded::EmbeddedStore};
use ax_coordinator::{Coordinator, CoordinatorConfig};
use ax_model::{Code, Generation};
use ax_store::{Store, StoreConfig};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio_util::sync::CancellationToken;

/// Much longer than any test: nobody loses a lease by being slow.
const TTL: Duration = Duration::from_secs(600);
const PATIENCE: Duration = Duration::from_secs(50);

struct Fixture {
    cluster: Cluster,
    store: Store,
    _folder: tempfile::TempDir,
}

impl Fixture {
    async fn new() -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let raft = EmbeddedStore::open(EmbeddedConfig::new(folder.path().join("raft"))).await?;
        let store = Store::open(&StoreConfig::directory(folder.path().join("store")))?;
        Ok(Self { cluster: Cluster::new(Arc::new(raft)), store, _folder: folder })
    }

    fn coordinator(&self, id: &str) -> CancellationToken {
        let config = CoordinatorConfig {
            partitions: 4,
            retention: Duration::ZERO,
            lease_ttl: TTL,
            collect_every: Duration::from_secs(60),
            keep: Duration::from_secs(60),
            orphan_grace: Duration::from_secs(3600),
            history: Duration::ZERO,
        };
        let member = member(id, Role::Coordinator);
        let coordinator =
            Coordinator::new(self.cluster.clone(), self.store.clone(), config, member);
        let stop = CancellationToken::new();
        tokio::spawn(coordinator.run(stop.clone()));
        stop
    }

    async fn indexer(&self, id: &str) -> anyhow::Result<Membership> {
        Ok(Membership::join(&self.cluster, member(id, Role::Indexer), TTL).await?)
    }

    /// Waits until the assignments are as `wanted` says.
    async fn until(
        &self,
        what: &str,
        wanted: impl Fn(&BTreeMap<String, Assignment>) -> bool,
    ) -> BTreeMap<String, Assignment> {
        let mut table = self.cluster.table::<Assignment>();
        let reached = tokio::time::timeout(PATIENCE, async {
            loop {
                let rows = table.loaded().await;
                if wanted(&rows) {
                    return (*rows).clone();
                }
                table.changed().await;
            }
        });
        match reached.await {
            Ok(rows) => rows,
            Err(_) => panic!("{what} did not come; now: {:?}", table.rows()),
        }
    }
}

fn member(id: &str, role: Role) -> Member {
    Member { id: id.to_owned(), role: role.into(), weight: 1, ..Default::default() }
}

fn shares(rows: &BTreeMap<String, Assignment>) -> BTreeMap<&str, usize> {
    rows.values().fold(BTreeMap::new(), |mut shares, row| {
        *shares.entry(row.indexer.as_str()).or_default() += 1;
        shares
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn shards_follow_the_living() -> anyhow::Result<()> {
    let fixture = Fixture::new().await?;
    let _coordinator = fixture.coordinator("c");
    let a = fixture.indexer("a").await?;
    fixture.until("all to a", |rows| shares(rows) == BTreeMap::from([("a", 4)])).await;
    let _b = fixture.indexer("b").await?;
    fixture.until("half each", |rows| shares(rows) == BTreeMap::from([("a", 2), ("b", 2)])).await;
    drop(a);
    let rows = fixture.until("all to b", |rows| shares(rows) == BTreeMap::from([("b", 4)])).await;
    let epochs: Vec<_> = rows.values().map(|row| row.epoch).collect();
    assert_eq!(epochs.iter().sum::<u64>(), 2 + 2 + 2 + 2, "one change of hands each: {epochs:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_coordinator_takes_over_with_a_larger_term() -> anyhow::Result<()> {
    let fixture = Fixture::new().await?;
    let first = fixture.coordinator("c1");
    let _a = fixture.indexer("a").await?;
    let rows = fixture.until("an assignment", |rows| rows.len() == 4).await;
    let term = rows["00000"].term;
    let _second = fixture.coordinator("c2");
    first.cancel();
    fixture.until("a larger term", |rows| rows.values().all(|row| row.term > term)).await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chain_ahead_of_its_assignment_gets_a_larger_epoch() -> anyhow::Result<()> {
    let fixture = Fixture::new().await?;
    let _coordinator = fixture.coordinator("c");
    let _a = fixture.indexer("a").await?;
    fixture.until("an assignment", |rows| rows.len() == 4).await;
    let fenced =
        Published { shard: 1, epoch: 9, failure: "AX-S006: x".into(), ..Default::default() };
    fixture.cluster.put(&fenced, Expect::Any, None).await?;
    fixture.until("epoch 10", |rows| rows["00001"].epoch == 10 && rows["00000"].epoch == 1).await;
    // The same epoch can be another writer's, once coordination has counted from one again.
    let fenced = Published { shard: 2, epoch: 1, ..fenced };
    fixture.cluster.put(&fenced, Expect::Any, None).await?;
    fixture.until("a larger one", |rows| rows["00002"].epoch > 1 && rows["00000"].epoch == 1).await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn another_tokenizer_is_not_for_the_release_before() -> anyhow::Result<()> {
    let mut fixture = Fixture::new().await?;
    let of_level = |id, level| Member { level, ..member(id, Role::Indexer) };
    let _old = Membership::join(&fixture.cluster, of_level("old", 2), TTL).await?;
    let _new = Membership::join(&fixture.cluster, of_level("new", 3), TTL).await?;
    for (tokenizer, refusal) in [("", None), ("code", None), ("cjk", Some(Code::OlderRelease))] {
        let start = StartGeneration { tokenizer: tokenizer.into(), ..Default::default() };
        let allowed = fixture.cluster.require_level(Some(&Task::StartGeneration(start))).await;
        assert_eq!(allowed.err().map(|fault| fault.code), refusal);
    }

    // As if the older one had come back later.
    let entry = GenerationEntry {
        shards: 4,
        state: GenerationState::Following.into(),
        schema: Some(Schema { format: 1, tokenizer: "cjk".into() }),
        job: "start".into(),
        ..Default::default()
    };
    Generations::update(&fixture.store, 4, |all| all.add(entry.clone())).await?;
    let _coordinator = fixture.coordinator("c");
    fixture
        .until("half each", |rows| shares(rows) == BTreeMap::from([("new", 2), ("old", 2)]))
        .await;
    fixture.cluster = fixture.cluster.for_generation(Generation(2));
    let rows = fixture.until("all shards", |rows| rows.len() == 4).await;
    assert_eq!(shares(&rows), BTreeMap::from([("new", 4)]));
    Ok(())
}
