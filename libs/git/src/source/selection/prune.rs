//! Removes the files that are not selected from the trees of a git repository. The rest of ingest
//! sees only the pruned trees, so a change of the rules is an ordinary tree diff.

use super::{IGNORE_FILE, MAX_IGNORE_BYTES, Notes, Patterns, Selection, Verdict};
use crate::{
    SourceError,
    source::tree_store,
    state::BranchAt,
    tree_diff::{OdbTrees, TreeMode, Trees, read_verified},
};
use ax_model::FileKind;
use gix::{ObjectId, objs::Kind};
use std::{
    collections::HashMap,
    sync::atomic::{AtomicBool, Ordering},
};

/// Maximum directory depth, which bounds the recursion.
const MAX_DEPTH: usize = 256;
/// Maximum number of distinct directories. A few crafted trees can describe billions.
const MAX_DIRECTORIES: usize = 2_000_000;

/// Checks whether a root tree has an ignore file.
pub(in crate::source) fn has_ignore_file(repo: &gix::Repository, root: ObjectId) -> bool {
    ignore_file(repo, root).is_some()
}

/// Replaces the trees of `branches` with pruned trees, which are written to `store`. Blocking.
pub(in crate::source) fn prune(
    store: &gix::Repository,
    selection: &Selection,
    branches: &mut [BranchAt],
    notes: &mut Notes,
    stop: &AtomicBool,
) -> Result<(), SourceError> {
    let mut pruner = Pruner {
        store,
        selection,
        notes,
        stop,
        own: Patterns::default(),
        own_id: None,
        known: HashMap::new(),
    };
    for branch in branches {
        let own_id = ignore_file(store, branch.tree);
        if own_id != pruner.own_id {
            pruner.own = own_id.map(|id| read_patterns(store, id)).transpose()?.unwrap_or_default();
            pruner.own_id = own_id;
            pruner.known.clear();
        }
        branch.tree = match pruner.directory(branch.tree, Vec::new(), 0)? {
            Some(tree) => tree,
            None => tree_store::write(store, &[])?,
        };
    }
    Ok(())
}

struct Pruner<'a> {
    store: &'a gix::Repository,
    selection: &'a Selection,
    notes: &'a mut Notes,
    stop: &'a AtomicBool,
    /// The current branch's ignore file.
    own: Patterns,
    own_id: Option<ObjectId>,
    /// Results by tree and path. Branches share most of their directories.
    known: HashMap<(ObjectId, Vec<u8>), Option<ObjectId>>,
}

impl Pruner<'_> {
    /// Prunes one directory. `prefix` is its path with a trailing slash. Returns `None` if no file
    /// remains.
    fn directory(
        &mut self,
        tree: ObjectId,
        prefix: Vec<u8>,
        depth: usize,
    ) -> Result<Option<ObjectId>, SourceError> {
        if self.stop.load(Ordering::Relaxed) {
            return Err(SourceError::Stopped);
        }
        if depth > MAX_DEPTH || self.known.len() > MAX_DIRECTORIES {
            let reason = "too many or too deeply nested directories to apply the path rules";
            return Err(SourceError::Corrupt(reason.to_owned()));
        }
        let key = (tree, prefix);
        if let Some(known) = self.known.get(&key) {
            return Ok(*known);
        }
        let entries = OdbTrees(self.store)
            .tree(tree)
            .map_err(|error| SourceError::Corrupt(error.to_string()))?;
        let (mut kept, mut is_changed) = (Vec::with_capacity(entries.len()), false);
        for mut entry in entries {
            let mut path = [key.1.as_slice(), entry.name.as_slice()].concat();
            let is_dir = entry.mode == TreeMode::Directory;
            let id = match self.selection.verdict(&self.own, &path, is_dir) {
                Some(Verdict::Exclude(reason)) => {
                    self.notes.exclude(&path, is_dir, &reason);
                    None
                }
                _ if is_dir => {
                    path.push(b'/');
                    self.directory(entry.id, path, depth + 1)?
                }
                _ if self.selection.includes(&path) => Some(entry.id),
                _ => {
                    self.notes.not_included(&path);
                    None
                }
            };
            is_changed |= id != Some(entry.id);
            if let Some(id) = id {
                entry.id = id;
                kept.push(entry);
            }
        }
        let pruned = if kept.is_empty() {
            None
        } else if is_changed {
            Some(tree_store::write(self.store, &kept)?)
        } else {
            Some(tree)
        };
        self.known.insert(key, pruned);
        Ok(pruned)
    }
}

pub(super) fn ignore_file(repo: &gix::Repository, root: ObjectId) -> Option<ObjectId> {
    let entries = OdbTrees(repo).tree(root).ok()?;
    let entry = entries.into_iter().find(|entry| entry.name == IGNORE_FILE)?;
    matches!(entry.mode, TreeMode::File(FileKind::Regular | FileKind::Executable))
        .then_some(entry.id)
}

/// Reads an ignore file. A failure stops the import, because the excluded files would otherwise
/// become searchable.
pub(super) fn read_patterns(repo: &gix::Repository, id: ObjectId) -> Result<Patterns, SourceError> {
    if repo.find_header(id).is_ok_and(|header| header.size() > MAX_IGNORE_BYTES) {
        return Err(SourceError::Corrupt(format!("{IGNORE_FILE} is larger than 1 MiB")));
    }
    let bytes = read_verified(repo, id, Kind::Blob)
        .map_err(|error| SourceError::Corrupt(format!("{IGNORE_FILE}: {error}")))?;
    Ok(Patterns::parse(IGNORE_FILE, &bytes))
}
