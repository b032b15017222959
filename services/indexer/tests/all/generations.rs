//! A generation that is not served lets the one that is go first.

use crate::support::{DEADLINE, Fixture, SHARD, put};
use anyhow::{Context, Result, ensure};
use ax_cluster::{
    Assignment, GenerationEntry, GenerationState, Generations, replication::Replicator,
};
use ax_coordination::Expect;
use ax_harness::eventually;
use ax_model::{Fault, Generation, Offset};

const SECOND: Generation = Generation(2);

async fn change<T>(
    fixture: &Fixture,
    change: impl Fn(&mut Generations) -> Result<T, Fault>,
) -> Result<()> {
    Generations::update(&fixture.store, 1, change).await?;
    let replicator = Replicator::new(fixture.cluster.clone(), fixture.store.clone());
    Ok(replicator.reconcile_generations().await?)
}

async fn position(fixture: &Fixture) -> Result<Offset> {
    let head = fixture.sound.shard(SECOND, SHARD).head().await?;
    Ok(head.context("no manifest yet")?.manifest.position())
}

async fn reaches(fixture: &Fixture, wanted: Offset) -> Result<()> {
    eventually(DEADLINE, "the second generation reads on", async || {
        let found = position(fixture).await?;
        ensure!(found == wanted, "it is at {found}");
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_full_batch_or_a_switch_ends_the_head_start() -> Result<()> {
    let mut fixture = Fixture::new().await?;
    (fixture.head_start, fixture.max_batch_records) = (10 * DEADLINE, 8);
    let (state, job) = (GenerationState::Following.into(), "start".to_owned());
    let entry = GenerationEntry { shards: 1, state, job, ..Default::default() };
    change(&fixture, |all| all.add(entry.clone())).await?;
    fixture.assign("a", 1).await?;
    let assignment = Assignment { shard: 0, indexer: "a".into(), epoch: 1, term: 1 };
    fixture.cluster.of_generation(SECOND).put(&assignment, Expect::Any, None).await?;
    let full = fixture.append((0..8).map(|n| put(&format!("old{n}"), "text")).collect()).await?;
    let indexer = fixture.start("a");
    reaches(&fixture, full).await?;

    for path in ["one", "two", "three"] {
        let end = fixture.append(vec![put(path, "text")]).await?;
        fixture.paths_at(end).await?;
        assert_eq!(position(&fixture).await?, full);
    }
    let full = fixture.append((0..5).map(|n| put(&format!("new{n}"), "text")).collect()).await?;
    reaches(&fixture, full).await?;

    let end = fixture.append(vec![put("last", "text")]).await?;
    fixture.paths_at(end).await?;
    change(&fixture, |all| all.switch(SECOND, 1)).await?;
    reaches(&fixture, end).await?;
    indexer.stop().await
}
