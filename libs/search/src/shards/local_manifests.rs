//! Saves the last manifest of each shard on this node's own disk. With it and the cached segments that it
//! names, a node can start and answer while the store is unavailable.
//!
//! A stored manifest contains its own checksum, so that a damaged file counts as none.

use ax_model::{ContentHash, Generation, ShardId};
use ax_store::{Link, manifest};
use ax_telemetry::blocking;
use bytes::Bytes;
use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

/// A folder of manifests, one file per shard. Without a folder nothing is saved.
#[derive(Debug, Clone)]
pub(super) struct LocalManifests(Option<Arc<Path>>);

impl LocalManifests {
    pub(super) fn new(folder: Option<PathBuf>) -> Self {
        Self(folder.map(Arc::from))
    }

    fn file(&self, generation: Generation, shard: ShardId) -> Option<PathBuf> {
        Some(self.0.as_ref()?.join(format!("g{generation}-s{shard}.pb")))
    }

    /// True when there is a file for the shard, damaged or not.
    pub(super) fn has(&self, generation: Generation, shard: ShardId) -> bool {
        self.file(generation, shard).is_some_and(|file| file.exists())
    }

    /// Saves `link` as the newest of its shard. The file is not synced; the checksum reveals a damaged one.
    pub(super) async fn save(&self, link: &Link) {
        let (shard, version) = (link.manifest.shard, link.version());
        let Some(file) = self.file(link.manifest.generation, shard) else { return };
        let bytes = manifest::encode(&link.manifest);
        let written = blocking(move || replace(&file, &bytes)).await;
        if let Err(error) = written.unwrap_or_else(|fault| Err(io::Error::other(fault))) {
            tracing::warn!(%shard, %version, %error, "a manifest cannot be kept on this disk");
        }
    }

    /// The saved manifest of a shard, unless it is damaged.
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
                tracing::warn!(%shard, %error, "the manifest kept on this disk is damaged");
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
