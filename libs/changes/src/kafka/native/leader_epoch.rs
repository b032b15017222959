//! Detects log truncation using leader epochs, even if the partition has since regrown (KIP-320).
//!
//! Each record carries the epoch of the leader that wrote it. Given a position and the epoch in
//! which it was reached, the broker can determine whether the preceding records are unchanged.

use super::{Owned, check, millis, next_event};
use rdkafka::ClientContext;
use rdkafka::bindings as c;
use rdkafka::client::Client;
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::message::BorrowedMessage;
use rdkafka::topic_partition_list::{Offset, TopicPartitionList};
use std::time::Duration;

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
pub fn message_epoch(message: &BorrowedMessage<'_>) -> Option<u32> {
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
