//! A store backed by a local directory. Makes directory entries durable, and cleans up after killed
//! processes.
//!
//! `object_store` writes each object to a staging file `NAME#N`, syncs it, links (create) or
//! renames (replace) it into place, and syncs the directory. Linking fails if the name exists, so
//! creation is atomic even across processes. This module handles the two remaining cases: the
//! directory sync can fail after the link is in place, and a killed process leaves its staging file
//! behind.

use super::bad_url;
use crate::StoreError;
use ax_telemetry::try_blocking;
use object_store::{local::LocalFileSystem, path::Path};
use std::{
    fs, io,
    path::{Path as FilePath, PathBuf},
    time::{Duration, SystemTime},
};

/// Rejects a relative path, which comes from a URL with only two slashes, such as `file://data`.
pub(super) fn check(path: &FilePath) -> Result<(), StoreError> {
    match path.is_absolute() {
        true => Ok(()),
        false => Err(bad_url("a directory URL needs three slashes, as in file:///var/lib/ax")),
    }
}

/// Returns a client for the files under `path`, and the directory. Creates it if necessary.
pub(super) fn open(path: &FilePath) -> Result<(LocalFileSystem, LocalDir), StoreError> {
    check(path)?;
    let dir = LocalDir::open(path.to_owned())?;
    let files = LocalFileSystem::new_with_prefix(&dir.root)
        .map_err(|e| StoreError::of(&Path::default(), e))?
        .with_fsync(true); // so that a published manifest survives a power failure
    Ok((files, dir))
}

/// The root directory of a local store.
#[derive(Debug, Clone)]
pub(crate) struct LocalDir {
    root: PathBuf,
}

impl LocalDir {
    fn open(root: PathBuf) -> Result<Self, StoreError> {
        let made = fs::create_dir_all(&root).and_then(|()| sync(&root));
        made.map_err(|e| StoreError::local(&root, e))?;
        Ok(Self { root })
    }

    /// Syncs the parent directory of `path`.
    pub(crate) async fn sync_parent_dir(&self, path: &Path) -> Result<(), StoreError> {
        let file = self.root.join(path.as_ref());
        let folder = file.parent().unwrap_or(&self.root).to_owned();
        try_blocking(move || sync(&folder).map_err(|e| StoreError::local(&folder, e))).await
    }

    /// Removes staging files older than `age` that killed processes left behind. Returns their
    /// count.
    pub(crate) async fn sweep(&self, age: Duration) -> Result<u64, StoreError> {
        let root = self.root.clone();
        try_blocking(move || {
            let before = SystemTime::now().checked_sub(age).unwrap_or(SystemTime::UNIX_EPOCH);
            sweep(&root, before).map_err(|e| StoreError::local(&root, e))
        })
        .await
    }
}

fn sync(folder: &FilePath) -> io::Result<()> {
    fs::File::open(folder)?.sync_all()
}

fn sweep(folder: &FilePath, before: SystemTime) -> io::Result<u64> {
    let mut swept = 0;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        // Another process may have just removed the entry, which is not an error.
        let Ok(meta) = entry.metadata() else { continue };
        if meta.is_dir() {
            swept += sweep(&entry.path(), before).unwrap_or(0);
        } else if is_staging(&entry.path()) && meta.modified()? < before {
            swept += u64::from(fs::remove_file(entry.path()).is_ok());
        }
    }
    Ok(swept)
}

fn is_staging(path: &FilePath) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name.rsplit_once('#')
        .is_some_and(|(_, n)| !n.is_empty() && n.bytes().all(|b| b.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Store, StoreConfig};

    #[test]
    fn makes_a_missing_directory() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a/b");
        Store::open(&StoreConfig::directory(&path)).unwrap();
        assert!(path.is_dir());
    }

    #[test]
    fn says_when_the_directory_cannot_be_made() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("file");
        std::fs::write(&file, b"").unwrap();
        let opened = Store::open(&StoreConfig::directory(file.join("below")));
        assert!(matches!(opened, Err(StoreError::Local { .. })));
    }

    #[tokio::test]
    async fn sweeps_old_staging_files_and_nothing_else() {
        let dir = tempfile::tempdir().unwrap();
        let inside = dir.path().join("g1/s1");
        fs::create_dir_all(&inside).unwrap();
        for name in ["a.seg", "a.seg#1", "b.seg#22", "c#x", "d#"] {
            fs::write(inside.join(name), b"x").unwrap();
        }
        let local = LocalDir::open(dir.path().to_owned()).unwrap();
        assert_eq!(local.sweep(Duration::from_secs(3600)).await.unwrap(), 0);
        assert_eq!(local.sweep(Duration::ZERO).await.unwrap(), 2);
        let left = fs::read_dir(&inside).unwrap().count();
        assert_eq!(left, 3);
    }
}
