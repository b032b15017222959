//! Stores blobs that are too large for the change stream under the hash of their bytes, and deletes those that nobody
//! needs.
//!
//! An object holds the bytes as they are, or packed ([`crate::packing`]). The hash tells which: it is that of the
//! object, or of what the object unpacks to. So objects of both kinds may stand side by side, and a blob has the same
//! hash however it is stored.
//!
//! A blob is needed while the change stream holds a record that names it, since an indexer may read it, also for a
//! rebuild. A writer that finds a blob in the store must be able to rely on it. So each copy belongs to an *era*, a
//! number that only grows:
//!
//! | a writer, in this order | a collector, in this order |
//! |---|---|
//! | reads the era `e` | begins era `E` |
//! | makes sure that there is a copy of era `e` | lists the copies of eras up to `E - 2` |
//! | appends the record, and waits until it is acknowledged | reads the quarantined records |
//! | reads the era again: after `e + 1` it emits all of it again | reads the whole stream, to an end that it asks for last |
//! | notes the record as emitted | deletes listed copies by the table below |
//!
//! | the stream names the blob | a newer copy exists | the listed copy |
//! |---|---|---|
//! | no | | is deleted |
//! | yes | yes | is deleted |
//! | yes | no | stays |
//!
//! A record that uses a copy of era `k` is acknowledged before era `k + 2` begins, or it is emitted again. A collector
//! that may delete the copy reads the stream after that, so it sees the record. This needs no clock: a writer or a
//! collector may stand still between two steps for any time, since no writer begins to use a copy of an old era.
//!
//! A writer that is killed emits again what it had not noted. A collector that is killed leaves some copies to the next
//! one.
//!
//! Rejected: to delete by age. A writer that has found an old blob may stand still for longer than any age, and so
//! may a collector.

mod sweep;

pub use sweep::{BlobSweep, SweptBlobs};

use crate::{Compression, Store, StoreError, layout, packing};
use ax_model::{ContentHash, StoredBlob};
use ax_telemetry::try_blocking;
use bytes::Bytes;
use object_store::path::Path;
use tokio::sync::OnceCell;

/// Stores the blobs of one emission.
#[derive(Debug)]
pub struct BlobWriter {
    store: Store,
    /// The era when the first blob was put.
    era: OnceCell<u64>,
}

impl BlobWriter {
    /// Stores `bytes` unless they are there. A damaged object is replaced.
    pub async fn put(&self, bytes: Bytes) -> Result<StoredBlob, StoreError> {
        let era = *self.era.get_or_try_init(|| self.store.blob_era()).await?;
        self.store.put_copy(era, bytes).await
    }

    /// Checks that none of the blobs can have been collected. To be called once the records that name them are
    /// acknowledged, and before these are noted as emitted. After [`StoreError::Unavailable`] a new writer has to
    /// put the blobs again, and they are named in new records.
    pub async fn check_not_collected(&self) -> Result<(), StoreError> {
        let Some(era) = self.era.get() else { return Ok(()) };
        match self.store.blob_era().await? {
            now if now <= era + 1 => Ok(()),
            now => {
                let source = format!("blobs of era {era} were named in era {now}").into();
                Err(StoreError::Unavailable { path: layout::eras().to_string(), source })
            }
        }
    }
}

impl Store {
    /// A writer for the blobs of one emission.
    pub fn blob_writer(&self) -> BlobWriter {
        BlobWriter { store: self.clone(), era: OnceCell::new() }
    }

    /// Stores one blob for a record that is appended at once: see [`BlobWriter::put`].
    pub async fn put_blob(&self, bytes: Bytes) -> Result<StoredBlob, StoreError> {
        self.blob_writer().put(bytes).await
    }

    /// The present era; zero until blobs are collected for the first time.
    async fn blob_era(&self) -> Result<u64, StoreError> {
        Ok(self.newest_era().await?.map_or(0, |(era, _)| era))
    }

    async fn put_copy(&self, era: u64, bytes: Bytes) -> Result<StoredBlob, StoreError> {
        let compression = self.objects.compression;
        let num_bytes = bytes.len() as u64;
        let (hash, object) = try_blocking(move || pack(compression, bytes)).await?;
        let blob = StoredBlob { hash: hash.0, num_bytes };
        let path = layout::blob(&blob, era);
        let stored_bytes = object.len() as u64;
        // Checked before the upload: a store that refuses an upload half-way may cut the connection, which looks as if
        // the store were away.
        let mut found = self.objects.stat(&path).await?;
        if found.is_none() && !self.objects.ensure(&path, object.clone()).await? {
            found = self.objects.stat(&path).await?; // another writer was first
        }
        if let Some(found) = found {
            // Another version may have packed it to another length; then it does no harm to replace it.
            let has_size = found.size == num_bytes || found.size == stored_bytes;
            if has_size && self.is_intact_copy(&blob, &path).await? {
                self.objects.make_durable(&path).await?;
                return Ok(blob);
            }
            self.objects.replace(&path, object).await?;
        }
        metrics::counter!("ax_store_sent_bytes_total").increment(stored_bytes);
        Ok(blob)
    }

    async fn is_intact_copy(&self, blob: &StoredBlob, path: &Path) -> Result<bool, StoreError> {
        let Some(object) = self.read_blob(blob, path).await? else { return Ok(false) };
        let (name, wanted) = (path.to_string(), blob.clone());
        try_blocking(move || Ok(unpack(&name, object, &wanted).is_ok())).await
    }

    /// Reads a blob. Damaged bytes are fetched again a few times before this fails with
    /// [`StoreError::SegmentCorrupt`].
    pub async fn get_blob(&self, blob: &StoredBlob) -> Result<Bytes, StoreError> {
        let first = layout::blob(blob, 0);
        let mut failure = StoreError::NotFound { path: first.to_string() };
        for attempt in self.objects.retry_policy.tries() {
            let path = self.newest_copy(blob).await?;
            let Some(object) = self.read_blob(blob, &path).await? else {
                if path == first {
                    return Err(failure);
                }
                continue; // a newer copy exists, and this one was collected since it was listed
            };
            metrics::counter!("ax_store_received_bytes_total").increment(object.len() as u64);
            let (name, wanted) = (path.to_string(), blob.clone());
            match try_blocking(move || unpack(&name, object, &wanted)).await {
                Err(error @ StoreError::SegmentCorrupt { .. }) => failure = error,
                result => return result,
            }
            metrics::counter!("ax_store_refetch_total", "kind" => "blob").increment(1);
            self.objects.retry_policy.wait(attempt).await;
        }
        Err(failure)
    }

    /// The name of a blob's newest copy; that of era zero when there is no other.
    async fn newest_copy(&self, blob: &StoredBlob) -> Result<Path, StoreError> {
        let copies = self.objects.list(&layout::blob_copies(blob), None).await?;
        let newest = copies.into_iter().map(|meta| meta.location).max();
        Ok(newest.unwrap_or_else(|| layout::blob(blob, 0)))
    }

    async fn read_blob(&self, blob: &StoredBlob, path: &Path) -> Result<Option<Bytes>, StoreError> {
        match self.objects.read(path, blob.num_bytes).await {
            Err(StoreError::ManifestCorrupt { path, reason }) => {
                Err(StoreError::SegmentCorrupt { path, reason })
            }
            result => result,
        }
    }
}

/// The hash of `bytes`, and the object that holds them: packed if that is shorter.
fn pack(compression: Compression, bytes: Bytes) -> Result<(ContentHash, Bytes), StoreError> {
    let hash = ContentHash::of(&bytes);
    let mut packed = Vec::new();
    if compression != Compression::None {
        for start in (0..bytes.len()).step_by(packing::FRAME_BYTES) {
            let end = bytes.len().min(start + packing::FRAME_BYTES);
            packed.extend_from_slice(&compression.pack(bytes.slice(start..end))?);
        }
    }
    match !packed.is_empty() && packed.len() < bytes.len() {
        true => Ok((hash, packed.into())),
        false => Ok((hash, bytes)),
    }
}

/// The blob in `object`, or how it is damaged.
fn unpack(name: &str, object: Bytes, blob: &StoredBlob) -> Result<Bytes, StoreError> {
    let found = ContentHash::of(&object);
    if found.0 == blob.hash {
        return Ok(object);
    }
    // For an object that is neither the bytes nor frames of them, its hash says more than the first bad frame.
    let damaged = |_| StoreError::wrong_hash(name, ContentHash(blob.hash), found);
    let bytes = packing::unpack_all(name, &object, blob.num_bytes).map_err(damaged)?;
    match ContentHash::of(&bytes) {
        hash if hash.0 == blob.hash => Ok(bytes),
        hash => Err(StoreError::wrong_hash(name, ContentHash(blob.hash), hash)),
    }
}
