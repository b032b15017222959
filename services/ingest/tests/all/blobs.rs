//! Garbage collection of large blobs while an emission is stalled.

use crate::support::{Fixture, Repo};
use async_trait::async_trait;
use ax_ingest::{IngestConfig, IngestError, ports::BlobSink};
use ax_model::StoredBlob;
use ax_store::{Store, StoreConfig};
use bytes::Bytes;
use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

/// Forwards calls to `inner`, and starts the remaining garbage collection eras between an
/// emission's last record and its checkpoint.
struct Delayed {
    inner: Arc<dyn BlobSink>,
    store: Store,
    eras: Arc<AtomicU64>,
}

#[async_trait]
impl BlobSink for Delayed {
    async fn put(&self, bytes: Bytes) -> Result<StoredBlob, IngestError> {
        self.inner.put(bytes).await
    }

    fn for_emission(&self) -> Option<Arc<dyn BlobSink>> {
        let (store, eras) = (self.store.clone(), self.eras.clone());
        Some(Arc::new(Self { inner: self.inner.for_emission()?, store, eras }))
    }

    async fn confirm(&self) -> Result<(), IngestError> {
        for _ in 0..self.eras.swap(0, Ordering::Relaxed) {
            self.store.sweep_blobs().await.unwrap();
        }
        self.inner.confirm().await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn blobs_that_may_have_been_collected_are_emitted_again() {
    let repo = Repo::new();
    repo.write("large.txt", "y".repeat(900)).commit("one");
    let mut fixture = Fixture::new(repo.path());
    fixture.config = IngestConfig { inline_limit_bytes: 800, ..fixture.config };
    let store = Store::open(&StoreConfig::directory(fixture.dir.path().join("store"))).unwrap();
    let eras = Arc::new(AtomicU64::new(3)); // the first is era zero
    let inner = Arc::new(store.clone());
    fixture.deps.blobs = Arc::new(Delayed { inner, store: store.clone(), eras: eras.clone() });

    let error = fixture.try_sync().await.unwrap_err();
    assert!(error.is_retryable(), "{error}");
    assert_eq!(fixture.sync().await.files_emitted, 1, "no checkpoint says that it was emitted");

    repo.write("other.txt", "z".repeat(900)).commit("two");
    eras.store(1, Ordering::Relaxed);
    assert_eq!(fixture.sync().await.files_emitted, 1, "one era more does no harm");
}
