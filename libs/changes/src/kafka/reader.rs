//! Sequential reader for one Kafka partition.

use super::client::{Context, authorize};
use super::connection_errors::{ConnectionErrors, RecoveryAction};
use super::native::{bootstrap, leader_epoch};
use super::{Shared, drop_in_background, errors, offset};
use crate::{Batch, Bounds, LogError, LogReader, ReadLimits, Record};
use ax_model::{Offset, ShardId};
use bytes::Bytes;
use futures::FutureExt;
use rdkafka::Message;
use rdkafka::config::FromClientConfigAndContext;
use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::error::{KafkaError, KafkaResult};
use rdkafka::message::{BorrowedMessage, Headers};
use std::collections::VecDeque;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::timeout_at;

/// How often an idle reader checks that the topic has not been recreated.
const IDLE_CHECK: Duration = Duration::from_secs(1);
/// How often an idle reader checks that its partition has a leader. librdkafka does not report a
/// missing leader.
const LEADER_CHECK: Duration = Duration::from_secs(5);

/// How long a reader opened at the end of a partition waits for an error. Errors arrive
/// immediately, but success is only confirmed by the next record. The wait is skipped while other
/// readers are succeeding, so that shards move quickly.
const BAD_NEWS_WITHIN: Duration = Duration::from_millis(100);

/// A cursor in one partition, with its own connection.
pub(super) struct KafkaReader {
    shared: Arc<Shared>,
    partition: ShardId,
    /// ID of the stream that `position` belongs to.
    log_id: String,
    position: Offset,
    /// A leader epoch in which the partition contained the records read so far.
    leader_epoch: Option<u32>,
    /// Records after `position` that have been received but not yet returned.
    pending: VecDeque<Received>,
    pending_bytes: usize,
    received_at: Instant,
    led_at: Instant,
    /// An error to report once the pending records have been returned.
    failure: Option<LogError>,
    trouble: ConnectionErrors,
    consumer: Option<StreamConsumer<Context>>,
}

/// A record and the leader epoch in which it was written.
struct Received {
    record: Record,
    leader_epoch: Option<u32>,
}

/// Parameters for opening a reader.
pub(super) struct Opening {
    pub partition: ShardId,
    /// Start position, already checked against the bounds of stream `log_id`.
    pub from: Offset,
    pub log_id: String,
    /// The leader epoch, fetched before the bounds check.
    pub leader_epoch: Option<u32>,
    /// True if `from` is the current end of the partition.
    pub is_at_end: bool,
}

/// An event from the consumer.
enum Event {
    /// A record was added to `pending`.
    Record,
    /// The end of the partition.
    End,
    /// A connection error, which librdkafka retries.
    ConnectionError,
}

impl KafkaReader {
    /// Opens a reader, and waits for the first record or the end of the partition. An unreadable
    /// partition therefore fails here, instead of appearing idle later.
    pub async fn open(shared: Arc<Shared>, opening: Opening) -> Result<Self, LogError> {
        let Opening { partition, from, log_id, leader_epoch, is_at_end } = opening;
        let max_wait = if is_at_end { BAD_NEWS_WITHIN } else { shared.config.request_timeout };
        let mut reader = Self {
            shared,
            partition,
            log_id,
            position: from,
            leader_epoch,
            pending: VecDeque::new(),
            pending_bytes: 0,
            received_at: Instant::now(),
            led_at: Instant::now(),
            failure: None,
            trouble: ConnectionErrors::default(),
            consumer: None,
        };
        if is_at_end && reader.shared.is_readable(partition) {
            return reader.connect().map(|()| reader);
        }
        let deadline = tokio::time::Instant::now() + max_wait;
        let is_due = || tokio::time::Instant::now() >= deadline;
        while reader.failure.is_none()
            && matches!(reader.next_event(Some(deadline)).await?, Some(Event::ConnectionError))
            && !is_due()
        {}
        reader.failure.take().map_or(Ok(reader), Err)
    }

    /// Connects if necessary, resuming after the last received record.
    fn connect(&mut self) -> Result<(), LogError> {
        if self.consumer.is_some() {
            return Ok(());
        }
        let consumer = self.assign(self.received_to());
        let consumer =
            consumer.map_err(|error| errors::request_error(&self.shared.config, &error))?;
        self.consumer = Some(consumer);
        Ok(())
    }

    /// Returns the position after the last received record.
    fn received_to(&self) -> Offset {
        self.pending.back().map_or(self.position, |last| after(&last.record))
    }

    fn assign(&self, from: Offset) -> KafkaResult<StreamConsumer<Context>> {
        let config = &self.shared.config;
        let consumer: StreamConsumer<Context> =
            StreamConsumer::from_config_and_context(&config.reading(), Context::of(config))?;
        authorize(config, consumer.client())?;
        consumer.assign(&config.place(self.partition, from, self.leader_epoch).list()?)?;
        Ok(consumer)
    }

    fn disconnect(&mut self) {
        drop_in_background(self.consumer.take());
    }

    /// Receives the available records, up to `limits`. Waits only for the first record.
    async fn receive(&mut self, limits: ReadLimits) -> Result<(), LogError> {
        let deadline = tokio::time::Instant::now() + limits.max_wait;
        while self.has_room(limits) && self.failure.is_none() {
            let wait = self.pending.is_empty().then_some(deadline);
            if self.next_event(wait).await?.is_none() {
                return Ok(());
            }
        }
        Ok(())
    }

    /// Waits for the next event until `deadline`, or polls once if there is none. Cancel-safe.
    async fn next_event(
        &mut self,
        deadline: Option<tokio::time::Instant>,
    ) -> Result<Option<Event>, LogError> {
        self.connect()?;
        let Some(consumer) = &self.consumer else { return Ok(None) };
        let received = match deadline {
            Some(deadline) => timeout_at(deadline, consumer.recv()).await.ok(),
            None => consumer.recv().now_or_never(),
        };
        if let Some(received) = &received {
            let is_sound = matches!(received, Ok(_) | Err(KafkaError::PartitionEOF(_)));
            self.shared.readable.lock().insert(self.partition, is_sound);
        }
        match received {
            None => Ok(None),
            Some(Ok(message)) => {
                let leader_epoch = leader_epoch::message_epoch(&message);
                let record = record(&message);
                drop(message);
                self.trouble.clear();
                self.take_in(Received { record, leader_epoch });
                Ok(Some(Event::Record))
            }
            Some(Err(KafkaError::PartitionEOF(_))) => {
                self.trouble.clear();
                Ok(Some(Event::End))
            }
            Some(Err(error)) => self.recover(&error).await.map(|()| Some(Event::ConnectionError)),
        }
    }

    fn has_room(&self, limits: ReadLimits) -> bool {
        self.pending.len() < limits.max_records.max(1)
            && self.pending_bytes < limits.max_bytes.max(1)
    }

    fn take_in(&mut self, received: Received) {
        self.pending_bytes += num_bytes(&received.record);
        self.pending.push_back(received);
        self.received_at = Instant::now();
    }

    /// Handles a consumer error. Transient errors are left for librdkafka to retry. Other errors
    /// close the connection, and the next connection resumes after the last received record.
    async fn recover(&mut self, error: &KafkaError) -> Result<(), LogError> {
        tracing::debug!(%error, partition = %self.partition, "reading was interrupted");
        if errors::is_of_group(error) {
            return Ok(());
        }
        if errors::is_out_of_range(error) {
            self.disconnect();
            return Err(self.explain_range().await);
        }
        if errors::is_absent(error) || errors::is_fatal(error) {
            self.disconnect();
            self.check_identity(Instant::now()).await?;
            return Err(errors::request_error(&self.shared.config, error));
        }
        if errors::is_lasting(error) {
            self.disconnect();
            let (partition, position) = (self.partition, self.received_to());
            let reason = error.to_string();
            self.failure = Some(LogError::Unreadable { partition, position, reason });
        } else {
            self.trouble.note(error.to_string(), Instant::now());
        }
        Ok(())
    }

    /// Fails when the connection has been broken for some time.
    fn check_connection(&mut self) -> Result<(), LogError> {
        match self.trouble.remedy(Instant::now()) {
            RecoveryAction::Wait => Ok(()),
            RecoveryAction::Reconnect => {
                self.disconnect();
                Ok(())
            }
            RecoveryAction::Report(reason) => {
                self.disconnect();
                Err(LogError::Unavailable(reason))
            }
        }
    }

    /// Fails if the partition has no leader. Also re-adds the bootstrap servers if existing records
    /// are not arriving, because the consumer may have [lost its brokers](bootstrap).
    async fn check_leader(&mut self) -> Result<(), LogError> {
        let Bounds { end, .. } = self.shared.bounds(self.partition).await?;
        self.led_at = Instant::now();
        let is_stuck = end > self.position && self.received_at.elapsed() > LEADER_CHECK;
        if is_stuck && let Some(consumer) = &self.consumer {
            bootstrap::add_servers(consumer.client(), &self.shared.config.bootstrap);
        }
        Ok(())
    }

    /// Determines why the position is out of range: the topic may have been recreated or truncated.
    async fn explain_range(&self) -> LogError {
        let bounds = self.shared.bounds(self.partition).await;
        if let Err(error) = self.check_identity(Instant::now()).await {
            return error;
        }
        let (partition, position) = (self.partition, self.position);
        if let Some(epoch) = self.leader_epoch
            && let Err(error) = self.shared.check_not_truncated(partition, position, epoch).await
        {
            return error;
        }
        match bounds {
            Ok(Bounds { start, end }) if position < start || position > end => {
                LogError::OutOfRange { partition, position, start, end }
            }
            Ok(_) => LogError::Unavailable(format!("position {position} could not be read")),
            Err(error) => error,
        }
    }

    async fn check_identity(&self, earliest: Instant) -> Result<(), LogError> {
        let found = self.shared.identity.as_of(earliest).await?;
        if found == self.log_id {
            return Ok(());
        }
        let (expected, position) = (self.log_id.clone(), self.position);
        Err(LogError::Recreated { expected, found, position })
    }

    /// Validates pending records that have a newer leader epoch than earlier records. The partition
    /// may have been truncated in between, so this checks with the broker that no records were
    /// lost.
    async fn check_epochs(&mut self) -> Result<(), LogError> {
        let mut at = self.position;
        for place in 0..self.pending.len() {
            let Received { record, leader_epoch } = &self.pending[place];
            let (next, found) = (after(record), *leader_epoch);
            if let (Some(known), Some(found)) = (self.leader_epoch, found)
                && found > known
            {
                match self.shared.check_not_truncated(self.partition, at, known).await {
                    Err(cut @ LogError::Truncated { .. }) => {
                        self.disconnect();
                        // Return the records before the epoch change first, then the error.
                        self.pending.truncate(place);
                        self.pending_bytes =
                            self.pending.iter().map(|kept| num_bytes(&kept.record)).sum();
                        self.failure = Some(cut);
                        return Ok(());
                    }
                    checked => checked?,
                }
            }
            self.leader_epoch = self.leader_epoch.max(found);
            at = next;
        }
        Ok(())
    }

    fn hand_out(&mut self, limits: ReadLimits) -> Batch {
        let mut records = Vec::new();
        let mut handed_bytes = 0;
        while records.len() < limits.max_records.max(1) && handed_bytes < limits.max_bytes.max(1) {
            let Some(Received { record, .. }) = self.pending.pop_front() else { break };
            handed_bytes += num_bytes(&record);
            self.position = after(&record);
            records.push(record);
        }
        self.pending_bytes -= handed_bytes;
        Batch { records, next: self.position }
    }
}

#[async_trait::async_trait]
impl LogReader for KafkaReader {
    async fn next(&mut self, limits: ReadLimits) -> Result<Batch, LogError> {
        // Cancel-safe: records received by a cancelled call stay in `pending`, and `hand_out` does
        // not await.
        self.receive(limits).await?;
        self.check_epochs().await?;
        if self.pending.is_empty() {
            if let Some(failure) = self.failure.take() {
                return Err(failure);
            }
            self.check_connection()?;
            let recently = Instant::now().checked_sub(IDLE_CHECK).unwrap_or(self.received_at);
            self.check_identity(recently).await?;
            if self.led_at.elapsed() > LEADER_CHECK {
                self.check_leader().await?;
            }
        } else {
            self.check_identity(self.received_at).await?;
        }
        Ok(self.hand_out(limits))
    }

    fn position(&self) -> Offset {
        self.position
    }

    fn leader_epoch(&self) -> Option<u32> {
        self.leader_epoch
    }
}

impl Drop for KafkaReader {
    fn drop(&mut self) {
        self.disconnect();
    }
}

/// Returns the position after `record`.
fn after(record: &Record) -> Offset {
    Offset(record.offset.0 + 1)
}

fn record(message: &BorrowedMessage<'_>) -> Record {
    Record {
        offset: offset(message.offset()),
        key: Bytes::copy_from_slice(message.key().unwrap_or_default()),
        value: message.payload().map(Bytes::copy_from_slice),
        headers: headers(message),
        timestamp_ms: message.timestamp().to_millis().unwrap_or(0),
    }
}

fn headers(message: &BorrowedMessage<'_>) -> Vec<crate::Header> {
    let Some(headers) = message.headers() else { return Vec::new() };
    let copy = || {
        let copied = headers.iter().map(|header| {
            (header.key.to_owned(), Bytes::copy_from_slice(header.value.unwrap_or_default()))
        });
        copied.collect()
    };
    // The rdkafka crate panics on a header name that is not UTF-8, which any producer could send.
    // In that case, read the record without its headers.
    std::panic::catch_unwind(AssertUnwindSafe(copy)).unwrap_or_default()
}

fn num_bytes(record: &Record) -> usize {
    record.key.len() + record.value.as_ref().map_or(0, Bytes::len)
}
