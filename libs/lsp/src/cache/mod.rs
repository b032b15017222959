//! Stores read-only copies of indexed files, because editors can open only local files.
//!
//! ```text
//! ROOT/KEY/.origin      JSON that names the server, repository, branch, path and blob
//! ROOT/KEY/REPO/PATH    the text
//! ```
//!
//! `KEY` is a hash that includes the blob, so an entry never changes. An entry is built in a temporary
//! directory and then renamed, so several editors can share the cache. The modification time of
//! `.origin` is the time of the entry's last use.

mod names;
mod prune;
#[cfg(test)]
mod tests;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::{
    collections::HashSet,
    fs::{self, DirBuilder, File, OpenOptions, Permissions},
    io::{self, Write},
    os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt},
    path::{Path, PathBuf},
    time::SystemTime,
};

const ORIGIN_FILE: &str = ".origin";
const TEMPORARY_PREFIX: &str = ".partial-";
const KEY_BYTES: usize = 8;
/// Disk space that the directories and the origin of a typical entry take.
const ENTRY_OVERHEAD_BYTES: u64 = 16 << 10;

/// One version of an indexed file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    pub repo: String,
    /// A branch that had this version. Empty for the default branch.
    pub branch: String,
    pub path: String,
    pub blob: String,
}

/// The cache, as used for one server.
pub struct Cache {
    root: PathBuf,
    server: String,
    max_bytes: u64,
    /// Bytes stored since the last pruning. `None` until the first pruning.
    stored_bytes: Mutex<Option<u64>>,
}

impl Cache {
    /// Creates a handle. The directory is created when the first file is stored.
    pub fn new(root: PathBuf, server: &str, max_bytes: u64) -> Self {
        let server = ax_model::without_secrets(server.trim_end_matches('/'));
        Self { root, server, max_bytes, stored_bytes: Mutex::default() }
    }

    /// Returns the cache directory.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the path and text of a cached file, and records its use.
    pub fn get(&self, origin: &Origin) -> Option<(PathBuf, String)> {
        let entry = self.entry(origin);
        let path = entry.join(names::relative_path(origin));
        let text = fs::read_to_string(&path).ok()?;
        File::open(entry.join(ORIGIN_FILE)).ok()?.set_modified(SystemTime::now()).ok()?;
        Some((path, text))
    }

    /// Stores a file, and returns its path.
    pub fn put(&self, origin: &Origin, text: &str) -> io::Result<PathBuf> {
        create_private_dir(&self.root)?;
        let (entry, relative) = (self.entry(origin), names::relative_path(origin));
        let partial = tempfile::Builder::new().prefix(TEMPORARY_PREFIX).tempdir_in(&self.root)?;
        // An existing root keeps its permissions, because `--cache-dir` may name a shared directory.
        fs::set_permissions(partial.path(), Permissions::from_mode(0o700))?;
        write_read_only(&partial.path().join(&relative), text.as_bytes())?;
        let description = serde_json::to_vec(&(&self.server, origin))?;
        write_read_only(&partial.path().join(ORIGIN_FILE), &description)?;
        // The rename fails if the entry exists: another request stored it, or it is damaged.
        if fs::rename(partial.path(), &entry).is_err() && self.get(origin).is_none() {
            let _ = fs::remove_dir_all(&entry);
            fs::rename(partial.path(), &entry)?;
        }
        if let Some(stored) = self.stored_bytes.lock().as_mut() {
            *stored += text.len() as u64 + ENTRY_OVERHEAD_BYTES;
        }
        Ok(entry.join(relative))
    }

    /// Returns the origin of a file, if the file is a copy from this server.
    pub fn origin(&self, path: &Path) -> Option<Origin> {
        let description = fs::read(self.entry_containing(path)?.join(ORIGIN_FILE)).ok()?;
        let (server, origin): (String, Origin) = serde_json::from_slice(&description).ok()?;
        (server == self.server).then_some(origin)
    }

    /// Checks whether a path is in the cache.
    pub fn contains(&self, path: &Path) -> bool {
        self.entry_containing(path).is_some()
    }

    /// Deletes expired and least recently used entries, except those of the files `in_use`. To
    /// save scans, the first call prunes to nine tenths of the limit, and later calls do nothing
    /// until another tenth has been stored.
    pub fn prune(&self, in_use: &[PathBuf]) {
        let margin = self.max_bytes / 10;
        {
            let mut stored = self.stored_bytes.lock();
            if stored.is_some_and(|stored| stored <= margin) {
                return;
            }
            *stored = Some(0);
        }
        let in_use: HashSet<_> =
            in_use.iter().filter_map(|path| self.entry_containing(path)).collect();
        prune::prune(&self.root, self.max_bytes - margin, &in_use);
    }

    fn entry(&self, origin: &Origin) -> PathBuf {
        let Origin { repo, path, blob, .. } = origin;
        let hash = Sha256::digest(format!("{}\0{repo}\0{path}\0{blob}", self.server));
        self.root.join(hex::encode(&hash[..KEY_BYTES]))
    }

    fn entry_containing(&self, path: &Path) -> Option<PathBuf> {
        // Some editors resolve symbolic links, such as a link to the home directory.
        let inside = path.strip_prefix(&self.root).ok();
        let inside = inside.or_else(|| path.strip_prefix(self.root.canonicalize().ok()?).ok())?;
        let key = inside.iter().next()?.to_str()?;
        is_key(key).then(|| self.root.join(key))
    }
}

fn is_key(name: &str) -> bool {
    name.len() == 2 * KEY_BYTES && name.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn create_private_dir(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

fn write_read_only(path: &Path, bytes: &[u8]) -> io::Result<()> {
    path.parent().map_or(Ok(()), create_private_dir)?;
    OpenOptions::new().write(true).create_new(true).mode(0o400).open(path)?.write_all(bytes)
}
