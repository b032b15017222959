//! Small named records that must survive the loss of the coordination store. Each record is a chain
//! of numbered versions, and the highest number is current.
//!
//! Versions are created but never overwritten, so only one of two writers with the same number
//! succeeds, on every backend. For compare-and-swap semantics (checkpoints), a writer uses the last
//! number that it read plus one. For last-writer-wins semantics (registrations), it uses a number
//! that increases with time. A deletion is a version with an empty payload, because a missing
//! record would be indistinguishable from a lost one.
//!
//! A single object updated by ETag would not work, because the directory backend does not support
//! that.

use crate::{
    Store, StoreError,
    layout::{self, RecordId},
    manifest::{Frame, Kind, MAX_BYTES},
    objects::{Created, exists_but_missing},
};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use std::collections::BTreeMap;

/// Maximum number of concurrent deletions.
const AT_ONCE: usize = 8;
/// Maximum number of concurrent reads.
const READS: usize = 32;
/// Maximum number of attempts to read a record whose newest version is superseded and deleted
/// between listing and reading.
const READ_ATTEMPTS: usize = 5;

/// The newest version of a record, as found by a listing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordVersion {
    /// The version number.
    pub number: u64,
    /// Whether this version marks the record as deleted.
    pub is_gone: bool,
}

/// The newest version of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredRecord {
    /// The version number.
    pub number: u64,
    /// The content, or `None` if the record was deleted.
    pub value: Option<Bytes>,
}

impl Store {
    /// Deletes a version of a record without leaving a tombstone. Use this only for records that have a single version.
    pub async fn delete_record_version(
        &self,
        kind: &str,
        id: RecordId,
        number: u64,
    ) -> Result<(), StoreError> {
        self.objects.delete(&layout::record_version(kind, id, number)).await
    }

    /// Creates version `number` of a record. A `value` of `None` deletes the record. Returns false
    /// if the version exists with different content. After an error, the version may exist or
    /// appear later.
    pub async fn create_record_version(
        &self,
        kind: &str,
        id: RecordId,
        number: u64,
        value: Option<&[u8]>,
    ) -> Result<bool, StoreError> {
        let path = layout::record_version(kind, id, number);
        let object = Frame(Kind::Record).wrap(1, value.unwrap_or_default());
        self.create_version(&path, object).await
    }

    /// Creates one version in a chain. Returns false if it exists with different content.
    pub(crate) async fn create_version(
        &self,
        path: &Path,
        object: Bytes,
    ) -> Result<bool, StoreError> {
        let mut failure = exists_but_missing(path);
        for attempt in self.objects.retry_policy.tries() {
            match self.objects.create(path, object.clone()).await {
                Created::Yes => return Ok(true),
                Created::No(error) => return Err(error),
                // An earlier attempt may have created it, so compare the content.
                Created::Exists => {}
                Created::Unknown(error) => failure = error,
            }
            if let Some(found) = self.objects.read(path, MAX_BYTES).await? {
                self.objects.make_durable(path).await?;
                return Ok(found == object);
            }
            self.objects.retry_policy.wait(attempt).await;
        }
        Err(failure)
    }

    /// Returns the newest version of a record, or `None` if the record never existed.
    pub async fn newest_record(
        &self,
        kind: &str,
        id: RecordId,
    ) -> Result<Option<StoredRecord>, StoreError> {
        for _ in 0..READ_ATTEMPTS {
            let Some(number) = self.newest_record_number(kind, id).await? else { return Ok(None) };
            if let Some(value) = self.read_record_version(kind, id, number).await? {
                let value = Some(value).filter(|value| !value.is_empty());
                return Ok(Some(StoredRecord { number, value }));
            }
        }
        Err(exists_but_missing(&layout::record_versions(kind, id)))
    }

    /// Returns the number of a record's newest version.
    pub async fn newest_record_number(
        &self,
        kind: &str,
        id: RecordId,
    ) -> Result<Option<u64>, StoreError> {
        let found = self.objects.list(&layout::record_versions(kind, id), None).await?;
        Ok(found.iter().filter_map(|meta| layout::parse_path_number(&meta.location, ".pb")).max())
    }

    /// Reads the payload of one version, or returns `None` if it does not exist.
    pub async fn read_record_version(
        &self,
        kind: &str,
        id: RecordId,
        number: u64,
    ) -> Result<Option<Bytes>, StoreError> {
        let path = layout::record_version(kind, id, number);
        let Some(object) = self.objects.read(&path, MAX_BYTES).await? else { return Ok(None) };
        Frame(Kind::Record).unwrap(&object).map(Some).map_err(|reason| {
            StoreError::ManifestCorrupt { path: path.to_string(), reason: reason.to_string() }
        })
    }

    /// Returns every record of a kind, each at its newest version up to `max_number`.
    pub async fn records_up_to(
        &self,
        kind: &str,
        max_number: u64,
    ) -> Result<Vec<Bytes>, StoreError> {
        let mut newest = BTreeMap::<RecordId, u64>::new();
        for meta in self.objects.list(&layout::records(kind), None).await? {
            if let Some((id, number)) = layout::parse_record_path(&meta.location)
                && number <= max_number
            {
                let known = newest.entry(id).or_default();
                *known = number.max(*known);
            }
        }
        let read = |(id, number)| async move {
            let value = self.read_record_version(kind, id, number).await?;
            value.ok_or_else(|| exists_but_missing(&layout::record_version(kind, id, number)))
        };
        let values: Vec<_> = stream::iter(newest).map(read).buffered(READS).try_collect().await?;
        Ok(values.into_iter().filter(|value| !value.is_empty()).collect())
    }

    /// Checks whether a record has this version. Cheaper than [`Store::newest_record_number`].
    pub async fn has_record_version(
        &self,
        kind: &str,
        id: RecordId,
        number: u64,
    ) -> Result<bool, StoreError> {
        let path = layout::record_version(kind, id, number);
        Ok(self.objects.stat(&path).await?.is_some())
    }

    /// Lists the newest version of every record of a kind, with a single listing. Also deletes
    /// versions that were superseded before `before_ms`, in Unix milliseconds.
    pub async fn newest_record_versions(
        &self,
        kind: &str,
        before_ms: i64,
    ) -> Result<BTreeMap<RecordId, RecordVersion>, StoreError> {
        let mut chains: BTreeMap<RecordId, Vec<ListedVersion>> = BTreeMap::new();
        for meta in self.objects.list(&layout::records(kind), None).await? {
            let Some((id, number)) = layout::parse_record_path(&meta.location) else { continue };
            let version = RecordVersion { number, is_gone: meta.size == Frame::NUM_BYTES_AROUND };
            let at_ms = meta.last_modified.timestamp_millis();
            chains.entry(id).or_default().push(ListedVersion { version, at_ms });
        }
        let mut replaced = Vec::new();
        for (id, chain) in &mut chains {
            chain.sort_unstable_by_key(|seen| seen.version.number);
            let pairs = chain.iter().zip(&chain[1..]);
            let old = pairs.filter(|(_, next)| next.at_ms < before_ms);
            replaced
                .extend(old.map(|(old, _)| layout::record_version(kind, *id, old.version.number)));
        }
        let delete = |path| async move { self.objects.delete(&path).await };
        stream::iter(replaced.into_iter().map(Ok)).try_for_each_concurrent(AT_ONCE, delete).await?;
        let newest =
            |(id, chain): (RecordId, Vec<ListedVersion>)| Some((id, chain.last()?.version));
        Ok(chains.into_iter().filter_map(newest).collect())
    }
}

/// A listed version, and the time when it was stored.
struct ListedVersion {
    version: RecordVersion,
    at_ms: i64,
}

#[cfg(test)]
mod tests;
