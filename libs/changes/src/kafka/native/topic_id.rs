//! Fetches a topic's ID, which the safe wrapper does not expose.

use super::{Owned, check, millis, next_event};
use rdkafka::ClientContext;
use rdkafka::bindings as c;
use rdkafka::client::Client;
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use std::ffi::{CStr, CString};
use std::ptr;
use std::time::Duration;

/// Topic metadata reported by the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Description {
    /// The topic ID, formatted as in Kafka's own tools. `None` for brokers older than 2.8.
    pub id: Option<String>,
    /// Number of partitions.
    pub partitions: usize,
}

/// Fetches the metadata of `topic`. Blocks for up to `timeout`.
pub fn describe<C: ClientContext>(
    client: &Client<C>,
    topic: &str,
    timeout: Duration,
) -> KafkaResult<Description> {
    let name = CString::new(topic)?;
    let handle = client.native_ptr();
    // SAFETY: see the parent module; `handle` is valid as long as `client` is alive.
    let queue = Owned::new(unsafe { c::rd_kafka_queue_new(handle) }, c::rd_kafka_queue_destroy)?;
    let options = options(handle, timeout)?;
    let mut names = [name.as_ptr()];
    // SAFETY: the array holds exactly one name, which lives until this function returns.
    let topics = unsafe { c::rd_kafka_TopicCollection_of_topic_names(names.as_mut_ptr(), 1) };
    let topics = Owned::new(topics, c::rd_kafka_TopicCollection_destroy)?;
    // SAFETY: all four arguments are alive; the call copies anything it needs after returning.
    unsafe { c::rd_kafka_DescribeTopics(handle, topics.get(), options.get(), queue.get()) };
    read_answer(&next_event(&queue, timeout)?)
}

fn options(
    handle: *mut c::rd_kafka_t,
    timeout: Duration,
) -> KafkaResult<Owned<c::rd_kafka_AdminOptions_t>> {
    let operation = c::rd_kafka_admin_op_t::RD_KAFKA_ADMIN_OP_DESCRIBETOPICS;
    // SAFETY: see the parent module.
    let options = unsafe { c::rd_kafka_AdminOptions_new(handle, operation) };
    let options = Owned::new(options, c::rd_kafka_AdminOptions_destroy)?;
    // SAFETY: the options are alive; a null, zero-length buffer suppresses the error message.
    let set = unsafe {
        let (text, size) = (ptr::null_mut(), 0);
        c::rd_kafka_AdminOptions_set_request_timeout(options.get(), millis(timeout), text, size)
    };
    check(set)?;
    Ok(options)
}

fn read_answer(event: &Owned<c::rd_kafka_event_t>) -> KafkaResult<Description> {
    // SAFETY: the event is alive.
    check(unsafe { c::rd_kafka_event_error(event.get()) })?;
    // SAFETY: the event is alive; the call returns null for other event types.
    let result = unsafe { c::rd_kafka_event_DescribeTopics_result(event.get()) };
    if result.is_null() {
        return Err(KafkaError::MetadataFetch(RDKafkaErrorCode::BadMessage));
    }
    let mut count = 0;
    // SAFETY: `result` lives as long as the event; `count` is written before the call returns.
    let topics = unsafe { c::rd_kafka_DescribeTopics_result_topics(result, &raw mut count) };
    if topics.is_null() || count != 1 {
        return Err(KafkaError::MetadataFetch(RDKafkaErrorCode::BadMessage));
    }
    // SAFETY: the array has one element, which lives as long as the event.
    let topic = unsafe { *topics };
    // SAFETY: `topic` lives as long as the event.
    let error = unsafe { c::rd_kafka_TopicDescription_error(topic) };
    if !error.is_null() {
        // SAFETY: `error` is not null, and is owned by the topic.
        check(unsafe { c::rd_kafka_error_code(error) })?;
    }
    let mut partitions = 0;
    // SAFETY: `topic` lives as long as the event; only the count is used.
    unsafe { c::rd_kafka_TopicDescription_partitions(topic, &raw mut partitions) };
    Ok(Description { id: read_id(topic), partitions })
}

fn read_id(topic: *const c::rd_kafka_TopicDescription_t) -> Option<String> {
    // SAFETY: the caller's event keeps `topic` alive, and `topic` owns the ID and its string.
    unsafe {
        let id = c::rd_kafka_TopicDescription_topic_id(topic);
        if id.is_null() {
            return None;
        }
        let high = c::rd_kafka_Uuid_most_significant_bits(id);
        let low = c::rd_kafka_Uuid_least_significant_bits(id);
        let text = c::rd_kafka_Uuid_base64str(id);
        let is_set = (high, low) != (0, 0) && !text.is_null();
        is_set.then(|| CStr::from_ptr(text).to_string_lossy().into_owned())
    }
}
