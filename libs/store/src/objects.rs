//! Reads, lists, creates, replaces and deletes small objects, and retries each call within bounds. The rest of the
//! crate uses the back end only through this, except for the bodies of segments.

use crate::{Compression, StoreError, backends::directory::LocalDir};
use bytes::Bytes;
use futures::TryStreamExt;
use object_store::{Error, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, path::Path};
use std::{sync::Arc, time::Duration};

/// How often and how long to retry a call that failed for now.
///
/// It comes on top of the HTTP client's own retries of single requests: a call lasts at most
/// `attempts * (request_timeout + retry_timeout) + attempts * longest_wait`.
#[derive(Debug, Clone, Copy)]
pub struct RetryPolicy {
    /// Tries in all, at least one.
    pub attempts: u32,
    /// Wait before the second try; doubles with each.
    pub first_wait: Duration,
    /// Longest single wait.
    pub longest_wait: Duration,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        Self {
            attempts: 4,
            first_wait: Duration::from_millis(50),
            longest_wait: Duration::from_secs(1),
        }
    }
}

impl RetryPolicy {
    /// Retries without waits, for tests on stores in memory.
    pub fn without_waits(attempts: u32) -> Self {
        Self { attempts, first_wait: Duration::ZERO, longest_wait: Duration::ZERO }
    }

    /// The numbers of the tries.
    pub(crate) fn tries(&self) -> std::ops::Range<u32> {
        0..self.attempts.max(1)
    }

    fn wait_after(&self, attempt: u32) -> Duration {
        self.first_wait.saturating_mul(1 << attempt.min(16)).min(self.longest_wait)
    }

    /// Waits before the try after `attempt`; not at all after the last.
    pub(crate) async fn wait(&self, attempt: u32) {
        if attempt + 1 >= self.attempts {
            return;
        }
        match self.wait_after(attempt) {
            Duration::ZERO => {}
            wait => tokio::time::sleep(wait).await,
        }
    }
}

/// The outcome of one conditional creation.
#[derive(Debug)]
pub(crate) enum Created {
    /// It is there, made by this call.
    Yes,
    /// The store says that the name is taken: perhaps by this very call, if the client below tried twice.
    Exists,
    /// No clear answer came: it may be there, or appear later.
    Unknown(StoreError),
    /// It was refused for good, and is not there.
    No(StoreError),
}

/// A back end whose calls are retried.
#[derive(Debug, Clone)]
pub(crate) struct Objects {
    pub(crate) inner: Arc<dyn ObjectStore>,
    pub(crate) retry_policy: RetryPolicy,
    /// The directory that the store is in, if it is one.
    pub(crate) local: Option<LocalDir>,
    /// For what is large: segments and blobs.
    pub(crate) compression: Compression,
}

impl Objects {
    /// The whole object; `None` when there is none. An object over `max_bytes` is refused unread.
    pub(crate) async fn read(&self, path: &Path, max: u64) -> Result<Option<Bytes>, StoreError> {
        self.with_retries(|| self.read_once(path, max)).await
    }

    async fn read_once(&self, path: &Path, max: u64) -> Result<Option<Bytes>, StoreError> {
        let result = match self.inner.get(path).await {
            Err(Error::NotFound { .. }) => return Ok(None),
            result => result.map_err(|e| StoreError::of(path, e))?,
        };
        if result.meta.size > max {
            let reason = format!("{} bytes are over the limit of {max}", result.meta.size);
            return Err(StoreError::ManifestCorrupt { path: path.to_string(), reason });
        }
        let bytes = result.bytes().await.map_err(|e| StoreError::of(path, e))?;
        Ok(Some(bytes))
    }

    /// What is known of an object without reading it; `None` when there is none.
    pub(crate) async fn stat(&self, path: &Path) -> Result<Option<ObjectMeta>, StoreError> {
        let once = || async {
            match self.inner.head(path).await {
                Err(Error::NotFound { .. }) => Ok(None),
                result => result.map(Some).map_err(|e| StoreError::of(path, e)),
            }
        };
        self.with_retries(once).await
    }

    /// The objects below `prefix` whose names are greater than `after`, in no order.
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

    /// One conditional creation, without retries: only the caller knows what an unknown outcome means.
    pub(crate) async fn create(&self, path: &Path, bytes: Bytes) -> Created {
        let mode =
            if ax_planted::bug("unconditional-put") { PutMode::Overwrite } else { PutMode::Create };
        match self.inner.put_opts(path, bytes.into(), mode.into()).await {
            Ok(_) => Created::Yes,
            // A stale 412, or S3's 409 for two requests at once. Both mean that the name may be taken. Neither proves
            // that the object exists.
            Err(Error::AlreadyExists { .. } | Error::Precondition { .. }) => Created::Exists,
            Err(error) => match StoreError::of_write(path, error) {
                error if error.is_retryable() => Created::Unknown(error),
                error => Created::No(error),
            },
        }
    }

    /// Makes sure that an object exists whose name determines its content. True when this call made it. When
    /// the store says that it exists, that is checked: a store may say so after two requests at once, both of
    /// which failed.
    pub(crate) async fn ensure(&self, path: &Path, bytes: Bytes) -> Result<bool, StoreError> {
        self.with_retries(|| async {
            match self.create(path, bytes.clone()).await {
                Created::Yes => Ok(true),
                Created::Exists if self.stat(path).await?.is_some() => {
                    self.make_durable(path).await.map(|()| false)
                }
                Created::Exists if ax_planted::bug("conflict-trusted") => Ok(true),
                Created::Exists => Err(exists_but_missing(path)),
                Created::Unknown(error) | Created::No(error) => Err(error),
            }
        })
        .await
    }

    /// Writes an object whatever was there.
    pub(crate) async fn replace(&self, path: &Path, bytes: Bytes) -> Result<(), StoreError> {
        self.with_retries(|| async {
            let put = self.inner.put(path, bytes.clone().into()).await;
            put.map(|_| ()).map_err(|e| StoreError::of_write(path, e))
        })
        .await
    }

    /// Removes an object, or finds that it is gone.
    pub(crate) async fn delete(&self, path: &Path) -> Result<(), StoreError> {
        self.with_retries(|| async {
            match self.inner.delete(path).await {
                Err(Error::NotFound { .. }) => Ok(()),
                result => result.map_err(|e| StoreError::of(path, e)),
            }
        })
        .await
    }

    /// Syncs the folder of an object whose write had no clear outcome. Otherwise a power cut could remove its name.
    pub(crate) async fn make_durable(&self, path: &Path) -> Result<(), StoreError> {
        match &self.local {
            Some(dir) => dir.sync_folder_of(path).await,
            None => Ok(()),
        }
    }

    /// Calls `once` until it succeeds, fails for good, or the retries are used up.
    pub(crate) async fn with_retries<T, F>(&self, once: impl Fn() -> F) -> Result<T, StoreError>
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        let mut attempt = 0;
        loop {
            match once().await {
                Err(error) if error.is_retryable() && attempt + 1 < self.retry_policy.attempts => {
                    tracing::debug!(%error, attempt, "trying again");
                    self.retry_policy.wait(attempt).await;
                    attempt += 1;
                }
                result => return result,
            }
        }
    }
}

/// The failure of a store that says that a name exists, and has no object of that name.
pub(crate) fn exists_but_missing(path: &Path) -> StoreError {
    let source = "it says that the name exists, and shows nothing under it".into();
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
