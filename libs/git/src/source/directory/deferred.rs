//! Defers reading a directory's files from the first scan to the emission, so that an import emits
//! its first files early and reads each file once.
//!
//! The scan gives each file a numbered *placeholder* ID. The emission records what it reads under
//! that number. At its end, the placeholders in the trees and in the listing are replaced.
//!
//! A checkpoint can have a pending state with placeholders, but never such a complete state. A
//! placeholder therefore differs from the complete state, so every deferred file is emitted. After
//! a crash, the pending state still names every path that the stream may contain.
//!
//! ```text
//! placeholder = 0xfe{12} number:u64               big-endian, in scan order
//! ```

use super::{
    files::Summary,
    listing::{ListingReader, ListingWriter},
    tree_store,
};
use crate::{
    SourceError,
    source::directory::files::disk,
    state::Totals,
    tree_diff::{OdbTrees, TreeMode, Trees},
};
use gix::{ObjectId, bstr::ByteSlice};
use parking_lot::Mutex;
use std::path::PathBuf;

/// The first bytes of every placeholder ID.
const PREFIX: [u8; 12] = [0xfe; 12];

/// The files that a scan did not read.
pub struct DeferredFiles {
    /// The state of each file, by placeholder number. Paths are omitted to save memory.
    files: Mutex<Vec<State>>,
    /// The scan's listing, with placeholders.
    draft: Mutex<ListingReader>,
    /// Location of the finished listing.
    listing: PathBuf,
}

#[derive(Clone, Copy)]
enum State {
    Unread,
    Read(Summary),
    Gone,
}

/// Returns the placeholder ID of the deferred file with this number.
pub fn placeholder(number: usize) -> ObjectId {
    let mut id = [0; 20];
    id[..PREFIX.len()].copy_from_slice(&PREFIX);
    id[PREFIX.len()..].copy_from_slice(&(number as u64).to_be_bytes());
    ObjectId::Sha1(id)
}

/// Returns the number in a placeholder ID, or `None` for any other ID.
pub fn placeholder_number(id: ObjectId) -> Option<usize> {
    let number = id.as_slice().strip_prefix(PREFIX.as_slice())?;
    let number = <[u8; 8]>::try_from(number).ok()?;
    usize::try_from(u64::from_be_bytes(number)).ok()
}

impl DeferredFiles {
    /// Tracks `num_files` unread files, which have placeholders in `draft`.
    pub fn new(num_files: usize, draft: ListingReader, listing: PathBuf) -> Self {
        let files = Mutex::new(vec![State::Unread; num_files]);
        Self { files, draft: Mutex::new(draft), listing }
    }

    /// Records the result of reading a file. `summary` is `None` if the file no longer exists.
    pub fn record(&self, number: usize, summary: Option<Summary>) {
        let mut files = self.files.lock();
        if let Some(state) = files.get_mut(number) {
            *state = summary.map_or(State::Gone, State::Read);
        }
    }

    /// Completes the scan's totals, which count each deferred file as an empty text.
    pub fn totals(&self, mut totals: Totals) -> Totals {
        let files = self.files.lock();
        for state in files.iter() {
            match state {
                State::Unread => {}
                State::Read(summary) => {
                    totals.num_bytes += summary.text_bytes;
                    totals.num_skipped += u64::from(summary.skipped);
                }
                State::Gone => totals.num_files = totals.num_files.saturating_sub(1),
            }
        }
        totals
    }

    /// Writes the trees and the listing without placeholders, and returns the new root tree. Fails
    /// if a file has not been read. Blocking.
    pub fn finish(&self, repo: &gix::Repository, root: ObjectId) -> Result<ObjectId, SourceError> {
        let root = match self.resolve_tree(repo, root)? {
            Some(root) => root,
            None => tree_store::write(repo, &[])?,
        };
        self.write_listing()?;
        Ok(root)
    }

    /// Replaces the placeholders in one directory. Returns `None` if no file is left in it.
    fn resolve_tree(
        &self,
        repo: &gix::Repository,
        tree: ObjectId,
    ) -> Result<Option<ObjectId>, SourceError> {
        let entries =
            OdbTrees(repo).tree(tree).map_err(|error| SourceError::Corrupt(error.to_string()))?;
        let mut kept = Vec::with_capacity(entries.len());
        for mut entry in entries {
            let id = match (entry.mode, placeholder_number(entry.id)) {
                (TreeMode::Directory, _) => self.resolve_tree(repo, entry.id)?,
                (TreeMode::File(_), Some(number)) => self.summary(number)?.map(|file| file.id),
                (TreeMode::File(_), None) => Some(entry.id),
            };
            if let Some(id) = id {
                entry.id = id;
                kept.push(entry);
            }
        }
        if kept.is_empty() { Ok(None) } else { tree_store::write(repo, &kept).map(Some) }
    }

    /// Each file keeps its stamp from the scan. If the file was written between the scan and the
    /// emission, the next scan finds another stamp and reads the file again.
    fn write_listing(&self) -> Result<(), SourceError> {
        let mut draft = self.draft.lock();
        let mut writer = ListingWriter::create(&self.listing).map_err(disk)?;
        while let Some((path, mut listed)) = draft.next_file() {
            if let Some(number) = placeholder_number(listed.id) {
                let Some(summary) = self.summary(number)? else { continue };
                listed = summary.listed(listed.stamp, listed.reliable);
            }
            writer.add(path.as_bstr(), &listed).map_err(disk)?;
        }
        writer.finish(&self.listing).map_err(disk)
    }

    /// Returns the result of reading a file, or `None` if the file no longer existed.
    fn summary(&self, number: usize) -> Result<Option<Summary>, SourceError> {
        let state = self.files.lock().get(number).copied();
        match state {
            Some(State::Read(summary)) => Ok(Some(summary)),
            Some(State::Gone) => Ok(None),
            Some(State::Unread) | None => {
                Err(SourceError::Corrupt(format!("file {number} of the scan was never read")))
            }
        }
    }
}
