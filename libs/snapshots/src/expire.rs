//! Deletes snapshots: one by its name, or those that are too many or too old.

use crate::named;
use ax_cluster::jobs::CreateSnapshot;
use ax_model::{Code, Fault};
use ax_store::{Snapshot, Store};

/// Deletes a snapshot, a damaged one too. The collector deletes its segments; where none runs, this does.
pub(crate) async fn delete(store: &Store, name: &str) -> Result<(), Fault> {
    let manifests = match named(store, name).await {
        Err(fault) if fault.code == Code::ManifestCorrupt => Vec::new(),
        found => found?.manifests,
    };
    let snapshots = store.snapshots();
    snapshots.delete(name).await?;
    if crate::take::shape_of(store).await?.is_some() {
        return Ok(());
    }
    for manifest in manifests {
        let shard = store.shard(manifest.generation, manifest.shard);
        if shard.head().await?.is_some() {
            continue; // a restore into this store is under way
        }
        let pinned = snapshots.pinned(&shard).await?;
        for entry in manifest.segments {
            if !pinned.contains(&entry.id) {
                shard.remove_unpublished(&entry.id).await?;
            }
        }
    }
    Ok(())
}

/// Deletes the automatic snapshots of the cluster of `newest` that `rules` do not keep; returns their number.
pub(crate) async fn expire(
    store: &Store,
    newest: &Snapshot,
    rules: &CreateSnapshot,
) -> Result<usize, Fault> {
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
