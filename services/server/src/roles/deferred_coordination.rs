//! Lets a process start before the coordination store is reachable.

use async_trait::async_trait;
use ax_coordination::{
    CasOutcome, Coordination, CoordinationError, Entry, LeaseId, Listing, Revision, Usage, Watch,
    Write,
};
use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

/// A coordination store that returns retryable errors until [`connect`](Self::connect) is called.
/// Until then, callers work without coordination and retry.
#[derive(Default)]
pub struct DeferredCoordination(OnceLock<Arc<dyn Coordination>>);

impl DeferredCoordination {
    /// Forwards all future calls to `store`. Has no effect if a store is already connected.
    pub fn connect(&self, store: Arc<dyn Coordination>) {
        let _ = self.0.set(store);
    }

    fn connected(&self) -> Result<&Arc<dyn Coordination>, CoordinationError> {
        let away = || CoordinationError::Unavailable("not connected since startup".into());
        self.0.get().ok_or_else(away)
    }
}

#[async_trait]
impl Coordination for DeferredCoordination {
    async fn get(&self, key: &str) -> Result<Option<Entry>, CoordinationError> {
        self.connected()?.get(key).await
    }

    async fn list(&self, prefix: &str) -> Result<Listing, CoordinationError> {
        self.connected()?.list(prefix).await
    }

    async fn write(&self, write: Write) -> Result<CasOutcome, CoordinationError> {
        self.connected()?.write(write).await
    }

    async fn grant(&self, ttl: Duration) -> Result<LeaseId, CoordinationError> {
        self.connected()?.grant(ttl).await
    }

    async fn renew(&self, lease: LeaseId) -> Result<Duration, CoordinationError> {
        self.connected()?.renew(lease).await
    }

    async fn revoke(&self, lease: LeaseId) -> Result<(), CoordinationError> {
        self.connected()?.revoke(lease).await
    }

    async fn watch(
        &self,
        prefix: &str,
        from: Revision,
    ) -> Result<Box<dyn Watch>, CoordinationError> {
        self.connected()?.watch(prefix, from).await
    }

    async fn usage(&self) -> Result<Option<Usage>, CoordinationError> {
        self.connected()?.usage().await
    }

    async fn spare_voters(&self) -> Option<usize> {
        self.0.get()?.spare_voters().await
    }

    async fn compact(&self, revision: Revision) -> Result<(), CoordinationError> {
        self.connected()?.compact(revision).await
    }
}
