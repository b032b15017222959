//! Uploads and downloads of segments: streamed with bounded memory, and always checked.
//!
//! The engine builds and maps raw bytes. The object holds them packed, if the entry in the manifest says
//! so. Checksums are always of the raw bytes, so that an error in packing is found like any other damage.

mod audit;
mod check;
mod copy;
mod download;
mod listing;
mod repair;
mod upload;

pub use listing::ListedSegment;

use crate::{Compression, ShardStore, StoreError, objects::exists_but_missing};
use ax_model::{SegmentEntry, SegmentId, Stored};
use ax_telemetry::try_blocking;
use object_store::{MultipartUpload, ObjectStoreExt, path::Path};
use std::{
    path::{Path as FilePath, PathBuf},
    time::Duration,
};
use tokio::time::Instant;
use upload::{Parts, send};
use uuid::Uuid;

/// Least bytes per part of an upload, and most per part of a download. S3 takes no part under 5 MiB
/// but the last, and no more than 10,000 parts.
const PART_BYTES: u64 = 8 << 20;
const MAX_PARTS: u64 = 9_000;
/// Parts of one transfer that are on their way at the same time. It holds two more in memory.
const PARTS_IN_FLIGHT: usize = 3;

impl ShardStore {
    /// Uploads the file at `source` as the segment that `entry` describes. Returns the entry to publish, which says how
    /// the object is stored. The file's bytes are checked against the entry before the segment appears. An object that
    /// exists already is checked and never overwritten, so that a call may be repeated after any failure.
    pub async fn put_segment(
        &self,
        source: &FilePath,
        entry: &SegmentEntry,
    ) -> Result<SegmentEntry, StoreError> {
        self.check_id(&entry.id)?;
        let path = self.layout.segment(&entry.id);
        let stored = self
            .objects
            .with_retries(|| async {
                match self.objects.stat(&path).await? {
                    Some(_) => self.check_stored(&path, entry).await,
                    None => self.upload(&path, source, entry).await,
                }
            })
            .await?;
        metrics::counter!("ax_store_uploaded_bytes_total").increment(entry.num_bytes);
        Ok(SegmentEntry { stored, ..entry.clone() })
    }

    /// Downloads a segment to `dest`, which appears only when its length and checksum are right.
    /// Damaged bytes are fetched again a few times before this fails with [`StoreError::SegmentCorrupt`].
    /// The file is not synced, since it is a cache.
    pub async fn fetch_segment(
        &self,
        entry: &SegmentEntry,
        dest: &FilePath,
    ) -> Result<(), StoreError> {
        self.check_id(&entry.id)?;
        let path = self.layout.segment(&entry.id);
        let mut attempt = 0;
        loop {
            let partial = Partial::beside(dest);
            let result = match self.download(&path, entry, Some(&partial.0)).await {
                Ok(()) => partial.rename(dest).await,
                Err(error) => Err(error),
            };
            let again = result.as_ref().is_err_and(|error| {
                error.is_retryable() || matches!(error, StoreError::SegmentCorrupt { .. })
            });
            if !again || attempt + 1 >= self.objects.retry_policy.attempts {
                return result;
            }
            metrics::counter!("ax_store_refetch_total", "kind" => "segment").increment(1);
            tracing::warn!(%path, error = ?result.err(), "fetching a segment again");
            self.objects.retry_policy.wait(attempt).await;
            attempt += 1;
        }
    }

    /// Removes a segment that no link names, or ever will: one of a merge that was given up, by the owner of the epoch in
    /// its name, or one of a shard that has no chain.
    pub async fn remove_unpublished(&self, id: &SegmentId) -> Result<(), StoreError> {
        self.check_id(id)?;
        self.objects.delete(&self.layout.segment(id)).await
    }

    pub(crate) fn check_id(&self, id: &SegmentId) -> Result<(), StoreError> {
        match crate::layout::is_segment_id(&id.0) {
            true => Ok(()),
            false => Err(crate::chain::BrokenChain::Segment(id.clone()).into()),
        }
    }

    /// Checks that the stored object is the segment of `entry`. Names are unique, so anything else is damage.
    async fn check_stored(&self, path: &Path, entry: &SegmentEntry) -> Result<Stored, StoreError> {
        let found = self.objects.stat(path).await?.ok_or_else(|| exists_but_missing(path))?;
        // Only one process writes this name, and it packs everything or nothing. But its length may differ, since
        // another version of the library packs differently.
        let stored = match self.objects.compression {
            Compression::None => Stored::Raw,
            Compression::Zstd { .. } => Stored::Zstd { num_bytes: found.size },
        };
        self.download(path, &SegmentEntry { stored, ..entry.clone() }, None).await?;
        self.objects.make_durable(path).await?;
        Ok(stored)
    }

    /// Creates a small object with one request, and a larger one in parts.
    async fn upload(
        &self,
        path: &Path,
        source: &FilePath,
        entry: &SegmentEntry,
    ) -> Result<Stored, StoreError> {
        let mut parts = Parts::open(source, entry, self.objects.compression).await?;
        let first = parts.next().await?.unwrap_or_default();
        let Some(second) = parts.next().await? else {
            return match self.objects.ensure(path, first).await? {
                true => Ok(parts.finished()),
                false => self.check_stored(path, entry).await,
            };
        };
        let upload = self.objects.inner.put_multipart(path).await;
        let mut upload = upload.map_err(|e| StoreError::of_write(path, e))?;
        let sent = send(upload.as_mut(), path, [first, second], &mut parts).await;
        let sent = match sent {
            Ok(()) => self.complete(upload.as_mut(), path, &mut parts, entry).await,
            Err(error) => Err(UploadError::NotStored(error)),
        };
        match sent {
            Ok(stored) => Ok(stored),
            // The server may still be putting it together: to abort the upload would undo that, each time again.
            Err(UploadError::Unknown(error)) => Err(error),
            Err(UploadError::NotStored(error)) => {
                if let Err(error) = upload.abort().await {
                    tracing::debug!(%path, %error, "an unfinished upload stays until the store ends it");
                }
                Err(error)
            }
        }
    }

    /// Makes an object of the parts that were sent. Without a clear answer the object may exist, or appear later: a
    /// server takes minutes for a large one, and to a repeated request it says that there is no such upload. So the
    /// object is looked for, for as long as the request took to fail.
    async fn complete(
        &self,
        upload: &mut dyn MultipartUpload,
        path: &Path,
        parts: &mut Parts,
        entry: &SegmentEntry,
    ) -> Result<Stored, UploadError> {
        let began = Instant::now();
        let failure = match upload.complete().await {
            Ok(_) => return Ok(parts.finished()),
            Err(error) => StoreError::of_write(path, error),
        };
        if !failure.is_retryable() {
            return Err(UploadError::NotStored(failure));
        }
        tracing::debug!(%path, error = %failure, "the end of an upload got no answer; looking for the object");
        let waited = began.elapsed();
        let until = Instant::now() + waited;
        loop {
            if self.objects.stat(path).await.map_err(UploadError::Unknown)?.is_some() {
                parts.finished();
                return self.check_stored(path, entry).await.map_err(UploadError::Unknown);
            }
            if Instant::now() >= until {
                return Err(UploadError::Unknown(failure));
            }
            tokio::time::sleep((waited / 8).min(Duration::from_secs(1))).await;
        }
    }
}

/// Why an upload in parts was not completed.
enum UploadError {
    /// No object will come of it.
    NotStored(StoreError),
    /// An object may still come of it.
    Unknown(StoreError),
}

/// A temporary file, removed when dropped unless it was renamed.
pub(crate) struct Partial(pub(crate) PathBuf);

impl Partial {
    pub(crate) fn beside(dest: &FilePath) -> Self {
        let mut name = dest.as_os_str().to_owned();
        name.push(format!(".{}.part", Uuid::new_v4().simple()));
        Self(name.into())
    }

    async fn rename(self, dest: &FilePath) -> Result<(), StoreError> {
        let dest = dest.to_owned();
        try_blocking(move || {
            std::fs::rename(&self.0, &dest).map_err(|e| StoreError::local(&dest, e))
        })
        .await
    }
}

impl Drop for Partial {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.0); // renamed or never made: both are fine
    }
}
