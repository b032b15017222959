//! Encodes [`ax_model::Change`] as a log record, and decodes it.
//!
//! | change | value | headers |
//! |---|---|---|
//! | `Put`, `Repository`, `DeleteRepository` | protobuf `ax.changes.v1.Change` | `ax-takeover`, `ax-import`, `traceparent` |
//! | `Delete` | none (a tombstone) | `ax-committed-at-ms`, `ax-emitted-at-ms`, `ax-takeover`, `ax-import`, `traceparent` |
//!
//! A path deletion is a tombstone, so that compaction eventually removes the key. Its two
//! timestamps go in headers, which Kafka retains with the tombstone. An explicit "deleted" value
//! would stay in the compacted topic forever, for every path that ever existed. The decoder still
//! accepts such values, because other producers may write them.
//!
//! A repository deletion has a value, because it also affects other keys. Its record key is the
//! repository's key plus an extra NUL. If the two shared a key, compaction would drop the deletion
//! after the repository's next change, and a rebuild would restore deleted paths (I2).
//!
//! Decoding never panics: any input yields a change or a [`DecodeError`], at a cost proportional to
//! its size.

mod wire;

#[cfg(test)]
mod tests;

use crate::{Header, NewRecord, Record};
use ax_model::{Change, ChangeBody, DocKey, InvalidKey, ShardId};
use ax_proto::changes as proto;
use bytes::Bytes;
use prost::Message;

/// Header holding the W3C trace context of the push that caused the change.
pub const TRACEPARENT: &str = "traceparent";
/// Tombstone header holding [`Change::committed_at_ms`] in decimal.
pub const COMMITTED_AT_MS: &str = "ax-committed-at-ms";
/// Tombstone header holding [`Change::emitted_at_ms`] in decimal.
pub const EMITTED_AT_MS: &str = "ax-emitted-at-ms";

/// Header holding the producer's takeover number for the repository, in decimal.
pub const TAKEOVER: &str = "ax-takeover";

/// Header, without a value, that marks a change as part of an import. An indexer may trade the
/// latency of such changes for throughput.
pub const IMPORT: &str = "ax-import";

/// Checks whether the record is part of an import.
pub fn is_import(record: &Record) -> bool {
    record.headers.iter().any(|(name, _)| name == IMPORT)
}

/// Checks whether a record belongs to the history index.
pub fn is_history(record: &Record) -> bool {
    let path = record.key.get(repository_name(&record.key).len() + 1..);
    path.is_some_and(|path| path.starts_with(ax_model::HISTORY_PREFIX.as_bytes()))
}

/// Returns the record's repository name (as bytes) and its producer's takeover number.
pub fn takeover(record: &Record) -> Option<(&[u8], u64)> {
    let (_, number) = record.headers.iter().find(|(name, _)| name == TAKEOVER)?;
    let number = std::str::from_utf8(number).ok()?.parse().ok()?;
    Some((repository_name(&record.key), number))
}

/// An error decoding a record. Retrying cannot help, so the record should be quarantined.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The record key is not a valid document key.
    #[error("the record key is not a valid document key: {0}")]
    Key(#[from] InvalidKey),
    /// The value is not a message of type `ax.changes.v1.Change`.
    #[error("the value is not a protobuf message of type ax.changes.v1.Change: {0}")]
    NotProtobuf(String),
    /// The value and the key refer to different documents.
    #[error("the record value refers to `{value}`, but its key refers to `{key}`")]
    KeyMismatch {
        /// Repository and path in the record key.
        key: String,
        /// Repository and path in the record value.
        value: String,
    },
    /// A field is missing or invalid.
    #[error("field `{field}`: expected {expected}")]
    Field {
        /// The field's path in the message.
        field: &'static str,
        /// Description of the accepted values.
        expected: &'static str,
    },
}

impl DecodeError {
    /// Returns the stable error code.
    pub fn code(&self) -> ax_model::Code {
        ax_model::Code::ChangeMalformed
    }

    /// Always returns false, because the same bytes would fail again.
    pub fn is_retryable(&self) -> bool {
        false
    }
}

/// Encodes `change` as a record for `partition`. A `Put` with no versions becomes a deletion.
pub fn encode(change: &Change, partition: ShardId, traceparent: Option<&str>) -> NewRecord {
    let mut headers = Vec::new();
    let value = if is_deletion(&change.body) {
        headers.push(decimal(COMMITTED_AT_MS, change.committed_at_ms));
        headers.push(decimal(EMITTED_AT_MS, change.emitted_at_ms));
        None
    } else {
        Some(Bytes::from(wire::to_proto(change).encode_to_vec()))
    };
    if let Some(context) = traceparent {
        headers.push((TRACEPARENT.to_owned(), Bytes::copy_from_slice(context.as_bytes())));
    }
    NewRecord { partition, key: record_key(change), value, headers }
}

/// Decodes the change in `record`.
pub fn decode(record: &Record) -> Result<Change, DecodeError> {
    let key = DocKey::decode(document_key(&record.key))?;
    match &record.value {
        None => deletion(key, record),
        Some(value) => {
            let message = proto::Change::decode(value.clone())
                .map_err(|error| DecodeError::NotProtobuf(error.to_string()))?;
            wire::from_proto(key, message)
        }
    }
}

fn record_key(change: &Change) -> Bytes {
    let mut key = change.key.encode();
    if matches!(change.body, ChangeBody::DeleteRepository) {
        key.push(0);
    }
    key.into()
}

/// Checks whether a record key is that of a repository deletion.
pub(crate) fn is_repository_deletion(record_key: &[u8]) -> bool {
    record_key.ends_with(&[0, 0])
}

/// Returns the repository name in a record key.
pub(crate) fn repository_name(record_key: &[u8]) -> &[u8] {
    record_key.split(|byte| *byte == 0).next().unwrap_or_default()
}

/// Extracts the document key from a record key. Paths cannot contain NUL, so two trailing NULs mark
/// a repository deletion.
fn document_key(record_key: &[u8]) -> &[u8] {
    match record_key {
        [document @ .., 0] if document.ends_with(&[0]) => document,
        key => key,
    }
}

/// Returns the record's trace context, if it has one that is valid UTF-8.
pub fn traceparent(headers: &[Header]) -> Option<&str> {
    header(headers, TRACEPARENT)
}

/// Returns all of the record's trace contexts. One change may result from several pushes.
pub fn traceparents(headers: &[Header]) -> impl Iterator<Item = &str> {
    let named = headers.iter().filter(|(name, _)| name == TRACEPARENT);
    named.filter_map(|(_, value)| std::str::from_utf8(value).ok())
}

fn is_deletion(body: &ChangeBody) -> bool {
    match body {
        ChangeBody::Delete => true,
        ChangeBody::Put(versions) => versions.is_empty(),
        ChangeBody::DeleteRepository | ChangeBody::DeleteHistory | ChangeBody::Repository(_) => {
            false
        }
    }
}

/// Decodes a tombstone. Missing or malformed timestamps default to the append time: they are only
/// used to measure freshness, and do not justify quarantining a deletion.
fn deletion(key: DocKey, record: &Record) -> Result<Change, DecodeError> {
    wire::check_place(&key, &ChangeBody::Delete)?;
    let time = |name| {
        let text = header(&record.headers, name);
        text.and_then(|text| text.parse().ok()).unwrap_or(record.timestamp_ms)
    };
    Ok(Change {
        key,
        body: ChangeBody::Delete,
        committed_at_ms: time(COMMITTED_AT_MS),
        emitted_at_ms: time(EMITTED_AT_MS),
    })
}

fn decimal(name: &str, value: i64) -> Header {
    (name.to_owned(), Bytes::from(value.to_string()))
}

fn header<'a>(headers: &'a [Header], wanted: &str) -> Option<&'a str> {
    let (_, value) = headers.iter().find(|(name, _)| name == wanted)?;
    std::str::from_utf8(value).ok()
}
