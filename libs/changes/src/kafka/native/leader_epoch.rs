//! Detects log truncation using leader epochs, even if the partition has since regrown (KIP-320).
//!
//! Each record carries the epoch of the leader that wrote it. Given a position and the epoch in
//! which it was reached, the broker can determine whether the preceding records are unchanged.

use super::{Owned, check, millis, next_event};
use crate::kafka::client::{Context, authorize};
use crate::kafka::config::KafkaConfig;
use rdkafka::bindings as c;
use rdkafka::client::Client;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::message::BorrowedMessage;
use rdkafka::topic_partition_list::{Offset, TopicPartitionList};
use rdkafka::{ClientContext, config::FromClientConfigAndContext as _};
use std::ffi::CStr;
use std::time::{Duration, Instant};

/// Maximum delay between seek attempts while the partition is not yet being fetched.
const PAUSE: Duration = Duration::from_millis(20);

/// A position in a topic partition.
#[derive(Debug, Clone, Copy)]
pub struct PartitionPosition<'a> {
    /// Topic name.
    pub topic: &'a str,
    /// Partition number.
    pub partition: i32,
    /// Offset within the partition.
    pub position: i64,
    /// A leader epoch in which the partition had reached this offset.
    pub leader_epoch: Option<u32>,
}

impl PartitionPosition<'_> {
    /// Converts the position to a single-element `TopicPartitionList`.
    pub fn list(&self) -> KafkaResult<TopicPartitionList> {
        let mut list = TopicPartitionList::with_capacity(1);
        let offset = Offset::Offset(self.position);
        list.add_partition_offset(self.topic, self.partition, offset)?;
        if let Some(epoch) = self.leader_epoch.and_then(|epoch| i32::try_from(epoch).ok()) {
            // SAFETY: the list is alive and has the one element that was just added.
            unsafe { c::rd_kafka_topic_partition_set_leader_epoch((*list.ptr()).elems, epoch) };
        }
        Ok(list)
    }
}

/// Returns a message's leader epoch, or `None` if the broker does not report it.
pub fn of_message(message: &BorrowedMessage<'_>) -> Option<u32> {
    // SAFETY: the message is alive while it is borrowed.
    u32::try_from(unsafe { c::rd_kafka_message_leader_epoch(message.ptr()) }).ok()
}

/// Fetches the partition's end offset and current leader epoch. Blocks for up to `timeout`.
pub fn current<C: ClientContext>(
    client: &Client<C>,
    (topic, partition): (&str, i32),
    timeout: Duration,
) -> KafkaResult<(i64, Option<u32>)> {
    let handle = client.native_ptr();
    // SAFETY: see the parent module; `handle` is valid as long as `client` is alive.
    let queue = Owned::new(unsafe { c::rd_kafka_queue_new(handle) }, c::rd_kafka_queue_destroy)?;
    let operation = c::rd_kafka_admin_op_t::RD_KAFKA_ADMIN_OP_LISTOFFSETS;
    // SAFETY: see the parent module.
    let options = unsafe { c::rd_kafka_AdminOptions_new(handle, operation) };
    let options = Owned::new(options, c::rd_kafka_AdminOptions_destroy)?;
    // SAFETY: the options are alive; a null, zero-length buffer suppresses the error message.
    check(unsafe {
        let (text, size) = (std::ptr::null_mut(), 0);
        c::rd_kafka_AdminOptions_set_request_timeout(options.get(), millis(timeout), text, size)
    })?;
    let mut wanted = TopicPartitionList::with_capacity(1);
    wanted.add_partition_offset(topic, partition, Offset::End)?; // same value as "latest"
    // SAFETY: all four arguments are alive; the call copies anything it needs after returning.
    unsafe { c::rd_kafka_ListOffsets(handle, wanted.ptr(), options.get(), queue.get()) };
    read_offsets(&next_event(&queue, timeout)?)
}

fn read_offsets(event: &Owned<c::rd_kafka_event_t>) -> KafkaResult<(i64, Option<u32>)> {
    let malformed = KafkaError::MetadataFetch(RDKafkaErrorCode::BadMessage);
    // SAFETY: the event is alive.
    check(unsafe { c::rd_kafka_event_error(event.get()) })?;
    // SAFETY: the event is alive; the call returns null for other event types.
    let result = unsafe { c::rd_kafka_event_ListOffsets_result(event.get()) };
    if result.is_null() {
        return Err(malformed);
    }
    let mut count = 0;
    // SAFETY: `result` lives as long as the event; `count` is written before the call returns.
    let infos = unsafe { c::rd_kafka_ListOffsets_result_infos(result, &raw mut count) };
    if infos.is_null() || count != 1 {
        return Err(malformed);
    }
    // SAFETY: the array has one element; it and its partition live as long as the event.
    let place = unsafe { c::rd_kafka_ListOffsetsResultInfo_topic_partition(*infos) };
    if place.is_null() {
        return Err(malformed);
    }
    // SAFETY: `place` was checked for null above.
    let (error, end) = unsafe { ((*place).err, (*place).offset) };
    check(error)?;
    // SAFETY: `place` was checked for null above.
    let epoch = unsafe { c::rd_kafka_topic_partition_get_leader_epoch(place) };
    Ok((end, u32::try_from(epoch).ok()))
}

/// The result of checking whether a partition lost records before a given position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Truncation {
    /// No records were lost.
    None,
    /// The partition was truncated at this offset. Any records from there on were written later.
    At(i64),
}

/// Checks with the broker whether the records that preceded `place` in its epoch still exist.
/// Blocks for up to `timeout`.
///
/// librdkafka has no API for this, but performs the check when a consumer seeks. This function uses
/// a temporary consumer with a reader's settings, which reports errors and end-of-partition and
/// never resets its offset.
pub fn check_truncation(
    config: &KafkaConfig,
    place: PartitionPosition<'_>,
    timeout: Duration,
) -> KafkaResult<Truncation> {
    let deadline = Instant::now() + timeout;
    let consumer: BaseConsumer<Context> =
        BaseConsumer::from_config_and_context(&config.reading(), Context::of(config))?;
    authorize(config, consumer.client())?;
    consumer.assign(&place.list()?)?;
    let handle = consumer.client().native_ptr();
    // SAFETY: see the parent module; the handle is valid as long as the consumer is alive.
    let queue = unsafe { c::rd_kafka_queue_get_consumer(handle) };
    let queue = Owned::new(queue, c::rd_kafka_queue_destroy)?;
    // The assignment takes effect asynchronously and does not trigger the check. Until then, seeks
    // fail and events are irrelevant.
    while !seek(&consumer, &place, timeout)? {
        if Instant::now() >= deadline {
            return Err(timed_out());
        }
        // SAFETY: the queue is alive; null means no event, and `Owned::new` rejects it.
        let event = unsafe { c::rd_kafka_queue_poll(queue.get(), millis(PAUSE)) };
        drop(Owned::new(event, c::rd_kafka_event_destroy));
    }
    loop {
        let left = deadline.saturating_duration_since(Instant::now());
        // SAFETY: the queue is alive; null means no event.
        let event = unsafe { c::rd_kafka_queue_poll(queue.get(), millis(left)) };
        let event = Owned::new(event, c::rd_kafka_event_destroy).map_err(|_| timed_out())?;
        if let Some(truncation) = read_answer(&event)? {
            return Ok(truncation);
        }
    }
}

fn timed_out() -> KafkaError {
    KafkaError::MetadataFetch(RDKafkaErrorCode::OperationTimedOut)
}

fn seek(
    consumer: &BaseConsumer<Context>,
    place: &PartitionPosition<'_>,
    timeout: Duration,
) -> KafkaResult<bool> {
    let sought = consumer.seek_partitions(place.list()?, timeout)?;
    Ok(sought.elements().iter().all(|element| element.error().is_ok()))
}

/// Extracts the result of the check from an event. Returns `None` for unrelated events.
fn read_answer(event: &Owned<c::rd_kafka_event_t>) -> KafkaResult<Option<Truncation>> {
    // SAFETY: the event is alive.
    let (kind, error) =
        unsafe { (c::rd_kafka_event_type(event.get()), c::rd_kafka_event_error(event.get())) };
    if kind == c::RD_KAFKA_EVENT_FETCH {
        return Ok(Some(Truncation::None));
    }
    match RDKafkaErrorCode::from(error) {
        RDKafkaErrorCode::PartitionEOF => Ok(Some(Truncation::None)),
        RDKafkaErrorCode::AutoOffsetReset => {
            // SAFETY: the event is alive, and owns the string.
            let text = unsafe { CStr::from_ptr(c::rd_kafka_event_error_string(event.get())) };
            // If the message mentions no truncation, the offset is out of range for another reason,
            // which a reader will report.
            Ok(Some(cut_at(&text.to_string_lossy()).map_or(Truncation::None, Truncation::At)))
        }
        code @ (RDKafkaErrorCode::TopicAuthorizationFailed
        | RDKafkaErrorCode::UnknownTopicOrPartition) => Err(KafkaError::MessageConsumption(code)),
        _ => Ok(None), // a connection error, which librdkafka retries
    }
}

/// Parses the truncation offset from librdkafka's error message, its only source. A test against a
/// real broker detects changes to the wording. If the partition no longer has the epoch, the offset
/// is zero.
fn cut_at(text: &str) -> Option<i64> {
    const BEFORE: &str = "broker end offset is ";
    let (_, rest) = text.split_once(BEFORE)?;
    let number = rest.split(|c: char| c != '-' && !c.is_ascii_digit()).next()?;
    number.parse::<i64>().ok().map(|end| end.max(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cut_stands_in_the_library_s_words() {
        let text = "Partition log truncation detected at offset 28 (leader epoch 0): broker end offset \
                    is 7 (offset leader epoch 0). Reset to INVALID.: Local: Log truncated (broker 1)";
        assert_eq!(cut_at(text), Some(7));
        assert_eq!(cut_at("broker end offset is -1 (offset leader epoch -1)."), Some(0));
        let other = "fetch failed due to requested offset not available on the broker";
        assert_eq!(cut_at(other), None);
    }
}
