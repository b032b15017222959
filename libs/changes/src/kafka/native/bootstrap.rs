//! Re-adds the bootstrap servers to a client.
//!
//! While all brokers are fenced, for example after a controller stall, they return metadata with an
//! empty broker list. librdkafka 2.12 then forgets all brokers, reports no error, and never
//! reconnects (<https://github.com/confluentinc/librdkafka/issues/5301>). Replacing the client is
//! unsafe: a new producer has a different ID, so a delayed record from the old producer could be
//! appended after newer ones.

use super::c;
use rdkafka::client::{Client, ClientContext};
use std::ffi::CString;

/// Adds `servers` to the client. This is harmless if the client still has brokers. Call it
/// sparingly, because librdkafka retains a copy of `servers` for every call.
pub fn add_servers<C: ClientContext>(client: &Client<C>, servers: &str) {
    let Ok(servers) = CString::new(servers) else { return };
    // SAFETY: the client and the string are both alive, and librdkafka copies the string.
    unsafe { c::rd_kafka_brokers_add(client.native_ptr(), servers.as_ptr()) };
}
