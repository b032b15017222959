//! Splits a protobuf message into its fields. Decoding a large message at once could take fifty
//! times its size in memory, so only the small messages inside it are decoded.

use crate::malformed;
use ax_model::CodedError;

/// The start of a field.
pub(crate) struct Header {
    pub number: u64,
    /// The value of an integer field, or zero.
    pub value: u64,
    /// Size of the header, including the value of an integer field.
    pub len: usize,
    /// Size of the bytes that follow the header.
    pub payload_len: u64,
}

/// Reads the header at the start of `bytes`. Returns `None` if it is incomplete.
pub(crate) fn header(bytes: &[u8]) -> Result<Option<Header>, CodedError> {
    let Some((key, len)) = varint(bytes)? else { return Ok(None) };
    let empty = Header { number: key >> 3, value: 0, len, payload_len: 0 };
    if empty.number == 0 {
        return Err(malformed("a field has the number 0"));
    }
    let next = || varint(&bytes[len..]);
    Ok(match key & 7 {
        0 => next()?.map(|(value, more)| Header { value, len: len + more, ..empty }),
        1 => Some(Header { payload_len: 8, ..empty }),
        2 => next()?.map(|(payload_len, more)| Header { payload_len, len: len + more, ..empty }),
        5 => Some(Header { payload_len: 4, ..empty }),
        other => return Err(malformed(format!("a field has the wire type {other}"))),
    })
}

/// Removes the first field from `bytes`, and returns it with its payload.
pub(crate) fn take_field<'a>(bytes: &mut &'a [u8]) -> Result<(Header, &'a [u8]), CodedError> {
    let truncated = || malformed("a field is truncated");
    let header = header(bytes)?.ok_or_else(truncated)?;
    let len = usize::try_from(header.payload_len).unwrap_or(usize::MAX);
    let (payload, rest) = bytes[header.len..].split_at_checked(len).ok_or_else(truncated)?;
    *bytes = rest;
    Ok((header, payload))
}

/// Returns an integer and its size, or `None` if it is incomplete.
fn varint(bytes: &[u8]) -> Result<Option<(u64, usize)>, CodedError> {
    const MAX_BYTES: usize = 10;
    let mut value = 0;
    for (at, byte) in bytes.iter().take(MAX_BYTES).enumerate() {
        value |= u64::from(byte & 0x7f) << (7 * at);
        if byte & 0x80 == 0 {
            return Ok(Some((value, at + 1)));
        }
    }
    if bytes.len() < MAX_BYTES { Ok(None) } else { Err(malformed("an integer is too long")) }
}
