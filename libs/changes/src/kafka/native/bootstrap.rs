//! Gives a client its bootstrap servers again.
//!
//! While all brokers are fenced, as after a stall of their controller, they answer with metadata that lists none.
//! librdkafka 2.12 then removes every broker that it knows, reports no error, and never connects again
//! (<https://github.com/confluentinc/librdkafka/issues/5301>). Rejected: a new client. A new producer has another id,
//! so brokers would take a late record of the old one behind its own.

use super::c;
use rdkafka::client::{Client, ClientContext};
use std::ffi::CString;

/// Harmless for a client that has brokers. The library keeps a copy of `servers` for each call, so calls must be rare.
pub fn add_servers<C: ClientContext>(client: &Client<C>, servers: &str) {
    let Ok(servers) = CString::new(servers) else { return };
    // SAFETY: the client is alive, as is the text, which the library copies.
    unsafe { c::rd_kafka_brokers_add(client.native_ptr(), servers.as_ptr()) };
}
