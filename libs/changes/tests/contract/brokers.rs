//! How many brokers have a change, with several real ones.

use crate::support::{LONG, numbered};
use anyhow::{Context as _, Result, ensure};
use ax_changes::{
    ChangeLog as _, LogError, ReadLimits,
    kafka::{KafkaConfig, KafkaLog},
};
use ax_harness::{Kafka, eventually};
use ax_model::{Offset, ShardId};
use rdkafka::{
    ClientConfig,
    admin::{AdminClient, AdminOptions, AlterConfig, ResourceSpecifier},
    client::DefaultClientContext,
};
use std::time::Duration;

/// Copies of a new topic's partition, and how many of them must have an append.
async fn made(kafka: &Kafka, topic: &str) -> Result<(usize, String)> {
    KafkaLog::connect(KafkaConfig::new(kafka.bootstrap(), topic, 1)).await?;
    let admin = admin(kafka)?;
    let found = admin.inner().fetch_metadata(Some(topic), LONG)?;
    let copies = found.topics()[0].partitions()[0].replicas().len();
    let asked = [ResourceSpecifier::Topic(topic)];
    let found = admin.describe_configs(&asked, &AdminOptions::new()).await?;
    let found = found.into_iter().next().context("one topic")?.map_err(anyhow::Error::msg)?;
    let in_sync = found.get("min.insync.replicas").and_then(|entry| entry.value.clone());
    Ok((copies, in_sync.context("it is set")?))
}

fn admin(kafka: &Kafka) -> Result<AdminClient<DefaultClientContext>> {
    Ok(ClientConfig::new().set("bootstrap.servers", kafka.bootstrap()).create()?)
}

async fn set_in_sync(kafka: &Kafka, topic: &str, number: &str) -> Result<()> {
    let topic = ResourceSpecifier::Topic(topic);
    let wanted = AlterConfig::new(topic).set("cleanup.policy", "compact");
    let wanted = wanted.set("min.insync.replicas", number);
    let altered = admin(kafka)?.alter_configs([&wanted], &AdminOptions::new()).await?;
    ensure!(altered.iter().all(Result::is_ok), "{altered:?}");
    Ok(())
}

/// Starts another broker, and waits until the first one tells clients of it.
async fn join(first: &Kafka, node: u32) -> Result<Kafka> {
    let joined = first.join(node).await?;
    let admin = admin(first)?;
    eventually(LONG, "clients hear of it", async || {
        let found = admin.inner().fetch_metadata(None, LONG)?.brokers().len();
        ensure!(found == node as usize, "{found} brokers");
        Ok(())
    })
    .await?;
    Ok(joined)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_topic_gets_as_many_copies_as_there_are_brokers_for() -> Result<()> {
    let first = Kafka::start().await?;
    let single = KafkaLog::connect(KafkaConfig::new(first.bootstrap(), "single", 1)).await?;
    ensure!(single.warning().await?.is_none(), "there is but one broker");
    let _second = join(&first, 2).await?;
    let warning = single.warning().await?.context("it has one copy, of two")?;
    ensure!(warning.starts_with("changes are stored on only 1 of 2 brokers"), "{warning}");
    ensure!(made(&first, "two").await? == (2, "1".to_owned()));
    let mut third = join(&first, 3).await?;
    ensure!(made(&first, "three").await? == (3, "2".to_owned()));
    let three = KafkaLog::connect(KafkaConfig::new(first.bootstrap(), "three", 1)).await?;
    ensure!(three.warning().await?.is_none());
    set_in_sync(&first, "three", "1").await?;
    let warning = three.warning().await?.context("one broker is enough for an append")?;
    ensure!(warning.contains("`min.insync.replicas`"), "{warning}");
    set_in_sync(&first, "three", "2").await?;
    // And so one of them may be away.
    three.append(numbered(0..1)).await?;
    third.kill9()?;
    eventually(LONG, "appends go on", async || Ok(three.append(numbered(1..2)).await.map(drop)?))
        .await
}

/// An append requires at least as many in-sync replicas as the brokers' default.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_topic_needs_as_many_brokers_as_their_default_says() -> Result<()> {
    let first = Kafka::start_set("min.insync.replicas=3").await?;
    let _second = join(&first, 2).await?;
    let _third = join(&first, 3).await?;
    ensure!(made(&first, "strict").await? == (3, "3".to_owned()));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partition_without_a_leader_is_an_error() -> Result<()> {
    let first = Kafka::start().await?;
    let mut second = join(&first, 2).await?;
    let config =
        KafkaConfig { replication: Some(1), ..KafkaConfig::new(first.bootstrap(), "one", 4) };
    let log = KafkaLog::connect(config).await?;
    let admin = admin(&first)?;
    let found = admin.inner().fetch_metadata(Some("one"), LONG)?;
    let partitions = found.topics()[0].partitions();
    let theirs = partitions.iter().find(|partition| partition.leader() == 2);
    let theirs = ShardId(u32::try_from(theirs.context("half of them")?.id())?);
    let mut reader = log.read(theirs, Offset(0), "").await?;
    let limits = ReadLimits { max_records: 1, max_bytes: 1, max_wait: Duration::from_millis(100) };
    reader.next(limits).await?;
    second.kill9()?;
    eventually(LONG, "who waits for records hears of it", async || {
        match reader.next(limits).await {
            Err(LogError::Unavailable(_)) => Ok(()),
            other => anyhow::bail!("{other:?}"),
        }
    })
    .await
}
