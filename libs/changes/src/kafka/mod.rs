//! The Kafka back end of the change stream. The main type is [`KafkaLog`].
//!
//! Each reader assigns its partition manually, at the position it is given. Readers do not join a
//! consumer group or commit offsets, and offsets are never reset silently.
//!
//! The stream is identified by the topic ID, which Kafka assigns at creation. If a topic is deleted
//! and recreated, librdkafka simply continues at the old offset. A reader therefore checks the ID
//! *after* receiving records and before returning them. IDs are never reused, so an unchanged ID
//! proves that the records belong to the original stream. The check goes to one broker, which may
//! learn of a new topic a few milliseconds after the others, so detection can be slightly delayed.
//!
//! A marker record in each partition would not work as an ID. Compaction, concurrent topic creation
//! and crashes during creation make it unreliable.

mod client;
mod config;
mod connection_errors;
mod erase;
mod errors;
mod identity;
mod native;
mod producer;
mod reader;
mod replication_check;
mod retention;
mod tokens;
mod topic;

use crate::{Appended, Bounds, ChangeLog, LogError, LogReader, NewRecord};
use ax_model::{Offset, ShardId};
use client::Client;
use identity::Identity;
use native::truncation::{self, Truncation};
use parking_lot::Mutex;
use producer::Producer;
use rdkafka::error::KafkaResult;
use reader::{KafkaReader, Opening};
use std::{
    collections::BTreeMap,
    sync::{Arc, mpsc::RecvTimeoutError},
    time::{Duration, Instant},
};

pub use config::{KafkaConfig, reserved_key};
pub use tokens::{TokenConfig, TokenSource};

/// Retry interval while a partition has no leader. Elections take about 100 ms.
const PAUSE: Duration = Duration::from_millis(50);

/// A change log backed by a Kafka topic. All callers share one producer, and each reader has its
/// own connection.
///
/// While no broker is reachable, calls fail with [`LogError::Unavailable`] within
/// [`KafkaConfig::request_timeout`] (plus `max_wait` for reads), and appends fail after
/// [`KafkaConfig::delivery_timeout`]. The log and its readers recover automatically.
pub struct KafkaLog {
    shared: Arc<Shared>,
}

/// State shared by the log and its readers.
struct Shared {
    config: KafkaConfig,
    asking: Arc<Client>,
    identity: Identity,
    producer: Producer,
    /// For each partition, whether the last event was a record or end-of-partition, not an error.
    readable: Mutex<BTreeMap<ShardId, bool>>,
}

impl KafkaLog {
    /// Connects to Kafka. Creates the topic if it does not exist, and validates its settings.
    ///
    /// # Errors
    /// [`LogError::Unavailable`] if the brokers are unreachable, and [`LogError::Misconfigured`] if
    /// `config` is invalid or the topic does not match it.
    pub async fn connect(config: KafkaConfig) -> Result<Self, LogError> {
        config.check()?;
        if let Some(tokens) = &config.tokens {
            tokens.start().await?;
        }
        let asking = Arc::new(Client::asking(&config)?);
        topic::ensure(&config, &asking).await?;
        if let Ok((_, Some(warning))) = replication_check::check(&config, &asking).await {
            tracing::warn!("{warning}");
        }
        let identity = Identity::new(config.clone(), asking.clone());
        let producer = Producer::new(config.clone())?;
        let readable = Mutex::default();
        Ok(Self { shared: Arc::new(Shared { config, asking, identity, producer, readable }) })
    }
}

impl std::fmt::Debug for KafkaLog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("KafkaLog").field("topic", &self.shared.config.topic).finish_non_exhaustive()
    }
}

#[async_trait::async_trait]
impl ChangeLog for KafkaLog {
    fn partitions(&self) -> u32 {
        self.shared.config.partitions
    }

    async fn log_id(&self) -> Result<String, LogError> {
        self.shared.identity.as_of(Instant::now()).await
    }

    async fn append(&self, records: Vec<NewRecord>) -> Result<Vec<Appended>, LogError> {
        for record in &records {
            self.shared.check_partition(record.partition)?;
            record.check_size(self.shared.config.max_record_bytes)?;
        }
        self.shared.producer.append(records).await
    }

    async fn bounds(&self, partition: ShardId) -> Result<Bounds, LogError> {
        self.shared.bounds(partition).await
    }

    async fn read(
        &self,
        partition: ShardId,
        from: Offset,
        log_id: &str,
    ) -> Result<Box<dyn LogReader>, LogError> {
        self.shared.check_partition(partition)?;
        let leader_epoch = self.shared.leader_epoch(partition).await;
        // Fetch the topic ID last: if it matches, the epoch and bounds belong to the right stream.
        let bounds = self.shared.bounds(partition).await;
        let found = self.shared.identity.as_of(Instant::now()).await?;
        if !log_id.is_empty() && found != log_id {
            let expected = log_id.to_owned();
            return Err(LogError::Recreated { expected, found, position: from });
        }
        let Bounds { start, end } = bounds?;
        if from < start || from > end {
            return Err(LogError::OutOfRange { partition, position: from, start, end });
        }
        let is_at_end = from == end;
        let opening =
            Opening { partition, from, log_id: found, leader_epoch: leader_epoch?, is_at_end };
        Ok(Box::new(KafkaReader::open(self.shared.clone(), opening).await?))
    }

    async fn leader_epoch(&self, partition: ShardId) -> Result<Option<u32>, LogError> {
        self.shared.check_partition(partition)?;
        self.shared.leader_epoch(partition).await
    }

    async fn check_not_truncated(
        &self,
        partition: ShardId,
        position: Offset,
        leader_epoch: u32,
    ) -> Result<(), LogError> {
        self.shared.check_partition(partition)?;
        self.shared.check_not_truncated(partition, position, leader_epoch).await
    }

    async fn warning(&self) -> Result<Option<String>, LogError> {
        let (copies, warning) =
            replication_check::check(&self.shared.config, &self.shared.asking).await?;
        if copies > 0 {
            metrics::gauge!("ax_changes_copies").set(copies as f64); // the topic exists
        }
        Ok(warning)
    }

    async fn check_complete(
        &self,
        partition: ShardId,
        position: Offset,
        complete_at_ms: i64,
    ) -> Result<(), LogError> {
        self.check_age(partition, position, complete_at_ms).await
    }

    async fn erase_replaced(&self, last: &BTreeMap<ShardId, Offset>) -> Result<(), LogError> {
        self.compact_now(last).await
    }
}

impl Shared {
    /// Checks whether the last read of a partition succeeded. For a partition that was never read,
    /// checks whether any other partition is readable.
    fn is_readable(&self, partition: ShardId) -> bool {
        let readable = self.readable.lock();
        readable.get(&partition).or(readable.values().max()) == Some(&true)
    }

    fn check_partition(&self, partition: ShardId) -> Result<(), LogError> {
        let partitions = self.config.partitions;
        if partition.0 < partitions {
            return Ok(());
        }
        Err(LogError::NoPartition { partition, partitions })
    }

    async fn bounds(&self, partition: ShardId) -> Result<Bounds, LogError> {
        self.check_partition(partition)?;
        let (start, end) =
            self.with_retries(|| self.asking.watermarks(&self.config, partition)).await?;
        Ok(Bounds { start: offset(start), end: offset(end) })
    }

    /// Fetches the partition's leader epoch. Returns `None` if the brokers do not report epochs.
    async fn leader_epoch(&self, partition: ShardId) -> Result<Option<u32>, LogError> {
        self.with_retries(|| self.asking.leader_epoch(&self.config, partition)).await
    }

    /// Sends a request, and retries it while the partition has no leader.
    async fn with_retries<T, F>(&self, ask: impl Fn() -> F) -> Result<T, LogError>
    where
        F: Future<Output = KafkaResult<T>>,
    {
        let deadline = Instant::now() + self.config.request_timeout;
        loop {
            match ask().await {
                Ok(answer) => return Ok(answer),
                Err(error) if errors::is_passing(&error) && Instant::now() < deadline => {
                    tokio::time::sleep(PAUSE).await;
                }
                Err(error) => {
                    self.asking.bootstrap_again(&self.config);
                    return Err(errors::request_error(&self.config, &error));
                }
            }
        }
    }

    async fn check_not_truncated(
        &self,
        partition: ShardId,
        position: Offset,
        leader_epoch: u32,
    ) -> Result<(), LogError> {
        // No records precede offset 0, and records are never lost within one epoch.
        if position == Offset(0) || self.leader_epoch(partition).await? == Some(leader_epoch) {
            return Ok(());
        }
        let config = self.config.clone();
        let ask = move || {
            let place = config.place(partition, position, Some(leader_epoch));
            truncation::check_truncation(&config, place, config.request_timeout)
        };
        match blocking(ask).await {
            Ok(Truncation::None) => Ok(()),
            Ok(Truncation::At(end)) => {
                Err(LogError::Truncated { partition, position, end: offset(end) })
            }
            Err(error) => Err(errors::request_error(&self.config, &error)),
        }
    }
}

/// Runs a blocking network call on the blocking thread pool.
async fn blocking<T: Send + 'static>(
    call: impl FnOnce() -> Result<T, rdkafka::error::KafkaError> + Send + 'static,
) -> Result<T, rdkafka::error::KafkaError> {
    ax_telemetry::blocking(call).await.map_err(|_| rdkafka::error::KafkaError::Canceled)?
}

/// Drops a client on the blocking thread pool, if there is a runtime, because dropping it joins its
/// threads.
///
/// The wait is limited, because those threads can deadlock when a partition's leader dies. In
/// librdkafka 2.12, `rd_kafka_broker_fail` and `rd_kafka_toppar_handle_OffsetForLeaderEpoch` take
/// two locks in opposite order.
fn drop_in_background<T: Send + 'static>(value: T) {
    const DROP_TIMEOUT: Duration = Duration::from_secs(30);
    if let Ok(runtime) = tokio::runtime::Handle::try_current() {
        runtime.spawn_blocking(move || {
            let (done, finished) = std::sync::mpsc::channel::<()>();
            let dropping = std::thread::Builder::new().spawn(move || drop((value, done)));
            if dropping.is_ok()
                && finished.recv_timeout(DROP_TIMEOUT) == Err(RecvTimeoutError::Timeout)
            {
                tracing::warn!("a Kafka client did not shut down in time; abandoning its threads");
            }
        });
    }
}

/// Converts a Kafka offset. Negative values mean "unknown", and become zero.
fn offset(raw: i64) -> Offset {
    Offset(u64::try_from(raw).unwrap_or(0))
}
