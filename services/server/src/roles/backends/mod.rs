//! Opens the configured backends: the coordination store, the change stream and the object store.

mod data_directory;
pub mod other_stores;
pub(super) mod quorum_client;

pub use data_directory::{change_log_file, coordination_folder, data_directory, ingest_folder};

use super::kafka;
use ax_changes::{
    ChangeLog,
    embedded::{EmbeddedConfig as LogConfig, EmbeddedLog},
    kafka::KafkaLog,
};
use ax_cluster::{Cluster, ClusterError, Shape, replication::Replicator};
use ax_config::{Config, CoordinationConfig, StoreSection};
use ax_coordination::{
    Coordination,
    embedded::{EmbeddedConfig as RaftConfig, EmbeddedStore},
    etcd::{EtcdConfig, EtcdStore, EtcdTls},
};
use ax_model::{Code, CodedError, ContentHash, Generation};
use ax_store::{Backend, Compression, Secret, Store, StoreConfig, StoreError};
use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

/// Interval between probes while the object store is unavailable.
const PROBE_AGAIN_AFTER: Duration = Duration::from_secs(1);

/// Returns the directory in which an indexer builds and merges segments.
pub fn scratch_folder(config: &Config) -> PathBuf {
    config.cluster.data.join("indexer")
}

/// Returns the directory in which a query node caches segments.
pub fn cache_folder(config: &Config) -> PathBuf {
    config.cluster.data.join("query")
}

/// Returns the directory in which a query node caches the latest manifests. Each store gets its own
/// directory, so that a misspelt endpoint never serves another store's data.
pub fn manifest_folder(config: &Config) -> Result<PathBuf, BackendError> {
    let StoreSection { endpoint, url, .. } = &config.store;
    let identity = store_backend(config).map_err(store_failed)?.identity(endpoint, url);
    let name = ContentHash::of(identity.as_bytes()).to_string();
    Ok(cache_folder(config).join("manifests").join(&name[..16]))
}

/// An error from opening a backend.
#[derive(Debug, thiserror::Error)]
#[error("{fault}")]
pub struct BackendError {
    /// The underlying error.
    pub fault: CodedError,
    /// Whether a retry may succeed.
    pub retryable: bool,
}

impl BackendError {
    fn new(code: Code, what: &str, error: &dyn std::error::Error, retryable: bool) -> Self {
        Self { fault: CodedError::new(code, format!("{what}: {error}")), retryable }
    }
}

/// Connects to the coordination store.
pub(crate) async fn coordination(config: &Config) -> Result<Arc<dyn Coordination>, BackendError> {
    let failed = |error: ax_coordination::CoordinationError| {
        BackendError::new(error.code(), "coordination", &error, error.is_retryable())
    };
    let section = &config.coordination;
    if section.is_quorum() {
        return quorum_client::connect(config).await;
    }
    if section.backend == "etcd" {
        let etcd = EtcdConfig {
            endpoints: section.endpoints.clone(),
            namespace: section.prefix.clone(),
            user: (!section.username.is_empty())
                .then(|| (section.username.clone(), section.password.clone())),
            tls: etcd_tls(section)?,
            ..EtcdConfig::default()
        };
        return Ok(Arc::new(EtcdStore::connect(etcd).await.map_err(failed)?));
    }
    let raft = RaftConfig::new(coordination_folder(config));
    Ok(Arc::new(EmbeddedStore::open(raft).await.map_err(failed)?))
}

/// Reads the TLS files for etcd's `https://` endpoints.
fn etcd_tls(section: &CoordinationConfig) -> Result<EtcdTls, BackendError> {
    let read = |key: &str, file: &str| {
        if file.is_empty() {
            return Ok(None);
        }
        let text = std::fs::read(file).map_err(|error| error.to_string()).and_then(|bytes| {
            ax_model::decode_saved_text(bytes).map_err(|error| error.to_string())
        });
        text.map(Some).map_err(|reason| BackendError {
            fault: CodedError::new(Code::ConfigUnreadable, format!("{file}: {reason}"))
                .in_field(format!("coordination.{key}")),
            retryable: false,
        })
    };
    let certificate = read("certificate_file", &section.certificate_file)?;
    let key = read("key_file", &section.key_file)?;
    Ok(EtcdTls { authorities: read("ca_file", &section.ca_file)?, identity: certificate.zip(key) })
}

/// Connects to the change stream.
pub(crate) async fn changes(
    config: &Config,
    shards: u32,
) -> Result<Arc<dyn ChangeLog>, BackendError> {
    let failed = |error: ax_changes::LogError| {
        BackendError::new(error.code(), "change stream", &error, error.is_retryable())
    };
    let section = &config.changes;
    if section.backend == "kafka" {
        let kafka = kafka::config(section, shards).map_err(failed)?;
        return Ok(Arc::new(KafkaLog::connect(kafka).await.map_err(failed)?));
    }
    Ok(embedded_changes(config, shards).await?)
}

/// Opens the embedded change stream in the data directory.
pub(crate) async fn embedded_changes(
    config: &Config,
    shards: u32,
) -> Result<Arc<EmbeddedLog>, BackendError> {
    let path = change_log_file(config);
    let log = EmbeddedLog::open(LogConfig::new(path, shards)).await;
    Ok(Arc::new(log.map_err(|error| {
        BackendError::new(error.code(), "change stream", &error, error.is_retryable())
    })?))
}

/// Opens and probes the object store, and fails if it does not honour conditional writes. While the
/// store is unavailable, the probe is retried for `store.retry_seconds`.
pub(crate) async fn store(config: &Config) -> Result<Store, BackendError> {
    let store = unprobed_store(config)?;
    let until = Instant::now() + Duration::from_secs(config.store.retry_seconds);
    // Retry at least once, even if the first attempt used up the whole retry period.
    let mut is_first = true;
    loop {
        match store.probe().await {
            Ok(()) => return Ok(store),
            // A directory always honours conditional writes, and searches must work on a full disk.
            Err(error @ StoreError::Full { .. }) if store.is_directory() => {
                tracing::warn!(%error, "the store's disk is full; skipping the probe");
                return Ok(store);
            }
            Err(error) if error.is_retryable() && (is_first || Instant::now() < until) => {
                tracing::warn!(%error, "the object store probe failed; retrying");
                tokio::time::sleep(PROBE_AGAIN_AFTER).await;
            }
            Err(error) => return Err(store_failed(error)),
        }
        is_first = false;
    }
}

/// Opens the object store without sending a request. A read-only process may lack write permission,
/// which would make the probe fail.
pub fn unprobed_store(config: &Config) -> Result<Store, BackendError> {
    let store =
        store_config(config).and_then(|config| Store::open(&config)).map_err(store_failed)?;
    Ok(store.with_others(other_stores::listed(config.clone())))
}

fn store_failed(error: StoreError) -> BackendError {
    BackendError::new(error.code(), "object store", &error, error.is_retryable())
}

fn store_config(config: &Config) -> Result<StoreConfig, StoreError> {
    let section = &config.store;
    Ok(StoreConfig {
        compression: match section.compression.as_str() {
            "none" => Compression::None,
            _ => Compression::Zstd { level: section.compression_level.cast_signed() },
        },
        connect_timeout: Duration::from_millis(section.connect_ms),
        request_timeout: Duration::from_secs(section.request_seconds),
        retry_timeout: Duration::from_secs(section.retry_seconds),
        completion_timeout: Duration::from_secs(section.completion_seconds),
        ..StoreConfig::new(store_backend(config)?)
    })
}

/// Returns the store backend with its provider-specific settings. An empty URL means a local
/// directory.
fn store_backend(config: &Config) -> Result<Backend, StoreError> {
    let section = &config.store;
    if section.url.is_empty() {
        return Ok(Backend::Directory(absolute(&config.cluster.data.join("store"))));
    }
    let given = |text: &String| (!text.is_empty()).then(|| text.clone());
    let mut backend: Backend = section.url.parse()?;
    match &mut backend {
        Backend::Directory(_) => {}
        Backend::S3(s3) => {
            s3.endpoint = given(&section.endpoint);
            s3.region = given(&section.region);
            s3.access_key = given(&section.access_key);
            s3.secret_key = given(&section.secret_key).map(Secret);
            s3.session_token = given(&section.session_token).map(Secret);
            s3.virtual_hosted = section.virtual_hosted;
            s3.kms_key = given(&section.kms_key);
        }
        Backend::Azure(azure) => {
            azure.endpoint = given(&section.endpoint);
            azure.account = given(&section.account);
            azure.access_key = given(&section.secret_key).map(Secret);
        }
        Backend::Google(google) => {
            google.endpoint = given(&section.endpoint);
            google.credentials_file = given(&section.credentials_file);
        }
    }
    Ok(backend)
}

fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Restores the cluster's shape from the object store if the coordination store has lost it. Must
/// be called before [`initialise_cluster`].
pub(crate) async fn restore_shape(cluster: &Cluster, store: &Store) -> Result<(), BackendError> {
    let restored = Replicator::new(cluster.clone(), store.clone()).restore_shape().await;
    restored.map_err(|error| {
        BackendError::new(error.code(), "the cluster's shape", &error, error.is_retryable())
    })
}

/// Initialises the cluster, or joins the existing one. Fails if the shard count does not match.
pub(crate) async fn initialise_cluster(
    cluster: &Cluster,
    shards: u32,
) -> Result<Shape, BackendError> {
    let wanted =
        Shape { id: uuid::Uuid::new_v4().to_string(), generation: Generation::FIRST.0, shards };
    cluster.form(wanted).await.map_err(|error| match error {
        ClusterError::OtherShape { found, wanted, .. } => {
            BackendError { fault: shard_count_mismatch(found, wanted), retryable: false }
        }
        error => BackendError::new(
            error.code(),
            "initialising the cluster",
            &error,
            error.is_retryable(),
        ),
    })
}

/// Returns the shape of an existing cluster. Initialisation is left to the other roles, because
/// they first restore the shape from the object store.
pub(crate) async fn existing_shape(cluster: &Cluster, shards: u32) -> Result<Shape, BackendError> {
    let what = "the cluster's shape";
    let known = cluster
        .shape()
        .await
        .map_err(|error| BackendError::new(error.code(), what, &error, error.is_retryable()))?;
    let not_yet = || BackendError {
        fault: CodedError::new(Code::NotReady, "the cluster has not been initialised yet")
            .hint("start a coordinator, indexer or ingest process to initialise the cluster"),
        retryable: true,
    };
    let known = known.ok_or_else(not_yet)?;
    match known.shards == shards {
        true => Ok(known),
        false => Err(BackendError {
            fault: shard_count_mismatch(known.shards, shards),
            retryable: false,
        }),
    }
}

/// Returns the error for a configured shard count that differs from the cluster's.
pub fn shard_count_mismatch(found: u32, wanted: u32) -> CodedError {
    let message = format!(
        "cluster.shards: the cluster was initialised with {}, but the configuration \
         specifies {wanted}",
        ax_common::plural(found, "shard")
    );
    let hint = format!(
        "set `cluster.shards = {found}`, which cannot change after initialisation; to add \
         shards, run `ax generation start --shards N`"
    );
    CodedError::new(Code::ConfigBadValue, message).in_field("cluster.shards").hint(hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If the names changed, nodes would lose their cached manifests on upgrade.
    #[test]
    fn manifest_cache_directory_name_is_stable() {
        let server = "http://10.0.0.1:9000";
        for (endpoint, url, name) in [
            ("", "", "00263ca9f57f7177"),
            ("", "file:///var/lib/ax", "4c2cfb65a459017b"),
            (server, "file:///var/lib/ax", "ff33a4d9e2a6bf6e"),
            ("", "s3://bucket", "d4ded211adcc4307"),
            (server, "s3://bucket/prefix", "9b3f2b20fb21dc28"),
            (server, "s3://bucket/prefix/", "c0ffa8bd064ba563"),
        ] {
            let mut config = Config::default();
            config.store.endpoint = endpoint.to_owned();
            config.store.url = url.to_owned();
            let folder = manifest_folder(&config).unwrap();
            let expected = cache_folder(&config).join("manifests").join(name);
            assert_eq!(folder, expected, "`{endpoint}` `{url}`");
        }
    }
}
