//! Uploads this node's copies of segments that an indexer reports as corrupt in the object store.

use super::Shards;
use ax_cluster::{Published, Table};
use ax_model::{Generation, ShardId};
use ax_store::{ShardStore, StoreError};
use std::{collections::BTreeSet, sync::Arc, time::Duration};

/// Delay before retrying an upload while the store is unavailable.
const RETRY_AFTER: Duration = Duration::from_secs(2);

/// Watches the publish notifications of a generation until the future is dropped.
pub(super) async fn run(shards: Arc<Shards>, generation: Generation, mut hints: Table<Published>) {
    let mut handled = BTreeSet::new();
    loop {
        let rows = hints.rows();
        let damaged: BTreeSet<_> = rows
            .values()
            .filter(|hint| hint.generation == generation.0)
            .flat_map(|hint| hint.damaged_segments.iter().map(|id| (hint.shard, id.clone())))
            .collect();
        handled.retain(|segment| damaged.contains(segment));
        for (shard, id) in &damaged - &handled {
            let Ok(store) = shards.shard_store(ShardId(shard)) else { continue };
            match offer(&shards, store, &id).await {
                Err(error) if error.is_retryable() => continue,
                Err(error) => {
                    tracing::warn!(shard, segment = id, %error, "cannot upload a replacement for a corrupt segment")
                }
                Ok(()) => {}
            }
            handled.insert((shard, id));
        }
        tokio::select! {
            () = hints.changed() => {}
            () = tokio::time::sleep(RETRY_AFTER), if handled != damaged => {}
        }
    }
}

/// Uploads this node's copy of a segment, if it has one. The upload verifies the file.
async fn offer(shards: &Shards, store: &ShardStore, id: &str) -> Result<(), StoreError> {
    let Some(head) = store.head().await? else { return Ok(()) };
    let Some(entry) = head.manifest.all_segments().find(|entry| entry.id.0 == id) else {
        return Ok(());
    };
    match shards.cache.cached_path(store, entry) {
        Some(file) => store.offer_copy(&file, entry).await,
        None => Ok(()),
    }
}
