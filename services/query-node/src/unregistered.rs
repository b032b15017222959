//! Finds repositories that are in a restored index but are not registered.
//!
//! A restored index catches up with the change stream, which can contain repositories that were added after the snapshot. Their
//! registrations were lost with the old bucket, so ingest never updates them.

use ax_cluster::IngestCheckpoint;
use ax_model::CodedError;
use ax_search::{cluster_view::ClusterView, root::Root};
use std::{sync::Arc, time::Duration};

/// Initial and maximum interval between scans. Unregistered repositories appear soon after a
/// restore.
const SEARCH_EVERY: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(60)];

/// Updates the list in `view` until the future is dropped. `root` must be able to read all
/// repositories.
pub(crate) async fn watch(root: Root, view: Arc<ClusterView>) {
    let mut pause = SEARCH_EVERY[0];
    loop {
        tokio::time::sleep(pause).await;
        pause = pause.mul_f32(1.2).min(SEARCH_EVERY[1]);
        let (generations, generation) = (root.generations(), root.sharding().generation);
        if generations.served() != root.sharding() {
            continue;
        }
        // A generation that is started after a restore reads the same stream.
        let is_restored = generations.entries().iter().any(|entry| entry.restored_as_of_ms > 0);
        let is_following = generations.frozen_as_of_ms(generation).is_none();
        let found =
            if is_restored && is_following { find(&root, &view).await } else { Ok(Vec::new()) };
        match found {
            Ok(repositories) => view.sources.set_unregistered(repositories),
            Err(fault) => tracing::debug!(%fault, "cannot look for unregistered repositories"),
        }
    }
}

async fn find(root: &Root, view: &ClusterView) -> Result<Vec<(String, i64)>, CodedError> {
    // Registrations are briefly missing while the coordination store is being restored from the
    // object store.
    if view.kept.rows().values().next().is_none_or(|state| state.missing > 0) {
        return Ok(Vec::new());
    }
    let mut found = Vec::new();
    for repository in root.all_repositories().await?.repositories {
        if view.registrations.rows().contains_key(&repository.name) {
            continue;
        }
        // A repository with a checkpoint is being removed.
        if view.cluster.get::<IngestCheckpoint>(&repository.name).await?.is_none() {
            found.push((repository.name, repository.indexed_at_ms));
        }
    }
    Ok(found)
}
