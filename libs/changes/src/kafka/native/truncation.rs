//! Checks whether a partition was truncated before a position.

use super::{Owned, leader_epoch::PartitionPosition, millis};
use crate::kafka::{
    client::{Context, authorize},
    config::KafkaConfig,
};
use rdkafka::{
    bindings as c,
    config::FromClientConfigAndContext as _,
    consumer::{BaseConsumer, Consumer},
    error::{KafkaError, KafkaResult, RDKafkaErrorCode},
};
use std::{
    ffi::CStr,
    time::{Duration, Instant},
};

/// Maximum delay between seek attempts while the partition is not yet being fetched.
const PAUSE: Duration = Duration::from_millis(20);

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
