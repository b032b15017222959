//! The top-level handle to an object store.

pub(crate) mod other_stores;

use crate::{
    Compression, RetryPolicy, ShardStore, StoreConfig, StoreError, layout::ShardLayout,
    objects::Objects, probe,
};
use ax_model::{Generation, ShardId};
use object_store::ObjectStore;
use other_stores::OtherStores;
use std::{sync::Arc, time::Duration};

/// A handle to an object store. Cheap to clone.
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
    /// Opens the configured store, creating its directory if necessary. Makes no network calls.
    /// Call [`Store::probe`] before writing anything.
    pub fn open(config: &StoreConfig) -> Result<Self, StoreError> {
        let (inner, local) = config.backend.open(config)?;
        let (retry_policy, compression) = (config.retry_policy, config.compression);
        Ok(Self::from(Objects { inner, retry_policy, local, compression }))
    }

    /// Wraps any `object_store` client, such as an in-memory store or a decorator.
    pub fn over(inner: Arc<dyn ObjectStore>, retry_policy: RetryPolicy) -> Self {
        Self::from(Objects {
            inner,
            retry_policy,
            local: None,
            compression: Compression::default(),
        })
    }

    /// Returns a handle to the same store that writes with a different compression.
    pub fn packing(&self, compression: Compression) -> Self {
        Self { objects: Objects { compression, ..self.objects.clone() }, ..self.clone() }
    }

    /// Returns a handle to the same store wrapped in a decorator, for fault injection.
    pub fn decorated(
        &self,
        decorate: impl FnOnce(Arc<dyn ObjectStore>) -> Arc<dyn ObjectStore>,
        retry_policy: RetryPolicy,
    ) -> Self {
        let inner = decorate(self.objects.inner.clone());
        Self { objects: Objects { inner, retry_policy, ..self.objects.clone() }, ..self.clone() }
    }

    /// Checks that the store honours conditional creates, by racing several writers for the same
    /// name. Fails with [`StoreError::Unsafe`] if two of them win, or if a write cannot be read
    /// back.
    pub async fn probe(&self) -> Result<(), StoreError> {
        probe::run(&self.objects).await
    }

    /// Checks whether the store is a local directory.
    pub fn is_directory(&self) -> bool {
        self.objects.local.is_some()
    }

    /// Returns a shard of a generation, in this store or in the one where the generation is
    /// [mounted](Store::mount).
    pub fn shard(&self, generation: Generation, shard: ShardId) -> ShardStore {
        ShardStore::new(self.generation_objects(generation), ShardLayout { generation, shard })
    }

    /// Removes partial files older than `age` that killed processes left behind, and returns their
    /// count. Only local directories need this. On S3, use lifecycle rules to abort incomplete
    /// uploads.
    pub async fn sweep(&self, age: Duration) -> Result<u64, StoreError> {
        match &self.objects.local {
            Some(dir) => dir.sweep(age).await,
            None => Ok(0),
        }
    }
}
