//! Deletes the blobs that no record names any more. The module above says why the steps are safe.

use crate::{Store, StoreError, layout, objects::Objects};
use bytes::Bytes;
use futures::{TryStreamExt, stream};
use object_store::{ObjectMeta, path::Path};
use std::collections::HashMap;

/// Most deletions at the same time.
const AT_ONCE: usize = 8;

/// What one sweep deleted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SweptBlobs {
    /// Copies deleted.
    pub num_copies: u64,
    /// Their bytes, as stored.
    pub num_bytes: u64,
}

/// What stands before a hash in a record that names a blob: the first field of `ax.changes.v1.StoredBlob`,
/// 32 bytes long.
const BEFORE_HASH: [u8; 2] = [0x0a, 0x20];

/// A sweep that has begun its era. It is then told what the stream names, with [`BlobSweep::note`].
#[derive(Debug)]
pub struct BlobSweep {
    objects: Objects,
    /// By hash: the blobs with a copy that is old enough to be deleted.
    blobs: HashMap<[u8; 32], Blob>,
    /// The first era whose copies are spared.
    spared: u64,
}

#[derive(Debug, Default)]
struct Blob {
    /// All of them, from old to new: the newest counts.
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
    /// The newest era of blobs, and when it began by the store's clock, in milliseconds since 1970; `None`
    /// before the first sweep.
    pub async fn newest_era(&self) -> Result<Option<(u64, i64)>, StoreError> {
        let found = self.objects.list(&layout::eras(), None).await?;
        let eras = found.iter().filter_map(|meta| {
            Some((layout::number_of(&meta.location, "")?, meta.last_modified.timestamp_millis()))
        });
        Ok(eras.max())
    }

    /// Begins an era, and lists the copies that are old enough to be deleted. The stream must be read after this. The
    /// first sweep begins era zero, which only records when eras began.
    pub async fn sweep_blobs(&self) -> Result<BlobSweep, StoreError> {
        let era = self.newest_era().await?.map_or(0, |(era, _)| era + 1);
        let path = layout::era(era);
        self.objects.ensure(&path, Bytes::from_static(b"An era of blobs.\n")).await?;
        self.objects.make_durable(&path).await?;
        for old in self.objects.list(&layout::eras(), None).await? {
            if layout::number_of(&old.location, "").is_some_and(|number| number < era) {
                self.objects.delete(&old.location).await?;
            }
        }
        let mut blobs = HashMap::<_, Blob>::new();
        for folder in layout::blob_folders() {
            for meta in self.objects.list(&folder, None).await? {
                if let Some((hash, copy)) = copy_of(&meta) {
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
    /// True when nothing can be deleted, whatever the stream names.
    pub fn is_empty(&self) -> bool {
        self.blobs.is_empty()
    }

    /// Notes the blobs that a record's value names. The bytes are searched, not decoded: so it also finds the blobs
    /// of a record that is damaged, or that a newer release wrote. Bytes that only look like a name do no harm.
    pub fn note(&mut self, value: &[u8]) {
        for bytes in value.windows(BEFORE_HASH.len() + 32) {
            if let Some(hash) = bytes.strip_prefix(&BEFORE_HASH)
                && let Some(blob) = self.blobs.get_mut(hash)
            {
                blob.is_named = !ax_planted::bug("named-text-swept");
            }
        }
    }

    /// Deletes the copies that are not needed. Every record of the stream, and every quarantined one, must have been
    /// noted.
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

    /// The copies to delete, by the table of the module above.
    fn dead<'a>(&self, blob: &'a Blob) -> impl Iterator<Item = &'a Copy> + use<'a> {
        let spared = self.spared;
        let older = blob.copies.len().saturating_sub(usize::from(blob.is_named));
        blob.copies.iter().take(older).filter(move |copy| copy.era < spared)
    }
}

fn copy_of(meta: &ObjectMeta) -> Option<([u8; 32], Copy)> {
    let (hash, era) = layout::blob_of(&meta.location)?;
    Some((hash, Copy { era, path: meta.location.clone(), num_bytes: meta.size }))
}
