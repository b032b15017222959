//! Measures the size of the store by kind of object.

#[cfg(test)]
mod tests;

use crate::{
    ShardStore, Store, StoreError,
    layout::{self, ObjectKind, ShardLayout},
    shard::CLOSED,
};
use ax_model::{Generation, SegmentId, ShardId};
use futures::TryStreamExt;
use object_store::path::Path;
use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};

/// The contents of a store. Every object is in exactly one group.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoreUsage {
    /// Segments in the newest manifest of each shard, including a rebuild's segments.
    pub current_segments: ObjectUsage,
    /// All other segments: those that are retained for restores, snapshots and slow readers, and
    /// uploads that have not been published yet.
    pub replaced_segments: ObjectUsage,
    /// Manifests and their archives.
    pub manifests: ObjectUsage,
    /// Blobs that are too large for the change stream, from all eras.
    pub blobs: ObjectUsage,
    /// All other objects, including unrecognised ones.
    pub other: ObjectUsage,
    /// Generations that are not counted, because they are [mounted](Store::mount) from another
    /// store.
    pub mounted_generations: Vec<Generation>,
}

/// The size of a group of objects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ObjectUsage {
    /// The total size as stored, in bytes.
    pub num_bytes: u64,
    /// The number of objects.
    pub num_objects: u64,
}

impl Store {
    /// Lists the whole store and reads the newest manifest of each shard that has segments. Memory
    /// use grows only with the number of current segments. The listing is not atomic, so the result
    /// is approximate while indexers publish.
    pub async fn usage(&self) -> Result<StoreUsage, StoreError> {
        let mut usage =
            StoreUsage { mounted_generations: self.mounted_generations(), ..StoreUsage::default() };
        let mut current = CurrentSegments { store: self, by_shard: BTreeMap::new() };
        let mut listing = self.objects.inner.list(None);
        let failed = |error: object_store::Error| StoreError::of(&Path::default(), error);
        while let Some(object) = listing.try_next().await.map_err(failed)? {
            let group = match layout::classify(&object.location) {
                ObjectKind::Segment(shard, id) => {
                    if current.contains(shard, &id).await? {
                        &mut usage.current_segments
                    } else {
                        &mut usage.replaced_segments
                    }
                }
                ObjectKind::Manifest => &mut usage.manifests,
                ObjectKind::Blob => &mut usage.blobs,
                ObjectKind::Other => &mut usage.other,
            };
            group.num_bytes += object.size;
            group.num_objects += 1;
        }
        Ok(usage)
    }
}

/// The segments in each shard's newest manifest. A manifest is read when the listing reaches its
/// shard, so that the two are close in time even if the listing takes minutes.
struct CurrentSegments<'a> {
    store: &'a Store,
    by_shard: BTreeMap<(Generation, ShardId), BTreeSet<SegmentId>>,
}

impl CurrentSegments<'_> {
    async fn contains(&mut self, shard: ShardLayout, id: &SegmentId) -> Result<bool, StoreError> {
        let ids = match self.by_shard.entry((shard.generation, shard.shard)) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => {
                // `Store::shard` could return a mounted store, which is not the one being listed.
                let shard = ShardStore::new(self.store.objects.clone(), shard);
                unknown.insert(read_current_ids(&shard).await?)
            }
        };
        Ok(ids.contains(id))
    }
}

async fn read_current_ids(shard: &ShardStore) -> Result<BTreeSet<SegmentId>, StoreError> {
    // A dropped generation has no readable manifest, but its segments may remain.
    if shard.boundary().await? == CLOSED {
        return Ok(BTreeSet::new());
    }
    let Some(head) = shard.head().await? else { return Ok(BTreeSet::new()) };
    Ok(head.manifest.all_segments().map(|entry| entry.id.clone()).collect())
}
