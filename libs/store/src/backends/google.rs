//! Google Cloud Storage.

use super::{bad_url, http};
use crate::{StoreConfig, StoreError};
use object_store::{
    RetryConfig,
    client::HttpRequest,
    gcp::{GoogleCloudStorage, GoogleCloudStorageBuilder},
    path::Path,
};
use std::time::Duration;

/// Cloud Storage allows one write or deletion per second to a name, and answers faster ones with
/// 429. With this minimum delay, the five retries of a request outlast that second.
const SHORTEST_RETRY_DELAY: Duration = Duration::from_millis(250);

/// Connection settings for a Google Cloud Storage bucket.
#[derive(Debug, Clone)]
pub struct GoogleConfig {
    /// The bucket name.
    pub bucket: String,
    /// The prefix for all object names. May be empty.
    pub prefix: Path,
    /// A custom endpoint to use instead of Google's.
    pub endpoint: Option<String>,
    /// The path of a service account key file. Defaults to `GOOGLE_APPLICATION_CREDENTIALS`, or the
    /// workload or machine identity.
    pub credentials_file: Option<String>,
}

impl GoogleConfig {
    /// Creates settings for a whole bucket, using this machine's identity.
    pub fn new(bucket: impl Into<String>) -> Self {
        Self {
            bucket: bucket.into(),
            prefix: Path::default(),
            endpoint: None,
            credentials_file: None,
        }
    }

    pub(super) fn client(&self, config: &StoreConfig) -> Result<GoogleCloudStorage, StoreError> {
        let endpoint = self.endpoint.as_deref();
        let mut builder = match &self.credentials_file {
            Some(file) => GoogleCloudStorageBuilder::new().with_service_account_path(file),
            None => GoogleCloudStorageBuilder::from_env(),
        }
        .with_bucket_name(&self.bucket)
        .with_client_options(http::options(config, endpoint))
        .with_http_connector(http::Deadlines::new(config, ends_upload))
        .with_retry(retries(config));
        if let Some(endpoint) = endpoint {
            builder = builder.with_base_url(endpoint);
        }
        builder.build().map_err(|e| bad_url(e.to_string()))
    }
}

fn retries(config: &StoreConfig) -> RetryConfig {
    let mut retries = http::retries(config);
    retries.backoff.init_backoff = SHORTEST_RETRY_DELAY;
    retries
}

/// Checks for `POST /name?uploadId=…`, which completes a multipart upload, as in S3.
fn ends_upload(request: &HttpRequest) -> bool {
    let query = request.uri().query().unwrap_or_default();
    request.method() == "POST" && query.contains("uploadId=")
}
