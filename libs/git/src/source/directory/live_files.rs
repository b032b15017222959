//! Reads a directory's files after the scan that listed them.

use super::{
    deferred::{DeferredFiles, placeholder_number},
    files::{Read, Summary, UNREADABLE, id_of_size, read_file},
    tree_store,
};
use crate::{SourceError, state::Totals};
use gix::{
    ObjectId,
    bstr::{BStr, BString},
};
use parking_lot::Mutex;
use std::{collections::BTreeMap, ffi::OsStr, os::unix::ffi::OsStrExt, path::PathBuf};

/// Reads the files of a directory, and tracks which have changed since the scan.
pub struct LiveFiles {
    root: PathBuf,
    changed: Mutex<BTreeMap<BString, Option<ObjectId>>>,
    deferred: Option<DeferredFiles>,
}

impl LiveFiles {
    /// Creates a reader for the files under `root`.
    pub(super) fn new(root: PathBuf, deferred: Option<DeferredFiles>) -> Self {
        Self { root, changed: Mutex::default(), deferred }
    }

    /// Checks whether the scan left files unread, so that its trees contain placeholder IDs.
    pub fn has_deferred(&self) -> bool {
        self.deferred.is_some()
    }

    /// Reads a file, and records it as changed if its ID is no longer `scanned`.
    pub fn read(&self, path: &BStr, scanned: ObjectId, max_bytes: u64) -> Read {
        let found = read_file(&self.root.join(OsStr::from_bytes(path)), max_bytes);
        if let (Some(deferred), Some(number)) = (&self.deferred, placeholder_number(scanned)) {
            deferred.record(number, Summary::new(path, found.clone()));
            return found;
        }
        let now = match &found {
            Read::Bytes(_, id) => Some(*id),
            Read::TooLarge(num_bytes) => Some(id_of_size(*num_bytes)),
            Read::Unreadable => Some(ObjectId::Sha1(UNREADABLE)),
            Read::Gone => None,
        };
        if now != Some(scanned) {
            self.changed.lock().insert(path.to_owned(), now);
        }
        found
    }

    /// Returns the current size of a file, or `None` if it does not exist.
    pub fn size(&self, path: &BStr) -> Option<u64> {
        let path = self.root.join(OsStr::from_bytes(path));
        std::fs::symlink_metadata(path).ok().map(|meta| meta.len())
    }

    /// Adds the deferred files that have been read to the totals of the scan.
    pub fn totals(&self, scanned: Totals) -> Totals {
        self.deferred.as_ref().map_or(scanned, |deferred| deferred.totals(scanned))
    }

    /// Returns the root tree that describes the files as they were read, given the `scanned` root
    /// tree. Also saves the listing if reads were deferred. Call it once, after the emission.
    /// Blocking.
    pub fn finish(
        &self,
        trees: &gix::ThreadSafeRepository,
        scanned: ObjectId,
    ) -> Result<ObjectId, SourceError> {
        let root = match &self.deferred {
            Some(deferred) => deferred.finish(&trees.to_thread_local(), scanned)?,
            None => scanned,
        };
        let changed = self.changed.lock();
        if changed.is_empty() { Ok(root) } else { tree_store::corrected(trees, root, &changed) }
    }
}
