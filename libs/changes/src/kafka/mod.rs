//! The change stream on Kafka. The main type is [`KafkaLog`].
//!
//! A reader assigns its partition by hand, at the position that it is given. It joins no group and commits nothing, and
//! no offset is ever reset silently.
//!
//! The stream's identity is the id that the cluster gives a topic at its creation. When a topic is deleted and
//! created again, the client library goes on at the old position. So a reader asks for the id *after* it has received
//! records and before it hands them out. Ids are never used again: if the id is unchanged, the records belong to the
//! stream that the reader started on. One broker answers. It may learn of a new topic some milliseconds after another
//! broker, and then the reader hears of it a moment late.
//!
//! Rejected: a marker record in each partition. Compaction, races between creators, and creators that die half-way
//! make it unreliable.

mod client;
mod config;
mod connection_errors;
mod copies;
mod erase;
mod errors;
mod identity;
mod native;
mod producer;
mod reader;
mod retention;
mod tokens;
mod topic;

use crate::{Appended, Bounds, ChangeLog, LogError, LogReader, NewRecord};
use ax_model::{Offset, ShardId};
use client::Client;
use identity::Identity;
use native::leader_epoch::{self, Truncation};
use parking_lot::Mutex;
use producer::Producer;
use rdkafka::error::KafkaResult;
use reader::{KafkaReader, Opening};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::RecvTimeoutError;
use std::time::{Duration, Instant};

pub use config::{KafkaConfig, reserved_key};
pub use tokens::{TokenConfig, TokenSource};

/// Wait between two questions while a partition has no leader. It gets one within some 100 ms.
const PAUSE: Duration = Duration::from_millis(50);

/// A topic as a change log. Cheap to share: one producer, whatever the number of callers; each reader
/// has a connection of its own.
///
/// While no broker can be reached, calls fail with [`LogError::Unavailable`], after
/// [`KafkaConfig::request_timeout`] at the latest (a reader: `max_wait` and that), appends after
/// [`KafkaConfig::delivery_timeout`]. Log and readers go on by themselves when a broker is back.
pub struct KafkaLog {
    shared: Arc<Shared>,
}

/// What the log and its readers have in common.
struct Shared {
    config: KafkaConfig,
    asking: Arc<Client>,
    identity: Identity,
    producer: Producer,
    /// By partition: whether what a reader heard last was a record or the end, and no error.
    readable: Mutex<BTreeMap<ShardId, bool>>,
}

impl KafkaLog {
    /// Connects, creates the topic when it is absent, and checks its settings when it is not.
    ///
    /// # Errors
    /// [`LogError::Unavailable`] when the brokers cannot be reached, [`LogError::Misconfigured`] when
    /// the topic is not what `config` says, or `config` is not valid.
    pub async fn connect(config: KafkaConfig) -> Result<Self, LogError> {
        config.check()?;
        if let Some(tokens) = &config.tokens {
            tokens.start().await?;
        }
        let asking = Arc::new(Client::asking(&config)?);
        topic::ensure(&config, &asking).await?;
        if let Ok((_, Some(warning))) = copies::check(&config, &asking).await {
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
        // The identity is asked for after these: if it is as expected, they are of the right stream.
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

    async fn check_kept(
        &self,
        partition: ShardId,
        position: Offset,
        leader_epoch: u32,
    ) -> Result<(), LogError> {
        self.shared.check_partition(partition)?;
        self.shared.check_kept(partition, position, leader_epoch).await
    }

    async fn warning(&self) -> Result<Option<String>, LogError> {
        let (copies, warning) = copies::check(&self.shared.config, &self.shared.asking).await?;
        if copies > 0 {
            metrics::gauge!("ax_changes_copies").set(copies as f64); // the topic was there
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
    /// Whether a partition was read without an error lately; if it never was, whether another was.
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

    /// The epoch of a partition's leader; `None` from brokers that do not tell.
    async fn leader_epoch(&self, partition: ShardId) -> Result<Option<u32>, LogError> {
        self.with_retries(|| self.asking.leader_epoch(&self.config, partition)).await
    }

    /// Asks a question, and repeats it while the partition has no leader.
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
                    return Err(errors::of_request(&self.config, &error));
                }
            }
        }
    }

    async fn check_kept(
        &self,
        partition: ShardId,
        position: Offset,
        leader_epoch: u32,
    ) -> Result<(), LogError> {
        // There is nothing before the first position, and within one epoch no record is lost.
        if position == Offset(0) || self.leader_epoch(partition).await? == Some(leader_epoch) {
            return Ok(());
        }
        let config = self.config.clone();
        let ask = move || {
            let place = config.place(partition, position, Some(leader_epoch));
            leader_epoch::check_truncation(&config, place, config.request_timeout)
        };
        match blocking(ask).await {
            Ok(Truncation::None) => Ok(()),
            Ok(Truncation::At(end)) => {
                Err(LogError::Truncated { partition, position, end: offset(end) })
            }
            Err(error) => Err(errors::of_request(&self.config, &error)),
        }
    }
}

/// Runs a call that waits for the network on a thread that may block.
async fn blocking<T: Send + 'static>(
    call: impl FnOnce() -> Result<T, rdkafka::error::KafkaError> + Send + 'static,
) -> Result<T, rdkafka::error::KafkaError> {
    ax_telemetry::blocking(call).await.map_err(|_| rdkafka::error::KafkaError::Canceled)?
}

/// Drops a client on a thread that may block, if there is a runtime: it waits for the client's threads.
///
/// The runtime only waits for a limited time, because those threads can deadlock when a partition's leader dies. In
/// librdkafka 2.12, `rd_kafka_broker_fail` and `rd_kafka_toppar_handle_OffsetForLeaderEpoch` take two locks in opposite order.
fn drop_in_background<T: Send + 'static>(value: T) {
    const PATIENCE: Duration = Duration::from_secs(30);
    if let Ok(runtime) = tokio::runtime::Handle::try_current() {
        runtime.spawn_blocking(move || {
            let (done, finished) = std::sync::mpsc::channel::<()>();
            let dropping = std::thread::Builder::new().spawn(move || drop((value, done)));
            if dropping.is_ok() && finished.recv_timeout(PATIENCE) == Err(RecvTimeoutError::Timeout)
            {
                tracing::warn!("a Kafka client has not stopped; its threads are abandoned");
            }
        });
    }
}

/// An offset of Kafka. Negative ones mean "unknown", and become zero.
fn offset(raw: i64) -> Offset {
    Offset(u64::try_from(raw).unwrap_or(0))
}
