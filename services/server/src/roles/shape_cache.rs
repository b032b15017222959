//! Caches the cluster's last known shape on a query node's disk, so that the node can validate its
//! configuration when it starts without the coordination store.

use ax_cluster::Shape;
use ax_model::ContentHash;
use serde::{Deserialize, Serialize};
use std::{fs, path::Path};

const FILE: &str = "shape.toml";

#[derive(Serialize, Deserialize)]
struct CachedShape {
    id: String,
    generation: u32,
    shards: u32,
    /// Checksum of the other fields. A corrupt file is treated as missing.
    checksum: String,
}

impl CachedShape {
    fn new(shape: &Shape) -> Self {
        let Shape { id, generation, shards } = shape.clone();
        let checksum = ContentHash::of(format!("{id} {generation} {shards}").as_bytes());
        Self { id, generation, shards, checksum: checksum.to_string() }
    }
}

/// Reads the cached shape from `folder`. Returns `None` if the file is missing or corrupt.
pub fn read(folder: &Path) -> Option<Shape> {
    let text = fs::read_to_string(folder.join(FILE)).ok()?;
    let cached: CachedShape = toml::from_str(&text).ok()?;
    let shape = Shape { id: cached.id, generation: cached.generation, shards: cached.shards };
    (CachedShape::new(&shape).checksum == cached.checksum).then_some(shape)
}

/// Writes `shape` to `folder`. Errors are only logged, because the cache is needed only when the
/// node starts without the coordination store.
pub fn write(folder: &Path, shape: &Shape) {
    if read(folder).as_ref() == Some(shape) {
        return;
    }
    let temporary = folder.join(format!("{FILE}.part"));
    let text = toml::to_string(&CachedShape::new(shape)).unwrap_or_default();
    let written = fs::create_dir_all(folder)
        .and_then(|()| fs::write(&temporary, text))
        .and_then(|()| fs::rename(&temporary, folder.join(FILE)));
    if let Err(error) = written {
        tracing::warn!(%error, "cannot cache the cluster's shape on disk");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shape_round_trips_and_corrupt_file_is_ignored() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(read(folder.path()), None);
        let shape = Shape { id: "one".into(), generation: 1, shards: 4 };
        write(folder.path(), &shape);
        assert_eq!(read(folder.path()), Some(shape.clone()));
        let other = Shape { shards: 8, ..shape };
        write(folder.path(), &other);
        assert_eq!(read(folder.path()), Some(other));
        let file = folder.path().join(FILE);
        let text = fs::read_to_string(&file).unwrap();
        for damaged in [text.replace("shards = 8", "shards = 9"), text[..20].to_owned()] {
            fs::write(&file, damaged).unwrap();
            assert_eq!(read(folder.path()), None);
        }
    }
}
