//! The stored form of the feed: versioned records in the primary's object store.
//!
//! The coordination records are spread over [`NUM_PARTS`] parts by the hash of their IDs, so a push
//! rewrites a thousandth of them. The head names the current version of each part, and is written
//! last.

use ax_cluster::standby::{FeedPart, StandbyFeed};
use ax_model::{Code, CodedError, ContentHash, now_ms};
use ax_store::{RecordId, Store};
use prost::Message;

/// The number of parts.
pub(super) const NUM_PARTS: usize = 1024;
/// Number of parts or records that are read or written concurrently.
pub(super) const AT_ONCE: usize = 32;

const KIND: &str = "standby-feed";
const HEAD: &str = "head";
/// How long a replaced version is retained for a standby that is reading it.
const REPLACED_MS: i64 = 120_000;

/// Returns the part that has the records with this ID.
pub(super) fn part_index(id: &str) -> usize {
    (ContentHash::of(id.as_bytes()).stamp() % NUM_PARTS as u64) as usize
}

/// Reads the newest head, or returns `None` if there is no feed.
pub(super) async fn read(store: &Store) -> Result<Option<StandbyFeed>, CodedError> {
    let value = store.newest_record(KIND, RecordId::of(HEAD)).await?.and_then(|head| head.value);
    value.map(StandbyFeed::decode).transpose().map_err(undecodable)
}

/// Writes a head, whose version is its time.
pub(super) async fn write(store: &Store, feed: &StandbyFeed) -> Result<(), CodedError> {
    create(store, HEAD, feed.at_ms.cast_unsigned(), &feed.encode_to_vec()).await
}

pub(super) async fn read_part(
    store: &Store,
    index: usize,
    version: u64,
) -> Result<FeedPart, CodedError> {
    if version == 0 {
        return Ok(FeedPart::default());
    }
    let value = store.read_record_version(KIND, RecordId::of(&index.to_string()), version).await?;
    let missing =
        || CodedError::new(Code::StandbyBehind, "a part of the primary's feed is missing");
    FeedPart::decode(value.ok_or_else(missing)?).map_err(undecodable)
}

pub(super) async fn write_part(
    store: &Store,
    index: usize,
    version: u64,
    encoded: &[u8],
) -> Result<(), CodedError> {
    create(store, &index.to_string(), version, encoded).await
}

/// Deletes the versions that no standby is reading any more.
pub(super) async fn delete_replaced(store: &Store) -> Result<(), CodedError> {
    store.newest_record_versions(KIND, now_ms() - REPLACED_MS).await?;
    Ok(())
}

async fn create(store: &Store, name: &str, version: u64, value: &[u8]) -> Result<(), CodedError> {
    if store.create_record_version(KIND, RecordId::of(name), version, Some(value)).await? {
        return Ok(());
    }
    Err(CodedError::new(Code::Fenced, "another leader has written this version of the feed"))
}

fn undecodable(error: prost::DecodeError) -> CodedError {
    CodedError::new(Code::ManifestCorrupt, format!("cannot decode the feed: {error}"))
}
