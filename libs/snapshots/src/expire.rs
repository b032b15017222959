//! Deletes snapshots, either by name or according to retention rules.

use crate::named;
use ax_cluster::jobs::CreateSnapshot;
use ax_model::{Code, CodedError};
use ax_store::{Snapshot, Store};

/// Deletes a snapshot, even a damaged one. Its segments are left to the garbage collector, unless
/// the store has no cluster to run one, in which case they are deleted here.
pub(crate) async fn delete(store: &Store, name: &str) -> Result<(), CodedError> {
    let (uploads, manifests) = match named(store, name).await {
        Err(fault) if fault.code == Code::ManifestCorrupt => (Vec::new(), Vec::new()),
        found => found.map(|it| (it.scip_uploads(), it.manifests))?,
    };
    let snapshots = store.snapshots();
    snapshots.delete(name).await?;
    if crate::take::read_shape(store).await?.is_some() {
        return Ok(());
    }
    for manifest in manifests {
        let shard = store.shard(manifest.generation, manifest.shard);
        if shard.head().await?.is_some() {
            continue; // a restore into this store is in progress
        }
        let pinned = snapshots.pinned(&shard).await?;
        for entry in manifest.segments {
            if !pinned.contains(&entry.id) {
                shard.remove_unpublished(&entry.id).await?;
            }
        }
    }
    crate::scip::delete_unpinned(store, &uploads).await
}

/// Applies the retention `rules` to the automatic snapshots from the same cluster as `newest`.
/// Returns the number of snapshots deleted.
pub(crate) async fn expire(
    store: &Store,
    newest: &Snapshot,
    rules: &CreateSnapshot,
) -> Result<usize, CodedError> {
    let (mut all, _) = store.snapshots().list().await?;
    all.retain(|it| it.is_automatic && it.cluster == newest.cluster);
    let mut num_deleted = 0;
    for (num_newer, snapshot) in all.into_iter().rev().enumerate().skip(1) {
        let age = u64::try_from((newest.at_ms - snapshot.at_ms) / 1000).unwrap_or(0);
        if (1..=num_newer).contains(&(rules.keep as usize))
            || (1..=age).contains(&rules.keep_seconds)
        {
            delete(store, &snapshot.name).await?;
            num_deleted += 1;
        }
    }
    Ok(num_deleted)
}
