//! Small named records that would be lost if only coordination had them. Each record is a chain of numbered versions,
//! and the greatest number counts.
//!
//! A version is created, never replaced: of two writers with the same number one wins, in a directory as in S3. A
//! writer that must not overwrite what it has not seen (a checkpoint) uses the number that it knows plus one. A
//! writer whose later state shall win in any case (a registration) uses a number that grows with time. A deletion is a
//! version without a payload, because a missing record could as well be a lost one.
//!
//! Rejected: one object that is replaced if its tag matches, which a directory cannot do.

use crate::{
    Store, StoreError, layout,
    manifest::{Frame, Kind, MAX_BYTES},
    objects::{Created, exists_but_missing},
};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use std::collections::BTreeMap;

/// Most deletions at the same time.
const AT_ONCE: usize = 8;
/// Most reads at the same time.
const READS: usize = 32;
/// Most tries to read a record whose newest version is replaced and deleted between listing and reading.
const READ_ATTEMPTS: usize = 5;

/// The newest version of a record as a listing shows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordVersion {
    /// Its number.
    pub number: u64,
    /// Whether it says that the record was deleted.
    pub is_gone: bool,
}

/// The newest version of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredRecord {
    /// Its number.
    pub number: u64,
    /// Its content; `None` when it was deleted.
    pub value: Option<Bytes>,
}

/// The id of a record in the store: a hash of its name, which may be too long for a file name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecordId([u8; 16]);

impl RecordId {
    /// The id of the record with this name.
    pub fn of(name: &str) -> Self {
        let mut id = [0; 16];
        id.copy_from_slice(&blake3::hash(name.as_bytes()).as_bytes()[..16]);
        Self(id)
    }

    pub(crate) fn from_hex(hex: &str) -> Option<Self> {
        let number = u128::from_str_radix(hex, 16).ok().filter(|_| hex.len() == 32)?;
        Some(Self(number.to_be_bytes()))
    }
}

impl std::fmt::Display for RecordId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

impl Store {
    /// Creates version `number` of a record; `None` says that the record is deleted. False when the number is taken by
    /// another content. After an error the version may exist, or appear later.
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

    /// Creates one link of a chain. False when the name is taken by another content.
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
                // Perhaps an earlier try of this call created it: the content tells.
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

    /// The newest version of a record; `None` when there never was one.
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

    /// The number of a record's newest version.
    pub async fn newest_record_number(
        &self,
        kind: &str,
        id: RecordId,
    ) -> Result<Option<u64>, StoreError> {
        let found = self.objects.list(&layout::record_versions(kind, id), None).await?;
        Ok(found.iter().filter_map(|meta| layout::number_of(&meta.location, ".pb")).max())
    }

    /// One version's payload; `None` when it is not there.
    async fn read_record_version(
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

    /// Every record of a kind, each in its newest version whose number is at most `max_number`.
    pub async fn records_up_to(
        &self,
        kind: &str,
        max_number: u64,
    ) -> Result<Vec<Bytes>, StoreError> {
        let mut newest = BTreeMap::<RecordId, u64>::new();
        for meta in self.objects.list(&layout::records(kind), None).await? {
            if let Some((id, number)) = layout::record_version_of(&meta.location)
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

    /// Whether a record has a version of this number. Cheaper than [`Store::newest_record_number`].
    pub async fn has_record_version(
        &self,
        kind: &str,
        id: RecordId,
        number: u64,
    ) -> Result<bool, StoreError> {
        let path = layout::record_version(kind, id, number);
        Ok(self.objects.stat(&path).await?.is_some())
    }

    /// Lists the newest version of every record of a kind, in one call. Also deletes versions that were replaced before
    /// `before_ms`, in milliseconds since 1970.
    pub async fn newest_record_versions(
        &self,
        kind: &str,
        before_ms: i64,
    ) -> Result<BTreeMap<RecordId, RecordVersion>, StoreError> {
        let mut chains: BTreeMap<RecordId, Vec<ListedVersion>> = BTreeMap::new();
        for meta in self.objects.list(&layout::records(kind), None).await? {
            let Some((id, number)) = layout::record_version_of(&meta.location) else { continue };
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

/// A version in a listing, and when it was stored.
struct ListedVersion {
    version: RecordVersion,
    at_ms: i64,
}

#[cfg(test)]
mod tests;
