//! Reads, lists, creates, replaces and deletes small objects, with bounded retries. The rest of the
//! crate accesses the backend only through this module, except to transfer segment data.

use crate::{Compression, RetryPolicy, StoreError, backends::directory::LocalDir};
use bytes::Bytes;
use futures::TryStreamExt;
use object_store::{Error, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, path::Path};
use std::sync::Arc;

/// The outcome of one conditional create.
#[derive(Debug)]
pub(crate) enum Created {
    /// This call created the object.
    Yes,
    /// The store reports that the object exists. This call may have created it, if the HTTP client
    /// retried.
    Exists,
    /// The outcome is unknown: the object may exist, or may appear later.
    Unknown(StoreError),
    /// The call failed permanently, and did not create the object.
    No(StoreError),
}

/// A backend with retries.
#[derive(Debug, Clone)]
pub(crate) struct Objects {
    pub(crate) inner: Arc<dyn ObjectStore>,
    pub(crate) retry_policy: RetryPolicy,
    /// The root directory, if this is a local store.
    pub(crate) local: Option<LocalDir>,
    /// The compression for segments and blobs.
    pub(crate) compression: Compression,
}

impl Objects {
    /// Reads a whole object, or returns `None` if it does not exist. An object larger than `max`
    /// bytes is rejected without being read.
    pub(crate) async fn read(&self, path: &Path, max: u64) -> Result<Option<Bytes>, StoreError> {
        self.with_retries(|| self.read_once(path, max)).await
    }

    async fn read_once(&self, path: &Path, max: u64) -> Result<Option<Bytes>, StoreError> {
        let result = match self.inner.get(path).await {
            Err(Error::NotFound { .. }) => return Ok(None),
            result => result.map_err(|e| StoreError::of(path, e))?,
        };
        if result.meta.size > max {
            let reason =
                format!("its size of {} bytes exceeds the limit of {max}", result.meta.size);
            return Err(StoreError::ManifestCorrupt { path: path.to_string(), reason });
        }
        let bytes = result.bytes().await.map_err(|e| StoreError::of(path, e))?;
        Ok(Some(bytes))
    }

    /// Returns an object's metadata, or `None` if it does not exist.
    pub(crate) async fn stat(&self, path: &Path) -> Result<Option<ObjectMeta>, StoreError> {
        let once = || async {
            match self.inner.head(path).await {
                Err(Error::NotFound { .. }) => Ok(None),
                result => result.map(Some).map_err(|e| StoreError::of(path, e)),
            }
        };
        self.with_retries(once).await
    }

    /// Lists the objects under `prefix` whose names sort after `after`, in unspecified order.
    pub(crate) async fn list(
        &self,
        prefix: &Path,
        after: Option<&Path>,
    ) -> Result<Vec<ObjectMeta>, StoreError> {
        let once = || async {
            let found = match after {
                Some(after) => self.inner.list_with_offset(Some(prefix), after),
                None => self.inner.list(Some(prefix)),
            };
            found.try_collect().await.map_err(|e| StoreError::of(prefix, e))
        };
        self.with_retries(once).await
    }

    /// Attempts one conditional create. Does not retry, because an unknown outcome has to be
    /// handled by the caller.
    pub(crate) async fn create(&self, path: &Path, bytes: Bytes) -> Created {
        match self.inner.put_opts(path, bytes.into(), PutMode::Create.into()).await {
            Ok(_) => Created::Yes,
            // Either a stale 412, or S3's 409 for concurrent requests. Both mean that the name may
            // be taken, but neither proves that the object exists.
            Err(Error::AlreadyExists { .. } | Error::Precondition { .. }) => Created::Exists,
            Err(error) => match StoreError::from_write(path, error) {
                error if error.is_retryable() => Created::Unknown(error),
                error => Created::No(error),
            },
        }
    }

    /// Ensures that an object exists, where the name determines the content. Returns true if this
    /// call created it. An "already exists" response is verified, because a store can send it for
    /// two concurrent requests that both failed.
    pub(crate) async fn ensure(&self, path: &Path, bytes: Bytes) -> Result<bool, StoreError> {
        self.with_retries(|| async {
            match self.create(path, bytes.clone()).await {
                Created::Yes => Ok(true),
                Created::Exists if self.stat(path).await?.is_some() => {
                    self.make_durable(path).await.map(|()| false)
                }
                Created::Exists => Err(exists_but_missing(path)),
                Created::Unknown(error) | Created::No(error) => Err(error),
            }
        })
        .await
    }

    /// Writes an object, overwriting any existing one.
    pub(crate) async fn replace(&self, path: &Path, bytes: Bytes) -> Result<(), StoreError> {
        self.with_retries(|| async {
            let put = self.inner.put(path, bytes.clone().into()).await;
            put.map(|_| ()).map_err(|e| StoreError::from_write(path, e))
        })
        .await
    }

    /// Deletes an object if it exists.
    pub(crate) async fn delete(&self, path: &Path) -> Result<(), StoreError> {
        self.with_retries(|| async {
            match self.inner.delete(path).await {
                Err(Error::NotFound { .. }) => Ok(()),
                result => result.map_err(|e| StoreError::of(path, e)),
            }
        })
        .await
    }

    /// Syncs an object's directory after a write with an unknown outcome. Otherwise a power failure
    /// could lose the directory entry.
    pub(crate) async fn make_durable(&self, path: &Path) -> Result<(), StoreError> {
        match &self.local {
            Some(dir) => dir.sync_parent_dir(path).await,
            None => Ok(()),
        }
    }

    /// Calls `once` until it succeeds, fails permanently, or runs out of retries.
    pub(crate) async fn with_retries<T, F>(&self, once: impl Fn() -> F) -> Result<T, StoreError>
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        let mut attempt = 0;
        loop {
            match once().await {
                Err(error) if error.is_retryable() && attempt + 1 < self.retry_policy.attempts => {
                    tracing::debug!(%error, attempt, "retrying an object store call");
                    self.retry_policy.wait(attempt).await;
                    attempt += 1;
                }
                result => return result,
            }
        }
    }
}

/// Creates the error for an object that the store reports as existing but cannot return.
pub(crate) fn exists_but_missing(path: &Path) -> StoreError {
    let source = "the store reports that the object exists, but does not return it".into();
    StoreError::Unavailable { path: path.to_string(), source }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_double_up_to_the_longest() {
        let policy = RetryPolicy::default();
        let waits: Vec<_> = (0..7).map(|n| policy.wait_after(n).as_millis()).collect();
        assert_eq!(waits, [50, 100, 200, 400, 800, 1000, 1000]);
        assert_eq!(policy.wait_after(u32::MAX).as_millis(), 1000);
    }
}
