//! Deletes blobs that no record references any more. The parent module explains why this is safe.

use crate::{Store, StoreError, layout, objects::Objects};
use bytes::Bytes;
use futures::{TryStreamExt, stream};
use object_store::{ObjectMeta, path::Path};
use std::collections::HashMap;

/// Maximum number of concurrent deletions.
const AT_ONCE: usize = 8;

/// The result of one sweep.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SweptBlobs {
    /// Number of copies deleted.
    pub num_copies: u64,
    /// Total stored size of the deleted copies.
    pub num_bytes: u64,
}

/// The bytes that precede the hash in a blob reference: the protobuf tag of the first field of
/// `ax.changes.v1.StoredBlob`, and its length of 32.
const BEFORE_HASH: [u8; 2] = [0x0a, 0x20];

/// A sweep that has started its era. Pass each record of the stream to [`BlobSweep::note`].
#[derive(Debug)]
pub struct BlobSweep {
    objects: Objects,
    /// The blobs that have a copy old enough to delete, keyed by hash.
    blobs: HashMap<[u8; 32], Blob>,
    /// The oldest era whose copies are protected from deletion.
    spared: u64,
}

#[derive(Debug, Default)]
struct Blob {
    /// All copies, oldest first. Readers use the newest.
    copies: Vec<Copy>,
    is_named: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Copy {
    era: u64,
    path: Path,
    num_bytes: u64,
}

impl Store {
    /// Returns the latest blob era and its start time by the store's clock, in Unix milliseconds.
    /// Returns `None` before the first sweep.
    pub async fn newest_era(&self) -> Result<Option<(u64, i64)>, StoreError> {
        let found = self.objects.list(&layout::eras(), None).await?;
        let eras = found.iter().filter_map(|meta| {
            Some((
                layout::parse_path_number(&meta.location, "")?,
                meta.last_modified.timestamp_millis(),
            ))
        });
        Ok(eras.max())
    }

    /// Starts an era, and lists the copies that are old enough to delete. The stream must be read
    /// after this call. The first sweep starts era zero, which only records the start time.
    pub async fn sweep_blobs(&self) -> Result<BlobSweep, StoreError> {
        let era = self.newest_era().await?.map_or(0, |(era, _)| era + 1);
        let path = layout::era(era);
        self.objects.ensure(&path, Bytes::from_static(b"An era of blobs.\n")).await?;
        self.objects.make_durable(&path).await?;
        for old in self.objects.list(&layout::eras(), None).await? {
            if layout::parse_path_number(&old.location, "").is_some_and(|number| number < era) {
                self.objects.delete(&old.location).await?;
            }
        }
        let mut blobs = HashMap::<_, Blob>::new();
        for folder in layout::blob_folders() {
            for meta in self.objects.list(&folder, None).await? {
                if let Some((hash, copy)) = parse_blob_copy(&meta) {
                    blobs.entry(hash).or_default().copies.push(copy);
                }
            }
        }
        let spared = era.saturating_sub(1);
        blobs.retain(|_, blob| {
            blob.copies.sort();
            blob.copies.first().is_some_and(|oldest| oldest.era < spared)
        });
        Ok(BlobSweep { objects: self.objects.clone(), blobs, spared })
    }
}

impl BlobSweep {
    /// Checks whether there is nothing to delete, regardless of what the stream references.
    pub fn is_empty(&self) -> bool {
        self.blobs.is_empty()
    }

    /// Marks the blobs that a record's value references. The bytes are scanned instead of decoded,
    /// so this also works for damaged records and records from a newer release. False positives are
    /// harmless.
    pub fn note(&mut self, value: &[u8]) {
        for bytes in value.windows(BEFORE_HASH.len() + 32) {
            if let Some(hash) = bytes.strip_prefix(&BEFORE_HASH)
                && let Some(blob) = self.blobs.get_mut(hash)
            {
                blob.is_named = true;
            }
        }
    }

    /// Deletes the copies that are not needed. Every record in the stream and in quarantine must
    /// have been passed to `note` first.
    pub async fn finish(&self) -> Result<SweptBlobs, StoreError> {
        let dead: Vec<&Copy> = self.blobs.values().flat_map(|blob| self.dead(blob)).collect();
        let objects = &self.objects;
        stream::iter(dead.iter().map(|copy| Ok(copy.path.clone())))
            .try_for_each_concurrent(AT_ONCE, |path| async move { objects.delete(&path).await })
            .await?;
        let num_copies = dead.len() as u64;
        metrics::counter!("ax_store_collected_total", "kind" => "blob").increment(num_copies);
        Ok(SweptBlobs { num_copies, num_bytes: dead.iter().map(|copy| copy.num_bytes).sum() })
    }

    /// Returns the copies to delete, according to the table in the parent module.
    fn dead<'a>(&self, blob: &'a Blob) -> impl Iterator<Item = &'a Copy> + use<'a> {
        let spared = self.spared;
        let older = blob.copies.len().saturating_sub(usize::from(blob.is_named));
        blob.copies.iter().take(older).filter(move |copy| copy.era < spared)
    }
}

fn parse_blob_copy(meta: &ObjectMeta) -> Option<([u8; 32], Copy)> {
    let (hash, era) = layout::parse_blob_path(&meta.location)?;
    Some((hash, Copy { era, path: meta.location.clone(), num_bytes: meta.size }))
}
