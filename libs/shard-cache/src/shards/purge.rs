//! Cleans the segment cache after a purge.

use super::{ShardError, Shards};
use crate::segment_cache::CacheError;
use ax_telemetry::blocking;
use std::{collections::HashSet, sync::Arc};

/// Updates all open shards, and deletes every cached segment that they do not use. `generations` share one cache.
/// Returns false if a running search still uses an older segment.
///
/// The cache may hold segments that the store deleted long ago, so a list of the purged segments would not be enough.
pub async fn erase_old_segments(generations: &[Arc<Shards>]) -> Result<bool, ShardError> {
    let Some(cache) = generations.first().map(|shards| shards.cache.clone()) else {
        return Ok(true);
    };
    for shards in generations {
        for shard in shards.open_views().iter().map(|view| view.shard()).collect::<Vec<_>>() {
            shards.refresh(shard).await?;
        }
    }
    let left = blocking(move || cache.erase_unused()).await.map_err(CacheError::from)??;
    let views: Vec<_> = generations.iter().flat_map(|shards| shards.open_views()).collect();
    let current: HashSet<_> =
        views.iter().flat_map(|view| view.segments()).map(|segment| segment.path()).collect();
    Ok(left.iter().all(|path| current.contains(path.as_path())))
}
