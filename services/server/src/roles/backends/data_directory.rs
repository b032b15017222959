//! The locations inside the data directory, and their names in `ax status`.

use super::{absolute, cache_folder, scratch_folder, store_backend};
use ax_config::Config;
use ax_http_api::storage::DataDirectory;
use ax_store::Backend;
use std::path::PathBuf;

/// Returns the file of the embedded change log.
pub fn change_log_file(config: &Config) -> PathBuf {
    config.cluster.data.join("changes.redb")
}

/// Returns the directory of the embedded coordination store.
pub fn coordination_folder(config: &Config) -> PathBuf {
    config.cluster.data.join("coordination")
}

/// Returns the directory in which ingest mirrors repositories.
pub fn ingest_folder(config: &Config) -> PathBuf {
    config.cluster.data.join("ingest")
}

/// Describes the data directory for `/api/v1/storage`.
pub fn data_directory(config: &Config) -> DataDirectory {
    // The segment cache is first, so that it accounts for the segments that are hard-linked into it.
    let directory = DataDirectory::new(absolute(&config.cluster.data))
        .with_part("segment cache", &absolute(&cache_folder(config)))
        .with_part("indexer scratch", &absolute(&scratch_folder(config)))
        .with_part("change log", &absolute(&change_log_file(config)))
        .with_part("repository mirrors", &absolute(&ingest_folder(config)))
        .with_part("coordination", &absolute(&coordination_folder(config)));
    match store_backend(config) {
        Ok(Backend::Directory(store)) => directory.with_part("object store", &store),
        _ => directory,
    }
}
