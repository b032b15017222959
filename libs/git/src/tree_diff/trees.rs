//! Reads trees from an object database, and verifies each against its ID.

use crate::error::explain;
use gix::{
    ObjectId,
    bstr::{BString, ByteSlice},
    objs::{Kind, TreeRefIter, tree::EntryKind},
};

/// Kind of a tree entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum TreeMode {
    /// A directory.
    Directory,
    /// A file, symlink or submodule.
    File(ax_model::FileKind),
}

/// One entry of a tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TreeEntry {
    /// Name, without a slash.
    pub name: BString,
    /// Kind of entry.
    pub mode: TreeMode,
    /// ID of the tree, blob or submodule commit.
    pub id: ObjectId,
}

/// An error for an object that is missing, corrupt or of the wrong type.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("object {id}: {reason}")]
pub struct TreeError {
    /// ID of the object.
    pub id: ObjectId,
    /// Description of the problem.
    pub reason: String,
}

/// A source of trees: an object database, or a map in tests.
pub trait Trees {
    /// Returns the entries of a tree.
    fn tree(&self, id: ObjectId) -> Result<Vec<TreeEntry>, TreeError>;

    /// Returns the contents of a `.gitattributes` blob, or `None` if it cannot be read. An
    /// unreadable file sets no attributes, and is itself listed as unreadable.
    fn attributes(&self, id: ObjectId) -> Option<Vec<u8>>;
}

/// Trees read from a git object database.
pub struct OdbTrees<'a>(pub &'a gix::Repository);

impl Trees for OdbTrees<'_> {
    fn tree(&self, id: ObjectId) -> Result<Vec<TreeEntry>, TreeError> {
        let data = read_verified(self.0, id, Kind::Tree)?;
        TreeRefIter::from_bytes(&data, self.0.object_hash())
            .map(|entry| {
                let entry = entry
                    .map_err(|error| TreeError { id, reason: format!("invalid tree: {error}") })?;
                check_name(id, entry.filename)?;
                Ok(TreeEntry {
                    name: entry.filename.to_owned(),
                    mode: mode(entry.mode.kind()),
                    id: entry.oid.to_owned(),
                })
            })
            .collect()
    }

    fn attributes(&self, id: ObjectId) -> Option<Vec<u8>> {
        let header = self.0.try_find_header(id).ok().flatten()?;
        if header.size() > crate::attributes::MAX_ATTRIBUTE_BYTES as u64 {
            tracing::warn!(%id, num_bytes = header.size(), "ignoring an attributes file larger than 1 MiB");
            return None;
        }
        read_verified(self.0, id, Kind::Blob).ok()
    }
}

/// Reads an object and verifies it against its ID. Git packs have no per-object checksum, so a
/// flipped bit in a delta could otherwise yield a plausible but wrong file.
pub fn read_verified(
    repo: &gix::Repository,
    id: ObjectId,
    kind: Kind,
) -> Result<Vec<u8>, TreeError> {
    let fail = |reason: String| TreeError { id, reason };
    if id.kind() != repo.object_hash() {
        return Err(fail("the ID uses a different hash algorithm from the repository".to_owned()));
    }
    let mut object = repo.find_object(id).map_err(|error| fail(explain(&error)))?;
    if object.kind != kind {
        return Err(fail(format!("expected a {kind}, found a {}", object.kind)));
    }
    let found = gix::objs::compute_hash(repo.object_hash(), kind, &object.data)
        .map_err(|error| fail(explain(&error)))?;
    if found != id {
        return Err(fail(format!("hash mismatch: the content hashes to {found}")));
    }
    Ok(std::mem::take(&mut object.data))
}

/// Rejects names that git would not check out, because they could give two files the same path.
fn check_name(id: ObjectId, name: &gix::bstr::BStr) -> Result<(), TreeError> {
    if name.is_empty() || name.find_byteset(b"/\0").is_some() {
        return Err(TreeError { id, reason: format!("invalid entry name {name:?}") });
    }
    Ok(())
}

fn mode(kind: EntryKind) -> TreeMode {
    use ax_model::FileKind;
    match kind {
        EntryKind::Tree => TreeMode::Directory,
        EntryKind::Blob => TreeMode::File(FileKind::Regular),
        EntryKind::BlobExecutable => TreeMode::File(FileKind::Executable),
        EntryKind::Link => TreeMode::File(FileKind::Symlink),
        EntryKind::Commit => TreeMode::File(FileKind::Submodule),
    }
}
