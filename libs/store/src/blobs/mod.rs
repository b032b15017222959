//! Content-addressed storage and garbage collection for blobs that are too large for the change
//! stream.
//!
//! An object holds either the raw or the compressed bytes ([`crate::packing`]). A reader detects
//! which by checking whether the hash matches the object itself or its decompressed content. Both
//! kinds can therefore coexist, and a blob's hash does not depend on how it is stored.
//!
//! A blob is needed as long as a record in the change stream references it, because an indexer may
//! read that record, for example during a rebuild. A writer that finds an existing blob must be
//! sure that it will not be deleted. To guarantee this, each copy of a blob belongs to an *era*, a
//! number that only increases:
//!
//! | writer, in this order | collector, in this order |
//! |---|---|
//! | reads the current era `e` | starts era `E` |
//! | ensures that a copy exists for era `e` | lists the copies from eras up to `E - 2` |
//! | appends the record, and waits for the acknowledgement | reads the quarantined records |
//! | reads the era again, and starts over if it is later than `e + 1` | fetches the stream's end offset, and reads the whole stream up to it |
//! | marks the record as emitted | deletes listed copies according to the table below |
//!
//! | referenced by the stream | a newer copy exists | the listed copy is |
//! |---|---|---|
//! | no | | deleted |
//! | yes | yes | deleted |
//! | yes | no | retained |
//!
//! A record that uses a copy from era `k` is either acknowledged before era `k + 2` starts, or
//! re-emitted. Any collector that may delete the copy reads the stream after that point, so it sees
//! the record. This does not depend on clocks: a writer or collector can pause between steps for
//! any length of time, because no writer starts using a copy from an old era.
//!
//! If a writer is killed, it re-emits the records that it had not marked as emitted. If a collector
//! is killed, the next one deletes the remaining copies.
//!
//! Deleting by age would be unsafe, because a collector, or a writer that has found an old blob,
//! can pause for longer than any age limit.

mod sweep;

pub use sweep::{BlobSweep, SweptBlobs};

use crate::{Compression, Store, StoreError, layout, packing};
use ax_model::{ContentHash, StoredBlob};
use ax_telemetry::try_blocking;
use bytes::Bytes;
use object_store::path::Path;
use tokio::sync::OnceCell;

/// A writer for the blobs of one emission.
#[derive(Debug)]
pub struct BlobWriter {
    store: Store,
    /// The era at the time of the first `put`.
    era: OnceCell<u64>,
}

impl BlobWriter {
    /// Stores `bytes` unless they already exist. Replaces a damaged object.
    pub async fn put(&self, bytes: Bytes) -> Result<StoredBlob, StoreError> {
        let era = *self.era.get_or_try_init(|| self.store.blob_era()).await?;
        self.store.put_copy(era, bytes).await
    }

    /// Checks that none of the blobs can have been garbage collected. Call this after the records
    /// that reference them are acknowledged, and before marking those records as emitted. After
    /// [`StoreError::Unavailable`], put the blobs again with a new writer and append new records.
    pub async fn check_not_collected(&self) -> Result<(), StoreError> {
        let Some(era) = self.era.get() else { return Ok(()) };
        match self.store.blob_era().await? {
            now if now <= era + 1 => Ok(()),
            now => {
                let source = format!(
                    "blobs stored in era {era} may have been garbage collected; the current era \
                     is {now}"
                )
                .into();
                Err(StoreError::Unavailable { path: layout::eras().to_string(), source })
            }
        }
    }
}

impl Store {
    /// Returns a writer for the blobs of one emission.
    pub fn blob_writer(&self) -> BlobWriter {
        BlobWriter { store: self.clone(), era: OnceCell::new() }
    }

    /// Stores one blob for a record that will be appended immediately. See [`BlobWriter::put`].
    pub async fn put_blob(&self, bytes: Bytes) -> Result<StoredBlob, StoreError> {
        self.blob_writer().put(bytes).await
    }

    /// Returns the current era, which is zero until blobs are first collected.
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
        // Check before uploading. A store that rejects an upload midway may close the connection,
        // which looks like an outage.
        let mut found = self.objects.stat(&path).await?;
        if found.is_none() && !self.objects.ensure(&path, object.clone()).await? {
            found = self.objects.stat(&path).await?; // another writer won the race
        }
        if let Some(found) = found {
            // Another release may have compressed it to a different size. Replacing it is then
            // harmless.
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

    /// Reads a blob. Retries a few times if the data is corrupt, and then fails with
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
                continue; // this copy was collected after the listing, so a newer one exists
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

    /// Returns the path of a blob's newest copy, or its era-zero path if there is no other copy.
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

/// Returns the hash of `bytes` and the object to store, which is compressed if that is smaller.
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

/// Extracts the blob from `object` and verifies its hash.
fn unpack(name: &str, object: Bytes, blob: &StoredBlob) -> Result<Bytes, StoreError> {
    let found = ContentHash::of(&object);
    if found.0 == blob.hash {
        return Ok(object);
    }
    // If the object is neither the raw blob nor valid zstd, a hash mismatch is more informative
    // than a decompression error.
    let damaged = |_| StoreError::wrong_hash(name, ContentHash(blob.hash), found);
    let bytes = packing::unpack_all(name, &object, blob.num_bytes).map_err(damaged)?;
    match ContentHash::of(&bytes) {
        hash if hash.0 == blob.hash => Ok(bytes),
        hash => Err(StoreError::wrong_hash(name, ContentHash(blob.hash), hash)),
    }
}
