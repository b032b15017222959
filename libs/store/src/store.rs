//! The object store as a whole.

use crate::{
    Compression, RetryPolicy, ShardStore, StoreConfig, StoreError, layout::ShardLayout,
    objects::Objects, other_stores::OtherStores, probe,
};
use ax_model::{Generation, ShardId};
use object_store::ObjectStore;
use std::{sync::Arc, time::Duration};

/// An object store as this project uses it. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Store {
    pub(crate) objects: Objects,
    pub(crate) others: OtherStores,
}

impl From<Objects> for Store {
    fn from(objects: Objects) -> Self {
        Self { objects, others: OtherStores::default() }
    }
}

impl Store {
    /// Opens the store that `config` names; a missing directory is made, no network is used. Call
    /// [`Store::probe`] before anything is written.
    pub fn open(config: &StoreConfig) -> Result<Self, StoreError> {
        let (inner, local) = config.backend.open(config)?;
        let (retry_policy, compression) = (config.retry_policy, config.compression);
        Ok(Self::from(Objects { inner, retry_policy, local, compression }))
    }

    /// A store over any client of `object_store`, such as one in memory or a decorator.
    pub fn over(inner: Arc<dyn ObjectStore>, retry_policy: RetryPolicy) -> Self {
        Self::from(Objects {
            inner,
            retry_policy,
            local: None,
            compression: Compression::default(),
        })
    }

    /// The same store, with another compression for what is written.
    pub fn packing(&self, compression: Compression) -> Self {
        Self { objects: Objects { compression, ..self.objects.clone() }, ..self.clone() }
    }

    /// The same store behind a decorator, for fault injection.
    pub fn decorated(
        &self,
        decorate: impl FnOnce(Arc<dyn ObjectStore>) -> Arc<dyn ObjectStore>,
        retry_policy: RetryPolicy,
    ) -> Self {
        let inner = decorate(self.objects.inner.clone());
        Self { objects: Objects { inner, retry_policy, ..self.objects.clone() }, ..self.clone() }
    }

    /// Checks that the store honours conditional creation: several writers race for the same name. Fails with
    /// [`StoreError::Unsafe`] when two of them win, or when the store does not show what was written.
    pub async fn probe(&self) -> Result<(), StoreError> {
        probe::run(&self.objects).await
    }

    /// Whether the store is a directory on this machine.
    pub fn is_directory(&self) -> bool {
        self.objects.local.is_some()
    }

    /// One shard of one generation: here, or where that is [mounted](Store::mount).
    pub fn shard(&self, generation: Generation, shard: ShardId) -> ShardStore {
        ShardStore::new(self.objects_of(generation), ShardLayout { generation, shard })
    }

    /// Removes files that killed processes left half-written and that are older than `age`; returns their number.
    /// Only a directory needs it. In S3, let the bucket's lifecycle rules end unfinished uploads.
    pub async fn sweep(&self, age: Duration) -> Result<u64, StoreError> {
        match &self.objects.local {
            Some(dir) => dir.sweep(age).await,
            None => Ok(0),
        }
    }
}
