//! A file is removed from the index even if Kafka compacted its deletion before an indexer read it.

use crate::support::{DEADLINE, Fixture, SHARD, delete, put, set};
use anyhow::{Context, Result, ensure};
use ax_changes::{
    ChangeLog, ReadLimits, Record,
    kafka::{KafkaConfig, KafkaLog},
};
use ax_harness::{Kafka, eventually};
use ax_model::{Manifest, Offset, now_ms};
use ax_store::{Store, StoreConfig};
use rdkafka::{
    ClientConfig,
    admin::{AdminClient, AdminOptions, AlterConfig, ResourceSpecifier},
    client::DefaultClientContext,
};
use std::{sync::Arc, time::Duration};

#[tokio::test(flavor = "multi_thread")]
async fn deletion_that_was_compacted_before_it_was_read_is_applied() -> Result<()> {
    let broker = Kafka::shared().await?;
    let config = KafkaConfig {
        tombstone_retention: Duration::from_millis(1),
        ..KafkaConfig::new(broker.bootstrap(), "compacted", 1)
    };
    let log = Arc::new(KafkaLog::connect(config.clone()).await?);
    clean_at_once(&config).await?;
    let folder = tempfile::tempdir()?;
    let store = Store::open(&StoreConfig::directory(folder.path().join("store")))?;
    let fixture = Fixture::of(folder, log.clone(), store.clone(), store).await?;
    fixture.assign("a", 1).await?;
    let first = fixture.start("a");
    let at = fixture.append(vec![put("x", "one"), put("y", "two")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x", "y"]));
    first.stop().await?;
    fixture.append(vec![delete("x")]).await?;
    let at = eventually(DEADLINE, "the cleaner removes the deletion", async || {
        let at = fixture.append(vec![put("filler", "rolls the segment")]).await?;
        let key = |record: &Record| record.key.ends_with(b"x");
        let found = all(&log).await?.into_iter().filter(key).count();
        ensure!(found == 0, "{found} records of x");
        Ok(at)
    })
    .await?;
    // Resuming from the old position would succeed, but would never delete `x`.
    let position = fixture.shard().head().await?.context("a head")?.manifest.position();
    ensure!(log.read(SHARD, position, &log.log_id().await?).await.is_ok());
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    ensure!(fixture.paths_rebuilt(1, at).await? == set(&["filler", "y"]));
    Ok(())
}

/// A fixture whose changes are in `broker`, and whose shard is the first indexer's.
async fn world_of(broker: &Kafka, topic: &str) -> Result<Fixture> {
    let log = Arc::new(KafkaLog::connect(KafkaConfig::new(broker.bootstrap(), topic, 1)).await?);
    let folder = tempfile::tempdir()?;
    let store = Store::open(&StoreConfig::directory(folder.path().join("store")))?;
    let fixture = Fixture::of(folder, log, store.clone(), store).await?;
    fixture.assign("a", 1).await?;
    Ok(fixture)
}

/// A shard written by the first release is protected against stream truncation without waiting for
/// a new change.
#[tokio::test(flavor = "multi_thread")]
async fn a_manifest_without_a_leader_epoch_gets_one_from_its_next_owner() -> Result<()> {
    let broker = Kafka::shared().await?;
    let fixture = world_of(broker, "without-epoch").await?;
    let first = fixture.start("a");
    let at = fixture.append(vec![put("x", "one")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x"]));
    first.stop().await?;
    let link = fixture.shard().head().await?.context("a head")?;
    ensure!(link.manifest.leader_epoch.is_some(), "{:?}", link.manifest);
    let old = Manifest { leader_epoch: None, ..link.next(now_ms()) };
    fixture.shard().publish(&link, old).await?;
    fixture.assign("b", 2).await?;
    let _second = fixture.start("b");
    let link = fixture
        .until_head("the epoch", |manifest| {
            ensure!(manifest.leader_epoch.is_some(), "none");
            Ok(())
        })
        .await?;
    ensure!(link.manifest.position() == at, "without a change: {:?}", link.manifest);
    Ok(())
}

/// A stream has not expired if it has had no writes, or if its next record is recent.
#[tokio::test(flavor = "multi_thread")]
async fn idle_stream_is_not_considered_expired() -> Result<()> {
    let broker = Kafka::shared().await?;
    let log = KafkaLog::connect(KafkaConfig::new(broker.bootstrap(), "quiet", 1)).await?;
    log.append(vec![put("x", "one")]).await?;
    const LONG_AGO_MS: i64 = 1_000;
    log.check_complete(SHARD, Offset(1), LONG_AGO_MS).await?;
    log.append(vec![put("y", "two")]).await?;
    log.check_complete(SHARD, Offset(1), LONG_AGO_MS).await?;
    Ok(())
}

/// If the indexer may not read the stream, the shard's status reports the failure and the indexer
/// is not ready.
#[tokio::test(flavor = "multi_thread")]
async fn denied_stream_access_is_reported_as_a_shard_failure() -> Result<()> {
    let broker = Kafka::shared().await?;
    let fixture = world_of(broker, "forbidden").await?;
    let _first = fixture.start("a");
    let at = fixture.append(vec![put("x", "one")]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x"]));
    ensure!(fixture.health.why_not().is_none(), "{:?}", fixture.health);
    broker.allow("forbidden", "describe write").await?;
    let at = fixture.append(vec![put("y", "two")]).await?;
    fixture.until_hint("why", |hint| hint.failure.starts_with("AX-C008")).await?;
    let why_not = fixture.health.why_not().context("it is not ready")?;
    ensure!(why_not.contains("AX-C008"), "{why_not}");
    broker.allow("forbidden", "read").await?;
    ensure!(fixture.paths_at(at).await? == set(&["x", "y"]));
    fixture.until_hint("it is well again", |hint| hint.failure.is_empty()).await?;
    ensure!(fixture.health.why_not().is_none(), "{:?}", fixture.health);
    Ok(())
}

/// Makes Kafka roll a segment on each append, and compact all segments but the last.
async fn clean_at_once(config: &KafkaConfig) -> Result<()> {
    let admin: AdminClient<DefaultClientContext> =
        ClientConfig::new().set("bootstrap.servers", &config.bootstrap).create()?;
    let limit = (config.max_record_bytes * 2).to_string();
    let settings = AlterConfig::new(ResourceSpecifier::Topic(&config.topic))
        .set("cleanup.policy", "compact")
        .set("message.timestamp.type", "LogAppendTime")
        .set("max.message.bytes", &limit)
        .set("delete.retention.ms", "1")
        .set("segment.ms", "1")
        .set("min.cleanable.dirty.ratio", "0.0");
    let altered = admin.alter_configs([&settings], &AdminOptions::new()).await?;
    ensure!(altered[0].is_ok(), "{altered:?}");
    Ok(())
}

async fn all(log: &KafkaLog) -> Result<Vec<Record>> {
    let bounds = log.bounds(SHARD).await?;
    let mut reader = log.read(SHARD, bounds.start, "").await?;
    let limits =
        ReadLimits { max_records: 1_000, max_bytes: usize::MAX, max_wait: Duration::from_secs(5) };
    let mut records = Vec::new();
    while reader.position() < bounds.end {
        let batch = reader.next(limits).await?;
        ensure!(!batch.records.is_empty(), "nothing came at {}", reader.position());
        records.extend(batch.records);
    }
    Ok(records)
}
