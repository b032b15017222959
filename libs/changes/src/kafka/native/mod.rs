//! librdkafka calls that the safe wrapper lacks: topic IDs, leader epochs, tokens and brokers.
//!
//! # Safety argument
//!
//! Every `unsafe` block in this module calls a librdkafka function:
//!
//! - The client handle comes from a borrowed [`Client`](rdkafka::client::Client), so it is valid
//!   for the whole call. librdkafka allows any thread to use it.
//! - Every pointer returned by a constructor is checked for null and immediately wrapped in an
//!   [`Owned`], which calls its destructor exactly once. Values are dropped in reverse order of
//!   creation: an event before its queue, and both before the client.
//! - Pointers obtained from an event (topics, offsets, IDs, errors) are only used while the event
//!   is alive. Returned values are copies.
//! - Each name is passed as a [`CString`](std::ffi::CString) that outlives the call, and librdkafka
//!   copies it.
#![allow(unsafe_code)]

pub mod bootstrap;
pub mod leader_epoch;
pub mod oauth;
pub mod topic_id;
pub mod truncation;

use rdkafka::bindings as c;
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::types::RDKafkaRespErr;
use std::ffi::c_int;
use std::ptr::NonNull;
use std::time::Duration;

/// Extra time to wait for a response after the request's own timeout.
const MARGIN: Duration = Duration::from_secs(1);

/// Waits on `queue` for the response to a request that was sent with `timeout`.
fn next_event(
    queue: &Owned<c::rd_kafka_queue_t>,
    timeout: Duration,
) -> KafkaResult<Owned<c::rd_kafka_event_t>> {
    // SAFETY: the queue is alive; null means no event, and `Owned::new` rejects it.
    let event = unsafe { c::rd_kafka_queue_poll(queue.get(), millis(timeout + MARGIN)) };
    Owned::new(event, c::rd_kafka_event_destroy)
        .map_err(|_| KafkaError::MetadataFetch(RDKafkaErrorCode::OperationTimedOut))
}

fn check(code: RDKafkaRespErr) -> KafkaResult<()> {
    match RDKafkaErrorCode::from(code) {
        RDKafkaErrorCode::NoError => Ok(()),
        code => Err(KafkaError::MetadataFetch(code)),
    }
}

fn millis(duration: Duration) -> c_int {
    c_int::try_from(duration.as_millis()).unwrap_or(c_int::MAX)
}

/// An owned librdkafka object, destroyed on drop.
struct Owned<T> {
    pointer: NonNull<T>,
    destroy: unsafe extern "C" fn(*mut T),
}

impl<T> Owned<T> {
    fn new(pointer: *mut T, destroy: unsafe extern "C" fn(*mut T)) -> KafkaResult<Self> {
        let pointer = NonNull::new(pointer);
        let pointer = pointer.ok_or(KafkaError::MetadataFetch(RDKafkaErrorCode::Fail))?;
        Ok(Self { pointer, destroy })
    }

    fn get(&self) -> *mut T {
        self.pointer.as_ptr()
    }
}

impl<T> Drop for Owned<T> {
    fn drop(&mut self) {
        // SAFETY: the pointer came from the constructor matching `destroy`, and is only freed here.
        unsafe { (self.destroy)(self.pointer.as_ptr()) }
    }
}
