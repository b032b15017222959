//! `/api/v1/storage`: the space used in this node's data directory and in the object store.

mod cache;
mod disk;

pub use disk::DataDirectory;

use crate::CallerContext;
use ax_api::storage::{DiskUsageBody, ObjectUsageBody, StorageBody, StoreUsageBody};
use ax_model::{Code, CodedError};
use ax_store::{ObjectUsage, Store};
use ax_telemetry::try_blocking;
use axum::Json;
use cache::{Measured, MeasurementCache};
use std::time::Duration;

/// Minimum time for which a measurement is reused.
const CACHE_FOR: Duration = Duration::from_secs(30);
/// How long after the start of a measurement requests still wait for its result.
const MAX_WAIT: Duration = Duration::from_secs(2);

/// Measures storage usage on demand. All generations on a node share one meter.
///
/// The disk and the store are measured and cached separately, so that a store that hangs, or takes
/// minutes to list, does not delay the disk usage.
pub struct StorageMeter {
    directory: DataDirectory,
    store: Store,
    disk_usage: MeasurementCache<DiskUsageBody>,
    store_usage: MeasurementCache<StoreUsageBody>,
}

impl StorageMeter {
    /// Creates a meter. Nothing is measured until the first request.
    pub fn new(directory: DataDirectory, store: Store) -> Self {
        Self {
            directory,
            store,
            disk_usage: MeasurementCache::new(CACHE_FOR, MAX_WAIT),
            store_usage: MeasurementCache::new(CACHE_FOR, MAX_WAIT),
        }
    }

    async fn report(&self, node: String) -> StorageBody {
        let (disk, store) = tokio::join!(
            self.disk_usage.get(measure_disk(self.directory.clone())),
            self.store_usage.get(measure_store(self.store.clone())),
        );
        StorageBody { node, disk: disk.map(disk_body), store: store.map(store_body) }
    }
}

/// Returns the storage usage. This never fails: each part reports its own failure.
pub(super) async fn storage(state: CallerContext) -> Json<StorageBody> {
    Json(state.storage.report(state.status.node_id.clone()).await)
}

async fn measure_disk(directory: DataDirectory) -> Result<DiskUsageBody, CodedError> {
    try_blocking(move || {
        directory.measure().map_err(|error| {
            CodedError::new(
                Code::DataFolderUnusable,
                format!("cannot read the data directory: {error}"),
            )
        })
    })
    .await
}

async fn measure_store(store: Store) -> Result<StoreUsageBody, CodedError> {
    let usage = store.usage().await?;
    let body = |group: ObjectUsage| ObjectUsageBody {
        bytes: group.num_bytes,
        num_objects: group.num_objects,
    };
    Ok(StoreUsageBody {
        current_segments: body(usage.current_segments),
        replaced_segments: body(usage.replaced_segments),
        manifests: body(usage.manifests),
        large_texts: body(usage.blobs),
        other: body(usage.other),
        uncounted_generations: usage.mounted_generations.iter().map(|it| it.0).collect(),
        ..StoreUsageBody::default()
    })
}

fn disk_body(measured: Measured<DiskUsageBody>) -> DiskUsageBody {
    let failed = |failure| DiskUsageBody { failure, ..DiskUsageBody::default() };
    DiskUsageBody { measured_at_ms: measured.at_ms, ..measured.result.unwrap_or_else(failed) }
}

fn store_body(measured: Measured<StoreUsageBody>) -> StoreUsageBody {
    let failed = |failure| StoreUsageBody { failure, ..StoreUsageBody::default() };
    StoreUsageBody { measured_at_ms: measured.at_ms, ..measured.result.unwrap_or_else(failed) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_store::StoreConfig;
    use std::fs;

    #[tokio::test]
    async fn store_failure_is_reported_with_the_disk_usage() {
        let folder = tempfile::tempdir().unwrap();
        let shard = folder.path().join("store/g1/s00000");
        for file in ["segments/a.seg", "manifests/00000000000000000001.pb"] {
            fs::create_dir_all(shard.join(file).parent().unwrap()).unwrap();
            fs::write(shard.join(file), b"corrupt").unwrap();
        }
        let patience = Duration::from_secs(600);
        let meter = StorageMeter {
            directory: DataDirectory::new(folder.path()),
            store: Store::open(&StoreConfig::directory(folder.path().join("store"))).unwrap(),
            disk_usage: MeasurementCache::new(CACHE_FOR, patience),
            store_usage: MeasurementCache::new(CACHE_FOR, patience),
        };
        let report = meter.report("query-1".to_owned()).await;
        let (disk, store) = (report.disk.unwrap(), report.store.unwrap());
        assert!(store.failure.starts_with("AX-S") && store.measured_at_ms > 0, "{store:?}");
        assert!(disk.failure.is_empty() && disk.capacity_bytes > 0, "{disk:?}");
    }
}
