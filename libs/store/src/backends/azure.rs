//! Azure Blob Storage.

use super::{bad_url, http};
use crate::{Secret, StoreConfig, StoreError};
use object_store::{
    azure::{MicrosoftAzure, MicrosoftAzureBuilder},
    client::HttpRequest,
    path::Path,
};

/// Connection settings for an Azure container.
#[derive(Debug, Clone)]
pub struct AzureConfig {
    /// The container name.
    pub container: String,
    /// The prefix for all object names. May be empty.
    pub prefix: Path,
    /// The storage account. Defaults to `AZURE_STORAGE_ACCOUNT_NAME`.
    pub account: Option<String>,
    /// A custom endpoint for the account, such as `http://127.0.0.1:10000/devstoreaccount1`.
    pub endpoint: Option<String>,
    /// The account key. Defaults to the `AZURE_` environment variables, or the workload or machine
    /// identity.
    pub access_key: Option<Secret>,
}

impl AzureConfig {
    /// Creates settings for a whole container, using this machine's identity.
    pub fn new(container: impl Into<String>) -> Self {
        Self {
            container: container.into(),
            prefix: Path::default(),
            account: None,
            endpoint: None,
            access_key: None,
        }
    }

    pub(super) fn client(&self, config: &StoreConfig) -> Result<MicrosoftAzure, StoreError> {
        let endpoint = self.endpoint.as_deref();
        let mut builder = match &self.access_key {
            Some(key) => MicrosoftAzureBuilder::new().with_access_key(&key.0),
            None => MicrosoftAzureBuilder::from_env(),
        }
        .with_container_name(&self.container)
        .with_client_options(http::options(config, endpoint))
        .with_http_connector(http::Deadlines::new(config, ends_upload))
        .with_retry(http::retries(config));
        if let Some(account) = &self.account {
            builder = builder.with_account(account);
        }
        if let Some(endpoint) = endpoint {
            builder = builder.with_endpoint(endpoint.to_owned());
        }
        builder.build().map_err(|e| bad_url(e.to_string()))
    }
}

/// Checks for `PUT /name?comp=blocklist`, which completes a multipart upload.
fn ends_upload(request: &HttpRequest) -> bool {
    let query = request.uri().query().unwrap_or_default();
    request.method() == "PUT" && query.contains("comp=blocklist")
}
