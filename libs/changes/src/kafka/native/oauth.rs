//! Sets a client's OAuth token before it connects. The safe wrapper only does this for clients that
//! are polled, and admin clients are not.

use super::c;
use rdkafka::client::{Client, ClientContext, OAuthToken};
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use std::ffi::{CString, c_char};
use std::ptr::null_mut;

/// Size of the buffer for librdkafka's error message.
const MAX_MESSAGE: usize = 512;

/// Sets the client's OAuth token.
pub fn set_token<C: ClientContext>(client: &Client<C>, token: OAuthToken) -> KafkaResult<()> {
    let mut message: [c_char; MAX_MESSAGE] = [0; MAX_MESSAGE];
    let (text, principal) = (CString::new(token.token)?, CString::new(token.principal_name)?);
    // SAFETY: the client and the strings are alive, and librdkafka copies the strings. It writes at
    // most `message.len()` bytes.
    let code = unsafe {
        c::rd_kafka_oauthbearer_set_token(
            client.native_ptr(),
            text.as_ptr(),
            token.lifetime_ms,
            principal.as_ptr(),
            null_mut(),
            0,
            message.as_mut_ptr(),
            message.len(),
        )
    };
    match RDKafkaErrorCode::from(code) {
        RDKafkaErrorCode::NoError => Ok(()),
        code => Err(KafkaError::MetadataFetch(code)),
    }
}
