//! Stores generated trees as loose objects in a small bare repository. They come from scanning
//! plain directories, and from joining a repository with its submodules.

use super::git::SLOTS;
use crate::{
    SourceError,
    error::explain,
    tree_diff::{OdbTrees, TreeEntry, TreeMode, Trees},
};
use ax_model::FileKind;
use gix::{
    ObjectId,
    bstr::BString,
    objs::{
        Tree,
        tree::{Entry, EntryKind},
    },
};
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
};

/// A bare repository of generated trees.
pub struct TreeStore {
    repo: gix::ThreadSafeRepository,
}

impl TreeStore {
    /// Opens the store, or creates an empty one with the given hash algorithm.
    pub fn open(path: &Path, hash: gix::hash::Kind) -> Result<Self, SourceError> {
        if path.join("HEAD").is_file() {
            let store = Self::open_existing(path)?;
            if store.hash() == hash {
                return Ok(store);
            }
        }
        init_bare(path, hash)?;
        Self::open_existing(path)
    }

    fn open_existing(path: &Path) -> Result<Self, SourceError> {
        let options =
            gix::open::Options::isolated().open_path_as_is(true).object_store_slots(SLOTS);
        let repo = gix::ThreadSafeRepository::open_opts(path, options)
            .map_err(|error| SourceError::Disk(explain(&error)))?;
        Ok(Self { repo })
    }

    /// Returns a handle that can be sent to another thread.
    pub fn handle(&self) -> gix::ThreadSafeRepository {
        self.repo.clone()
    }

    /// Returns the store's hash algorithm.
    pub fn hash(&self) -> gix::hash::Kind {
        self.repo.to_thread_local().object_hash()
    }

    /// Sets the object directories to use as alternates. They take effect when the store is
    /// reopened. If `keeps` is set, existing alternates are retained.
    pub fn borrow_from(&self, lenders: &BTreeSet<PathBuf>, keeps: bool) -> Result<(), SourceError> {
        let path = self.repo.to_thread_local().objects.store_ref().path().join("info/alternates");
        let before = std::fs::read(&path).unwrap_or_default();
        let mut all = lenders.clone();
        if keeps {
            all.extend(gix::odb::alternate::parse(&before).unwrap_or_default());
            all.retain(|lender| lender.is_dir());
        }
        let now: Vec<u8> = all.iter().flat_map(|lender| quoted(lender)).collect();
        if now == before {
            return Ok(());
        }
        let disk = |error: std::io::Error| SourceError::Disk(error.to_string());
        let fresh = path.with_extension("new");
        std::fs::create_dir_all(path.with_file_name("")).map_err(disk)?;
        std::fs::write(&fresh, now).map_err(disk)?;
        std::fs::rename(&fresh, &path).map_err(disk)
    }

    /// Deletes objects that are unreachable from `roots`, and returns the count.
    pub fn collect(&self, roots: &[ObjectId]) -> Result<u64, SourceError> {
        let repo = self.repo.to_thread_local();
        let live = reachable(&repo, roots);
        sweep(&repo.git_dir().join("objects"), &live)
            .map_err(|error| SourceError::Disk(error.to_string()))
    }
}

/// Formats a line of `info/alternates`, using git's quoting for unusual paths.
fn quoted(path: &Path) -> Vec<u8> {
    let mut line = vec![b'"'];
    for byte in path.as_os_str().as_bytes() {
        match byte {
            b'"' | b'\\' => line.extend([b'\\', *byte]),
            b'\n' => line.extend(b"\\n"),
            _ => line.push(*byte),
        }
    }
    line.extend(b"\"\n");
    line
}

/// Replaces `path` with an empty bare repository. It is created in a temporary directory and then
/// renamed, so a crash cannot leave a partial repository.
pub fn init_bare(path: &Path, hash: gix::hash::Kind) -> Result<(), SourceError> {
    let disk = |error: std::io::Error| SourceError::Disk(format!("{}: {error}", path.display()));
    let fresh = path.with_extension("new");
    if fresh.exists() {
        std::fs::remove_dir_all(&fresh).map_err(disk)?;
    }
    std::fs::create_dir_all(&fresh).map_err(disk)?;
    let options = gix::create::Options { object_hash: Some(hash), ..Default::default() };
    let (kind, open) = (gix::create::Kind::Bare, gix::open::Options::isolated());
    gix::ThreadSafeRepository::init_opts(&fresh, kind, options, open)
        .map_err(|error| SourceError::Disk(explain(&error)))?;
    // The sample hooks take 48 kB, which is more than the trees of a small repository.
    std::fs::remove_dir_all(fresh.join("hooks")).map_err(disk)?;
    if path.exists() {
        // Without `HEAD`, a partly deleted directory is not mistaken for a repository.
        _ = std::fs::remove_file(path.join("HEAD"));
        std::fs::remove_dir_all(path).map_err(disk)?;
    }
    std::fs::rename(&fresh, path).map_err(disk)
}

/// Writes a tree.
pub fn write(repo: &gix::Repository, entries: &[TreeEntry]) -> Result<ObjectId, SourceError> {
    let entry = |entry: &TreeEntry| Entry {
        mode: entry_kind(entry.mode).into(),
        filename: entry.name.clone(),
        oid: entry.id,
    };
    let mut tree = Tree { entries: entries.iter().map(entry).collect() };
    tree.entries.sort(); // git order: directories sort as if they ended with a slash
    let written = repo.write_object(&tree);
    Ok(written.map_err(|error| SourceError::Disk(explain(&error)))?.detach())
}

/// Writes the blob of an attributes file for walks to read. On failure, logs a warning, and the
/// attributes are not applied.
pub fn write_blob(repo: &gix::Repository, bytes: &[u8]) {
    if bytes.len() > crate::attributes::MAX_ATTRIBUTE_BYTES {
        return; // walks would ignore it
    }
    if let Err(error) = repo.write_blob(bytes) {
        tracing::warn!(reason = explain(&error), "cannot store a directory's attributes file");
    }
}

/// Writes a root tree in which the `changed` entries match what was emitted: a new ID, or deleted.
pub fn corrected(
    trees: &gix::ThreadSafeRepository,
    root: ObjectId,
    changed: &BTreeMap<BString, Option<ObjectId>>,
) -> Result<ObjectId, SourceError> {
    let repo = trees.to_thread_local();
    let changed: Vec<(&[u8], Option<ObjectId>)> =
        changed.iter().map(|(path, id)| (path.as_slice(), *id)).collect();
    let root = correct(&repo, root, &changed)?;
    root.map_or_else(|| write(&repo, &[]), Ok)
}

/// Corrects one directory. The paths in `changed` are relative to it.
fn correct(
    repo: &gix::Repository,
    tree: ObjectId,
    changed: &[(&[u8], Option<ObjectId>)],
) -> Result<Option<ObjectId>, SourceError> {
    let entries =
        OdbTrees(repo).tree(tree).map_err(|error| SourceError::Corrupt(error.to_string()))?;
    let mut kept = Vec::with_capacity(entries.len());
    for mut entry in entries {
        let id = match entry.mode {
            TreeMode::Directory => {
                let mut prefix = entry.name.clone();
                prefix.push(b'/');
                let below: Vec<_> = changed
                    .iter()
                    .filter_map(|(path, id)| Some((path.strip_prefix(prefix.as_slice())?, *id)))
                    .collect();
                if below.is_empty() { Some(entry.id) } else { correct(repo, entry.id, &below)? }
            }
            TreeMode::File(_) => changed
                .iter()
                .find(|(path, _)| *path == entry.name.as_slice())
                .map_or(Some(entry.id), |(_, id)| *id),
        };
        if let Some(id) = id {
            entry.id = id;
            kept.push(entry);
        }
    }
    if kept.is_empty() { Ok(None) } else { write(repo, &kept).map(Some) }
}

/// Returns the trees reachable from `roots`, and the `.gitattributes` blobs in them.
fn reachable(repo: &gix::Repository, roots: &[ObjectId]) -> HashSet<ObjectId> {
    let mut live = HashSet::new();
    let mut todo = roots.to_vec();
    while let Some(id) = todo.pop() {
        if !live.insert(id) {
            continue;
        }
        for entry in OdbTrees(repo).tree(id).unwrap_or_default() {
            match entry.mode {
                TreeMode::Directory => todo.push(entry.id),
                TreeMode::File(_) if entry.name == ".gitattributes" => {
                    live.insert(entry.id);
                }
                TreeMode::File(_) => {}
            }
        }
    }
    live
}

/// Deletes loose objects that are not in `live`.
fn sweep(objects: &Path, live: &HashSet<ObjectId>) -> std::io::Result<u64> {
    let mut num_deleted = 0;
    for fan in std::fs::read_dir(objects)? {
        let fan = fan?;
        let prefix = fan.file_name();
        let Some(prefix) = prefix.to_str().filter(|name| name.len() == 2) else { continue };
        for object in std::fs::read_dir(fan.path())? {
            let object = object?;
            let name = object.file_name();
            let hex = format!("{prefix}{}", name.to_string_lossy());
            match ObjectId::from_hex(hex.as_bytes()) {
                Ok(id) if !live.contains(&id) => {
                    std::fs::remove_file(object.path())?;
                    num_deleted += 1;
                }
                _ => {}
            }
        }
    }
    Ok(num_deleted)
}

fn entry_kind(mode: TreeMode) -> EntryKind {
    match mode {
        TreeMode::Directory => EntryKind::Tree,
        TreeMode::File(FileKind::Regular) => EntryKind::Blob,
        TreeMode::File(FileKind::Executable) => EntryKind::BlobExecutable,
        TreeMode::File(FileKind::Symlink) => EntryKind::Link,
        TreeMode::File(FileKind::Submodule) => EntryKind::Commit,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_store_has_no_sample_hooks() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("trees.git");
        TreeStore::open(&path, gix::hash::Kind::Sha1).unwrap();
        assert!(path.join("objects").is_dir());
        assert!(!path.join("hooks").exists());
    }
}
