//! The store's location and connection settings.

use crate::{Backend, Compression, RetryPolicy};
use std::{fmt, path::PathBuf, time::Duration};

/// A string that is redacted in debug output.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(pub String);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(secret)")
    }
}

/// A store's location and the settings common to all backends. Request timeouts and retries do not
/// apply to the directory backend.
///
/// `connect_timeout < request_timeout < completion_timeout`. A request that fails with a transient
/// error is retried for up to `retry_timeout`, so one call takes at most
/// `request_timeout + retry_timeout`. After that, the whole call is retried according to
/// [`RetryPolicy`].
#[derive(Debug, Clone)]
pub struct StoreConfig {
    /// The location of the store.
    pub backend: Backend,
    /// Timeout for establishing a connection.
    pub connect_timeout: Duration,
    /// Idle timeout for a request. Requests with a body get one extra second per 256 KiB.
    pub request_timeout: Duration,
    /// Timeout for completing a multipart upload, which can take minutes on S3. This is also the
    /// upper limit for any request.
    pub completion_timeout: Duration,
    /// How long to retry a request after transient errors.
    pub retry_timeout: Duration,
    /// Maximum number of retries for a request after transient errors.
    pub max_retries: usize,
    /// The policy for retrying a whole call after its request retries are exhausted.
    pub retry_policy: RetryPolicy,
    /// The compression for segments and blobs.
    pub compression: Compression,
}

impl StoreConfig {
    /// Creates a default configuration for `backend`.
    pub fn new(backend: Backend) -> Self {
        Self {
            backend,
            connect_timeout: Duration::from_secs(2),
            request_timeout: Duration::from_secs(10),
            completion_timeout: Duration::from_secs(15 * 60),
            retry_timeout: Duration::from_secs(10),
            max_retries: 5,
            retry_policy: RetryPolicy::default(),
            compression: Compression::default(),
        }
    }

    /// Creates a default configuration for the directory at the absolute `path`.
    pub fn directory(path: impl Into<PathBuf>) -> Self {
        Self::new(Backend::Directory(path.into()))
    }
}
