//! The inputs of one emission.

use super::records::RecordMaker;
use crate::{IngestConfig, plan::Unreadable, ports::BlobSink};
use ax_git::{
    notebook,
    source::directory::LiveFiles,
    state::Limits,
    tree_diff::{OdbTrees, PathChange, Roots, WalkError, WalkLimits, walk},
};
use gix::ObjectId;
use std::{
    collections::BTreeSet,
    path::PathBuf,
    sync::{Arc, atomic::AtomicBool},
};

/// Maximum directory depth. A path this deep would far exceed the key length limit.
const MAX_DEPTH: usize = 4096;

/// The inputs of one emission: the trees to walk, and how to emit their differences.
pub struct Job {
    /// Repository that contains the trees, and also the blobs unless `files` is set.
    pub trees: gix::ThreadSafeRepository,
    /// The source's git directory, used to tell a missing blob from a missing repository.
    pub git_dir: PathBuf,
    /// Contents of a plain directory.
    pub files: Option<Arc<LiveFiles>>,
    /// States to compare.
    pub roots: Roots,
    /// Branch names, indexed as in `roots`.
    pub branches: Vec<String>,
    /// Branch addition count that the branch names in the emitted versions refer to.
    pub as_of: u32,
    /// Whether to emit unchanged paths too.
    pub everything: bool,
    /// Size range `(exclusive, inclusive)`, in bytes, of unchanged files to emit as well.
    pub sizes: Option<(u64, u64)>,
    /// Whether to emit unchanged notebooks as well.
    pub notebooks: bool,
    /// Whether to count the totals of the new state instead of the difference from the old one.
    pub recount: bool,
    /// Limits that applied to the first old state.
    pub old_limits: Limits,
    /// Files that were unreadable in the first old state.
    pub unreadable: BTreeSet<Unreadable>,
    /// Purged blobs, whose text is omitted.
    pub purged: BTreeSet<ObjectId>,
    /// Builder for the stream records.
    pub records: RecordMaker,
    /// Store for large texts.
    pub blobs: Arc<dyn BlobSink>,
    /// Ingest settings.
    pub config: IngestConfig,
    /// Flag that cancels the emission.
    pub stop: Arc<AtomicBool>,
}

impl Job {
    pub(super) fn limits(&self) -> WalkLimits {
        walk_limits(&self.config, self.everything || self.sizes.is_some() || self.notebooks)
    }

    /// Calls `visit` for each path to emit, until it returns false.
    pub(super) fn walk(&self, visit: &mut dyn FnMut(PathChange) -> bool) -> Result<(), WalkError> {
        let repo = ax_git::source::thread_handle(&self.trees);
        walk(&OdbTrees(&repo), &self.roots, self.limits(), &mut |change| {
            !self.is_wanted(&repo, &change) || visit(change)
        })
    }

    /// Checks whether a path must be emitted. The walk can also return unchanged paths.
    pub(super) fn is_wanted(&self, repo: &gix::Repository, change: &PathChange) -> bool {
        if change.differs || self.everything || self.roots.also.contains(&change.path) {
            return true;
        }
        if self.notebooks && notebook::has_extension(&change.path) {
            return true;
        }
        // Trees of a plain directory encode whether a file is too large, so such files already
        // differ.
        let Some((least, most)) = self.sizes.filter(|_| self.files.is_none()) else { return false };
        change.new.iter().any(|(_, item)| {
            let size = repo.find_header(item.id).map(|header| header.size());
            size.is_ok_and(|size| (least + 1..=most).contains(&size))
        })
    }
}

/// Returns the limits for a walk.
pub fn walk_limits(config: &IngestConfig, everything: bool) -> WalkLimits {
    WalkLimits { max_entries: config.max_entries, max_depth: MAX_DEPTH, everything }
}
