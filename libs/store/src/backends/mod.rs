//! The object store backends. Each has a file here with its settings and its client.
//!
//! To add a backend, edit these files (paths are relative to the repository root):
//!
//! 1. `Cargo.toml`: enable the `object_store` feature for its client.
//! 2. `libs/store/src/backends/`: add a file like `s3.rs`, with the settings, the client, and a
//!    check for the request that completes an upload.
//! 3. `libs/store/src/backends/mod.rs`: add a [`Backend`] variant and its URL scheme, and fix the
//!    resulting compiler errors.
//! 4. `libs/store/src/lib.rs`: export the settings type.
//! 5. `libs/config/src/lib.rs`: add its keys to `StoreSection`, and validate them in
//!    `libs/config/src/check.rs`.
//! 6. `services/server/src/roles/backends/mod.rs`: convert the keys to settings in
//!    `store_backend`.
//! 7. `tests/servers/`: add a script like `s3.sh` that runs a test server, and install the server
//!    in `install.sh`.
//! 8. `tests/harness/src/`: add a type that starts the server, as in `s3.rs`, with tests in
//!    `tests/harness/tests/all/`.
//! 9. `libs/store/tests/all/contract/`: add a store on this server to `places.rs`, and a module to
//!    the macro in `mod.rs`, which runs the same tests on every backend.
//! 10. `docs/reference/configuration.md`: document the keys, the URL, and the permissions that each role
//!     needs. A test checks the keys.

mod azure;
pub(crate) mod config;
pub(crate) mod directory;
mod google;
mod http;
mod s3;

pub use azure::AzureConfig;
pub use google::GoogleConfig;
pub use s3::S3Config;

use crate::{StoreConfig, StoreError};
use directory::LocalDir;
use object_store::{ObjectStore, path::Path, prefix::PrefixStore};
use std::{path::PathBuf, str::FromStr, sync::Arc};

/// The location of a store, with its backend-specific settings.
#[derive(Debug, Clone)]
pub enum Backend {
    /// The absolute path of a local directory, which is created if it does not exist.
    Directory(PathBuf),
    /// A bucket in Amazon S3 or an S3-compatible server.
    S3(S3Config),
    /// An Azure Blob Storage container.
    Azure(AzureConfig),
    /// A Google Cloud Storage bucket.
    Google(GoogleConfig),
}

/// Parses a store URL: `file:///directory` (the path is taken literally), `s3://bucket[/prefix]`,
/// or the same form with `az` or `gs`.
impl FromStr for Backend {
    type Err = StoreError;

    fn from_str(url: &str) -> Result<Self, StoreError> {
        let (scheme, place) = url.split_once("://").unwrap_or_default();
        match scheme {
            "file" => {
                directory::check(place.as_ref())?;
                Ok(Self::Directory(place.into()))
            }
            "s3" => {
                let (bucket, prefix) = bucket_and_prefix(scheme, place)?;
                Ok(Self::S3(S3Config { prefix, ..S3Config::new(bucket) }))
            }
            "az" => {
                let (container, prefix) = bucket_and_prefix(scheme, place)?;
                Ok(Self::Azure(AzureConfig { prefix, ..AzureConfig::new(container) }))
            }
            "gs" => {
                let (bucket, prefix) = bucket_and_prefix(scheme, place)?;
                Ok(Self::Google(GoogleConfig { prefix, ..GoogleConfig::new(bucket) }))
            }
            _ => Err(bad_url(format!(
                "expected file:///directory, s3://bucket, az://container or gs://bucket, found \
                 `{url}`"
            ))),
        }
    }
}

impl Backend {
    /// Returns the store's client, and its `LocalDir` if it is a directory. Makes no network calls.
    pub(crate) fn open(
        &self,
        config: &StoreConfig,
    ) -> Result<(Arc<dyn ObjectStore>, Option<LocalDir>), StoreError> {
        match self {
            Self::Directory(path) => {
                let (files, dir) = directory::open(path)?;
                let files: Arc<dyn ObjectStore> = Arc::new(files);
                Ok((files, Some(dir)))
            }
            Self::S3(s3) => Ok((below(&s3.prefix, s3.client(config)?), None)),
            Self::Azure(azure) => Ok((below(&azure.prefix, azure.client(config)?), None)),
            Self::Google(google) => Ok((below(&google.prefix, google.client(config)?), None)),
        }
    }

    /// Returns a string that uniquely identifies this store. It consists of the configured
    /// `endpoint` and `url`, plus any other setting that distinguishes stores on this backend.
    /// Nodes name local directories after it, so it must never change for an existing
    /// configuration.
    pub fn identity(&self, endpoint: &str, url: &str) -> String {
        match self {
            // A local store ignores the endpoint, but existing directory names include it.
            Self::Directory(_) | Self::S3(_) | Self::Google(_) => format!("{endpoint} {url}"),
            Self::Azure(azure) => {
                format!("{endpoint} {url} {}", azure.account.as_deref().unwrap_or_default())
            }
        }
    }
}

/// Splits the part of a URL after the scheme into a bucket and a prefix.
fn bucket_and_prefix(scheme: &str, place: &str) -> Result<(String, Path), StoreError> {
    let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
    if bucket.is_empty() {
        return Err(bad_url(format!(
            "the bucket name is missing; expected {scheme}://bucket/prefix"
        )));
    }
    let prefix = Path::parse(prefix.trim_matches('/')).map_err(|e| bad_url(e.to_string()))?;
    Ok((bucket.to_owned(), prefix))
}

/// Restricts a bucket to the objects under `prefix`.
fn below(prefix: &Path, bucket: impl ObjectStore) -> Arc<dyn ObjectStore> {
    if prefix.as_ref().is_empty() {
        return Arc::new(bucket);
    }
    Arc::new(PrefixStore::new(bucket, prefix.clone()))
}

fn bad_url(message: impl Into<String>) -> StoreError {
    StoreError::Config { field: "url", message: message.into() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Store;

    #[test]
    fn refuses_places_that_it_does_not_know() {
        for url in
            ["", "data", "ftp://bucket", "file://relative", "s3://", "s3:///x", "s3://b/../x"]
        {
            let backend = url.parse::<Backend>();
            let opened = backend.and_then(|backend| Store::open(&StoreConfig::new(backend)));
            let error = opened.unwrap_err();
            assert_eq!(error.code(), ax_model::Code::ConfigBadValue, "{url}: {error}");
        }
    }

    #[test]
    fn a_url_names_a_directory() {
        let Ok(Backend::Directory(path)) = "file:///srv/ax".parse() else { panic!("a directory") };
        assert_eq!(path.to_str(), Some("/srv/ax"));
    }

    #[test]
    fn a_url_names_a_bucket_and_a_folder_in_it() {
        for (url, expected) in
            [("s3://b", ("b", "")), ("s3://b/", ("b", "")), ("s3://b/x/y/", ("b", "x/y"))]
        {
            let Ok(Backend::S3(s3)) = url.parse::<Backend>() else { panic!("{url} is in S3") };
            assert_eq!((s3.bucket.as_str(), s3.prefix.as_ref()), expected, "{url}");
        }
    }
}
