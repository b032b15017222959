//! Calls of the C library that its safe wrapper does not offer: for a topic's id, leader epochs, tokens and brokers.
//!
//! # Safety argument
//!
//! Every `unsafe` block in this module calls a function of the C library:
//!
//! - The client handle comes from a borrowed [`Client`](rdkafka::client::Client), so it is alive for the
//!   whole call, and the library allows any thread to use it.
//! - What a constructor returns is checked for null and put into an [`Owned`] at once, which hands it
//!   to its destructor exactly once. Owned values are dropped in reverse order of creation, so the
//!   event goes before the queue it came from, and both before the client.
//! - Pointers read out of an event (topics, offsets, ids, errors) are used only while the event is alive;
//!   what is returned is copied.
//! - Names passed in are a [`CString`](std::ffi::CString) that outlives the call; the library copies them.
#![allow(unsafe_code)]

pub mod bootstrap;
pub mod leader_epoch;
pub mod oauth;
pub mod topic_id;

use rdkafka::bindings as c;
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::types::RDKafkaRespErr;
use std::ffi::c_int;
use std::ptr::NonNull;
use std::time::Duration;

/// How much longer than the request's time-out to wait for its answer.
const MARGIN: Duration = Duration::from_secs(1);

/// The next event of a queue that the answer to a request of this `timeout` goes to.
fn next_event(
    queue: &Owned<c::rd_kafka_queue_t>,
    timeout: Duration,
) -> KafkaResult<Owned<c::rd_kafka_event_t>> {
    // SAFETY: the queue is alive; null, which is "nothing came", is refused by `Owned::new`.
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

/// A value of the C library that is ours to destroy.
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
        // SAFETY: the pointer came from the constructor that belongs to `destroy`, and goes only here.
        unsafe { (self.destroy)(self.pointer.as_ptr()) }
    }
}
