//! Kafka when a broker dies or loses records, and when the topic is created again, trimmed, or not as it should be.

use crate::backends::{Backend as _, OnKafka, PARTITIONS};
use crate::support::{LONG, all, at_most, noise, numbered, reader, record, take, value};
use anyhow::{Context as _, Result, bail, ensure};
use ax_changes::kafka::{KafkaConfig, KafkaLog};
use ax_changes::{ChangeLog, LogError, LogReader, NewRecord, ReadLimits};
use ax_harness::{Kafka, eventually};
use ax_model::{Code, Offset, ShardId};
use rdkafka::ClientConfig;
use rdkafka::TopicPartitionList;
use rdkafka::admin::{AdminClient, AdminOptions, AlterConfig, ResourceSpecifier};
use rdkafka::client::DefaultClientContext;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

fn admin(bootstrap: &str) -> Result<AdminClient<DefaultClientContext>> {
    Ok(ClientConfig::new().set("bootstrap.servers", bootstrap).create()?)
}

async fn recreate(stream: &OnKafka) -> Result<()> {
    let admin = admin(&stream.config.bootstrap)?;
    let topic = [stream.config.topic.as_str()];
    let old = stream.log().log_id().await?;
    let deleted = admin.delete_topics(&topic, &AdminOptions::new()).await?;
    ensure!(deleted[0].is_ok(), "{deleted:?}");
    // The broker learns of the deletion after the controller. Until then, connecting finds the old topic and creates none.
    eventually(LONG, "the topic is created again", async || {
        let log = KafkaLog::connect(stream.config.clone()).await?;
        ensure!(log.log_id().await? != old, "the broker still has the old topic");
        Ok(())
    })
    .await
}

/// Reads until an error that is not about reachability.
async fn next_error(reader: &mut dyn LogReader) -> Result<LogError> {
    let limits = ReadLimits { max_wait: Duration::from_millis(500), ..at_most(100) };
    eventually(LONG, "the reader says what happened", async || match reader.next(limits).await {
        Ok(batch) => bail!("it read {} records", batch.records.len()),
        Err(error) if error.is_retryable() => Err(error.into()),
        Err(error) => Ok(error),
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_topic_made_anew_is_another_stream() -> Result<()> {
    let stream = OnKafka::fresh().await?;
    let log = stream.log();
    let old = log.log_id().await?;
    log.append(numbered(0..10)).await?;
    let mut behind = log.read(ShardId(0), Offset(5), &old).await?;
    let mut idle = reader(&*log, 0).await?;
    take(&mut *idle, 10).await?;
    recreate(&stream).await?;
    // The new stream has positions 5 and 10 too: going on there would skip what is before.
    eventually(LONG, "appends go on", async || Ok(log.append(numbered(0..20)).await.map(drop)?))
        .await?;
    for live in [&mut behind, &mut idle] {
        let error = next_error(&mut **live).await?;
        ensure!(matches!(error, LogError::Recreated { .. }), "{error}");
    }
    let error = log.read(ShardId(0), Offset(5), &old).await.err().context("another stream")?;
    ensure!(matches!(error, LogError::Recreated { position: Offset(5), .. }), "{error}");
    ensure!(log.log_id().await? != old);
    Ok(())
}

fn megabytes(of: &str, count: u64) -> Vec<NewRecord> {
    (0..count).map(|n| record(0, of, noise(1 << 20, n))).collect()
}

/// A reader with a full buffer does not fetch, so it sleeps through the change and wakes up with the
/// new topic under its old position.
#[tokio::test(flavor = "multi_thread")]
async fn a_reader_that_slept_through_it_mixes_no_streams() -> Result<()> {
    let stream = OnKafka::fresh().await?;
    let log = stream.log();
    log.append(megabytes("old", 40)).await?;
    let mut slow = reader(&*log, 0).await?;
    take(&mut *slow, 1).await?;
    recreate(&stream).await?;
    let again = || log.append(megabytes("new", 60));
    eventually(LONG, "appends go on", async || Ok(again().await.map(drop)?)).await?;
    let error = loop {
        match slow.next(at_most(1)).await {
            Ok(batch) => ensure!(batch.records.iter().all(|record| record.key == "old")),
            Err(error) if error.is_retryable() => {}
            Err(error) => break error,
        }
    };
    ensure!(matches!(error, LogError::Recreated { .. }), "{error}");
    Ok(())
}

/// Forgets what is before `offset`, which takes a policy that the log itself would refuse.
async fn trim(stream: &OnKafka, offset: i64) -> Result<()> {
    let (admin, topic) = (admin(&stream.config.bootstrap)?, stream.config.topic.as_str());
    let limit = (stream.config.max_record_bytes * 2).to_string();
    let policy = AlterConfig::new(ResourceSpecifier::Topic(topic))
        .set("cleanup.policy", "compact,delete")
        .set("max.message.bytes", &limit);
    let altered = admin.alter_configs([&policy], &AdminOptions::new()).await?;
    ensure!(altered[0].is_ok(), "{altered:?}");
    let mut before = TopicPartitionList::new();
    before.add_partition_offset(topic, 0, rdkafka::Offset::Offset(offset))?;
    eventually(LONG, "the policy has arrived", async || {
        let trimmed = admin.delete_records(&before, &AdminOptions::new()).await?;
        Ok(trimmed.elements()[0].error()?)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_position_before_the_start_is_refused_not_skipped() -> Result<()> {
    let stream = OnKafka::fresh().await?;
    let log = stream.log();
    log.append(megabytes("k", 40)).await?;
    let mut live = reader(&*log, 0).await?;
    take(&mut *live, 1).await?;
    trim(&stream, 39).await?;
    let error = log.read(ShardId(0), Offset(38), "").await.err().context("it was trimmed")?;
    let range = LogError::OutOfRange {
        partition: ShardId(0),
        position: Offset(38),
        start: Offset(39),
        end: Offset(40),
    };
    ensure!(error == range, "{error}");
    let error = loop {
        let before = live.position();
        match live.next(at_most(1)).await {
            Ok(batch) => ensure!(batch.records.iter().all(|record| record.offset == before)),
            Err(error) if error.is_retryable() => {}
            Err(error) => break error,
        }
    };
    ensure!(matches!(error, LogError::OutOfRange { start: Offset(39), .. }), "{error}");
    ensure!(live.position() < Offset(39), "nothing was skipped");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn several_processes_create_one_topic() -> Result<()> {
    let first = OnKafka::fresh().await?;
    let mut config = first.config.clone();
    config.topic += ".raced";
    let connecting = (0..6).map(|_| tokio::spawn(KafkaLog::connect(config.clone())));
    let mut ids = BTreeSet::new();
    for log in connecting.collect::<Vec<_>>() {
        ids.insert(log.await??.log_id().await?);
    }
    ensure!(ids.len() == 1, "{ids:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_topic_that_is_not_compacted_is_refused() -> Result<()> {
    use rdkafka::admin::{NewTopic, TopicReplication};
    let first = OnKafka::fresh().await?;
    let mut config = first.config.clone();
    config.topic += ".plain";
    let topic = NewTopic::new(&config.topic, PARTITIONS as i32, TopicReplication::Fixed(1));
    let admin = admin(&config.bootstrap)?;
    let created = admin.create_topics([&topic], &AdminOptions::new()).await?;
    ensure!(created[0].is_ok(), "{created:?}");
    let error = KafkaLog::connect(config).await.err().context("not compacted")?;
    ensure!(matches!(&error, LogError::Misconfigured(why) if why.contains("cleanup")), "{error}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_broker_loses_nothing_and_readers_go_on() -> Result<()> {
    let mut broker = Kafka::start().await?;
    let stream = OnKafka::fresh_on(&broker).await?;
    let log = stream.log();
    let mut live = reader(&*log, 0).await?;
    log.append(numbered(0..50)).await?;
    take(&mut *live, 30).await?;
    let appending = tokio::spawn(append_one_by_one(log.clone(), 50..80));
    broker.kill9()?;
    let in_the_dark = numbered(80..90);
    let waiting = tokio::spawn({
        let log = log.clone();
        async move { log.append(in_the_dark).await }
    });
    let error = log.bounds(ShardId(0)).await.err().context("the broker is down")?;
    ensure!(error.is_retryable(), "{error}");
    broker.restart().await?;
    waiting.await?.context("an append that met the outage ends well after it")?;
    let acknowledged = appending.await??;
    let numbers: Vec<_> = all(&*log, 0).await?.iter().map(value).collect();
    for number in (0..50).chain(acknowledged).chain(80..90) {
        let count = numbers.iter().filter(|seen| **seen == number.to_string()).count();
        ensure!(count == 1, "{number} stands {count} times in {numbers:?}");
    }
    // The reader of before goes on where it was.
    let rest = eventually(LONG, "the reader is back", async || {
        live.next(at_most(1)).await?.records.pop().context("nothing yet")
    })
    .await?;
    ensure!(rest.offset == Offset(30) && value(&rest) == "30");
    take(&mut *live, numbers.len() - 31).await?;
    ensure!(live.position() == log.bounds(ShardId(0)).await?.end);
    Ok(())
}

/// A position from before a truncation stays invalid after the stream has grown past it. Otherwise
/// the reader would skip the records that replaced the lost ones.
#[tokio::test(flavor = "multi_thread")]
async fn a_stream_that_lost_its_end_is_noticed_however_long_it_has_grown() -> Result<()> {
    let (mut broker, part) = (Kafka::start().await?, ShardId(0));
    let stream = OnKafka::fresh_on(&broker).await?;
    let log = stream.log();
    for number in 0..28 {
        log.append(numbered(number..number + 1)).await?;
    }
    let epoch = log.leader_epoch(part).await?.context("a leader has an epoch")?;
    let mut idle = log.read(part, Offset(28), "").await?;
    let mut behind = reader(&*log, 0).await?;
    take(&mut *behind, 3).await?;
    ensure!(behind.leader_epoch() == Some(epoch));
    broker.lose_end(&stream.config.topic, 0, 7)?;
    broker.restart().await?;
    eventually(LONG, "appends go on", async || Ok(log.append(numbered(50..80)).await.map(drop)?))
        .await?;
    let end = Offset(7);
    let cut = |position| LogError::Truncated { partition: part, position, end };
    let error = next_error(&mut *idle).await?;
    ensure!(error == cut(Offset(28)), "{error}");
    log.check_not_truncated(part, Offset(7), epoch).await?;
    let error =
        log.check_not_truncated(part, Offset(8), epoch).await.err().context("it is gone")?;
    ensure!(error == cut(Offset(8)), "{error}");
    // Whoever was not that far yet goes on, and misses nothing. It may have read ahead of the failure.
    let mut seen = Vec::new();
    let outcome = loop {
        match behind.next(at_most(100)).await {
            Ok(batch) => seen.extend(batch.records.iter().map(value)),
            Err(error) if error.is_retryable() => {}
            Err(error) => break Err(error),
        }
        if seen.len() >= 34 {
            break Ok(());
        }
    };
    match outcome {
        Ok(()) => {
            let wanted = (3..7).chain(50..80).map(|number| number.to_string());
            ensure!(seen == wanted.collect::<Vec<_>>(), "{seen:?}");
        }
        Err(error) => {
            ensure!(matches!(error, LogError::Truncated { end: Offset(7), .. }), "{error}")
        }
    }
    let now = log.leader_epoch(part).await?.context("a leader has an epoch")?;
    ensure!(now > epoch, "{now} after {epoch}");
    log.check_not_truncated(part, log.bounds(part).await?.end, now)
        .await
        .context("what was appended since is there")
}

/// By default, the Kafka library only logs a corrupt record and continues after it.
#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_record_is_an_error_and_not_skipped() -> Result<()> {
    let mut broker = Kafka::start().await?;
    let stream = OnKafka::fresh_on(&broker).await?;
    let log = stream.log();
    log.append(numbered(0..3)).await?;
    log.append(vec![record(0, "damaged", noise(1 << 12, 7))]).await?;
    broker.damage_last(&stream.config.topic, 0).await?;
    broker.restart().await?;
    let mut live = eventually(LONG, "the broker is back", async || reader(&*log, 0).await).await?;
    ensure!(take(&mut *live, 3).await?.len() == 3, "what is before it can be read");
    let error = next_error(&mut *live).await?;
    let is_said =
        |error: &LogError| matches!(error, LogError::Unreadable { position: Offset(3), .. });
    ensure!(is_said(&error), "{error}");
    let again = log.read(ShardId(0), Offset(3), "").await.err().context("it is still damaged")?;
    ensure!(is_said(&again), "{again}");
    Ok(())
}

/// A missing DESCRIBE_CONFIGS permission does not prevent startup. A missing READ permission is
/// reported as such, and is not mistaken for an unavailable broker.
#[tokio::test(flavor = "multi_thread")]
async fn what_is_not_allowed_is_said_when_it_matters() -> Result<()> {
    let mut broker = Kafka::start().await?;
    let stream = OnKafka::fresh_on(&broker).await?;
    stream.log().append(numbered(0..3)).await?;
    broker.allow(&stream.config.topic, "describe write").await?;
    let log = eventually(LONG, "it starts without seeing settings", async || {
        let log = KafkaLog::connect(stream.config.clone()).await?;
        ensure!(log.append(numbered(3..4)).await.is_ok(), "it may append");
        Ok(log)
    })
    .await?;
    for from in [0, 4] {
        // At the partition's end, a busy broker may refuse only after the reader was opened.
        eventually(LONG, "it may not read", async || {
            let error = log.read(ShardId(0), Offset(from), "").await.err().context("it may")?;
            ensure!(matches!(error, LogError::Unreadable { .. }), "{error}");
            ensure!(error.to_string().contains("uthoriz"), "{error}");
            Ok(())
        })
        .await?;
    }
    let (part, end) = (ShardId(0), Offset(4));
    let epoch = log.leader_epoch(part).await?.context("a leader has an epoch")?;
    broker.restart().await?;
    eventually(LONG, "the refusal is told as one", async || {
        let error = log.check_not_truncated(part, end, epoch).await.err().context("not allowed")?;
        ensure!(error.code() == Code::LogUnreadable, "{error}");
        Ok(())
    })
    .await?;
    broker.allow(&stream.config.topic, "read").await?;
    broker.allow_on_group("ax-readers", "delete").await?; // and nothing else: nobody joins it
    eventually(LONG, "it goes on once it may", async || {
        log.check_not_truncated(part, end, epoch).await?;
        ensure!(all(&log, 0).await?.len() == 4);
        Ok(())
    })
    .await?;
    let mut idle = log.read(part, end, "").await?;
    let limits = ReadLimits { max_wait: Duration::from_secs(2), ..at_most(1) };
    ensure!(idle.next(limits).await?.records.is_empty());
    Ok(())
}

/// Partitions cannot be removed from a topic, so an extra partition must not prevent startup.
#[tokio::test(flavor = "multi_thread")]
async fn a_further_partition_does_no_harm() -> Result<()> {
    use rdkafka::admin::NewPartitions;
    let stream = OnKafka::fresh().await?;
    let wanted = NewPartitions::new(&stream.config.topic, PARTITIONS as usize + 1);
    let grown = admin(&stream.config.bootstrap)?;
    let grown = grown.create_partitions([&wanted], &AdminOptions::new()).await?;
    ensure!(grown[0].is_ok(), "{grown:?}");
    let log = KafkaLog::connect(stream.config.clone()).await?;
    ensure!(log.partitions() == PARTITIONS);
    log.append(numbered(0..1)).await?;
    let fewer = ax_changes::kafka::KafkaConfig { partitions: 9, ..stream.config };
    ensure!(matches!(KafkaLog::connect(fewer).await, Err(LogError::Misconfigured(_))));
    Ok(())
}

async fn append_one_by_one(
    log: Arc<dyn ChangeLog>,
    numbers: std::ops::Range<usize>,
) -> Result<Vec<usize>> {
    let mut acknowledged = Vec::new();
    for number in numbers {
        if log.append(numbered(number..number + 1)).await.is_ok() {
            acknowledged.push(number);
        }
    }
    Ok(acknowledged)
}

/// The leader of a new partition refuses what comes a moment too early. The client library took such
/// a record for delivered when the next one was accepted.
#[tokio::test(flavor = "multi_thread")]
async fn what_a_new_topic_refused_is_not_acknowledged() -> Result<()> {
    for round in 0..25 {
        let stream = OnKafka::fresh().await?;
        let log = stream.log();
        let appended = log.append(megabytes("k", 6)).await?;
        let places: Vec<_> = appended.iter().map(|place| place.offset.0).collect();
        let end = log.bounds(ShardId(0)).await?.end;
        ensure!(end == Offset(6) && places == [0, 1, 2, 3, 4, 5], "{round}: {end}, {places:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn no_broker_is_unavailable() -> Result<()> {
    let port = ax_harness::free_port()?;
    let mut config = ax_changes::kafka::KafkaConfig::new(format!("127.0.0.1:{port}"), "t", 1);
    config.request_timeout = Duration::from_millis(500);
    let error = KafkaLog::connect(config).await.err().context("nobody listens")?;
    ensure!(matches!(error, LogError::Unavailable(_)) && error.is_retryable(), "{error}");
    Ok(())
}

/// A broker that resumes after its session has expired is briefly fenced, and lists no brokers.
/// Clients that receive this metadata must still reconnect.
#[tokio::test(flavor = "multi_thread")]
async fn clients_outlive_metadata_without_brokers() -> Result<()> {
    let mut kafka = Kafka::start().await?;
    let mut config = KafkaConfig::new(kafka.bootstrap(), "stalled", 1);
    config.extra.insert("topic.metadata.refresh.interval.ms".into(), "20".into());
    config.extra.insert("metadata.max.age.ms".into(), "60000".into());
    config.extra.insert("fetch.wait.max.ms".into(), "20".into());
    let log =
        eventually(LONG, "it connects", async || Ok(KafkaLog::connect(config.clone()).await?))
            .await?;
    log.append(numbered(0..1)).await?;
    let mut live = reader(&log, 0).await?;
    take(&mut *live, 1).await?;
    kafka.pause()?;
    eventually(LONG, "a question times out", async || {
        log.bounds(ShardId(0)).await.err().context("answered")
    })
    .await?;
    kafka.resume()?;
    // A heartbeat may come first. Then nobody is fenced, and the rest passes at once.
    let _ = kafka.process().wait_for_log("Fencing broker", Duration::from_secs(2)).await;
    for n in 1..3 {
        eventually(LONG, "questions go on", async || Ok(log.log_id().await?)).await?;
        let appended =
            eventually(LONG, "appends go on", async || Ok(log.append(numbered(n..n + 1)).await?))
                .await?;
        eventually(LONG, "reading goes on", async || {
            let limits = ReadLimits { max_wait: Duration::from_millis(500), ..at_most(100) };
            ensure!(live.next(limits).await?.next > appended[0].offset);
            Ok(())
        })
        .await?;
    }
    Ok(())
}
