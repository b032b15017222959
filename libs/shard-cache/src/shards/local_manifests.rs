//! Saves the latest manifest of each shard on the local disk. Together with the cached segments,
//! this lets a node start and serve queries while the object store is unavailable.
//!
//! Each manifest contains its own checksum, and a corrupt file is treated as missing.

use ax_model::{ContentHash, Generation, ShardId};
use ax_store::{Link, manifest};
use ax_telemetry::blocking;
use bytes::Bytes;
use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

/// A directory with one manifest file per shard. If no directory is configured, nothing is saved.
#[derive(Debug, Clone)]
pub(super) struct LocalManifests(Option<Arc<Path>>);

impl LocalManifests {
    pub(super) fn new(folder: Option<PathBuf>) -> Self {
        Self(folder.map(Arc::from))
    }

    fn file(&self, generation: Generation, shard: ShardId) -> Option<PathBuf> {
        Some(self.0.as_ref()?.join(format!("g{generation}-s{shard}.pb")))
    }

    /// Checks whether a file exists for the shard, without validating it.
    pub(super) fn has(&self, generation: Generation, shard: ShardId) -> bool {
        self.file(generation, shard).is_some_and(|file| file.exists())
    }

    /// Saves `link` as the shard's newest manifest. The file is not synced, because the checksum
    /// detects corruption.
    pub(super) async fn save(&self, link: &Link) {
        let (shard, version) = (link.manifest.shard, link.version());
        let Some(file) = self.file(link.manifest.generation, shard) else { return };
        let bytes = manifest::encode(&link.manifest);
        let written = blocking(move || replace(&file, &bytes)).await;
        if let Err(error) = written.unwrap_or_else(|fault| Err(io::Error::other(fault))) {
            tracing::warn!(%shard, %version, %error, "cannot save a manifest to the local disk");
        }
    }

    /// Loads the saved manifest of a shard. Returns `None` if it is missing or corrupt.
    pub(super) async fn load(&self, generation: Generation, shard: ShardId) -> Option<Arc<Link>> {
        let file = self.file(generation, shard)?;
        let read = blocking(move || fs::read(file)).await;
        let bytes = Bytes::from(read.ok()?.ok()?);
        match manifest::decode(&bytes) {
            Ok(manifest) if (manifest.generation, manifest.shard) == (generation, shard) => {
                Some(Arc::new(Link { hash: ContentHash::of(&bytes), manifest }))
            }
            Ok(_) => None,
            Err(error) => {
                tracing::warn!(%shard, %error, "the locally saved manifest is corrupt");
                None
            }
        }
    }
}

fn replace(file: &Path, bytes: &[u8]) -> io::Result<()> {
    if let Some(folder) = file.parent() {
        fs::create_dir_all(folder)?;
    }
    let passing = file.with_extension("part"); // one writer per shard
    fs::write(&passing, bytes)?;
    fs::rename(&passing, file)
}
