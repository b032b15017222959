//! Makes plain directories look like git repositories to this crate's callers. A scan writes trees,
//! but no blobs, to a small bare repository in the data directory. File contents are read from the
//! directory itself.
//!
//! A directory therefore has states, trees and diffs like any repository. When a file is emitted,
//! its content is compared with its ID in the tree. If the file has changed since the scan, it is
//! emitted as read, and the tree is corrected ([`LiveFiles::finish`]). A first import uses the same
//! step to avoid reading files during the scan (`deferred.rs`).
//!
//! A scan omits `.git`, the configured data directories, and the paths that the repository's rules
//! leave out (`ignore.rs`). Sockets, pipes and unreadable files are listed as unreadable.
//!
//! File system events only determine when to scan, because the OS drops events under load.

mod deferred;
mod files;
mod ignore;
mod listing;
mod live_files;
mod scan;

pub use live_files::LiveFiles;

pub use files::{Read, UNREADABLE, id_of_size};

use super::{
    Snapshot, SnapshotOptions,
    selection::Selection,
    tree_store::{self, TreeStore},
};
use crate::{
    SourceConfig, SourceError,
    progress::Progress,
    state::{BranchAt, RepositoryState},
    watcher::{Interest, Renewal},
};
use ax_model::{ContentHash, RepoName};
use gix::ObjectId;
use ignore::Rules;
use scan::Scanner;
use std::{
    cell::Cell,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

/// File name of the cached listing from the last scan.
const LISTING: &str = "listing";

/// A plain directory, with the listing and trees from its last scan.
pub struct DirectorySource {
    root: PathBuf,
    listing: PathBuf,
    tree_store: TreeStore,
    exclude: Vec<PathBuf>,
    selection: Box<Selection>,
    max_file_bytes: u64,
}

impl DirectorySource {
    /// Opens the directory `root`. If it has never been scanned, starts with an empty listing.
    pub fn open(config: &SourceConfig, name: &RepoName, root: &Path) -> Result<Self, SourceError> {
        let folder = Self::folder(&config.data_dir, name, root);
        let tree_store = TreeStore::open(&folder.join("trees.git"), gix::hash::Kind::Sha1)?;
        let mut exclude = config.exclude.clone();
        exclude.push(config.data_dir.clone());
        exclude.retain_mut(|path| match path.canonicalize() {
            Ok(real) => {
                *path = real;
                true
            }
            Err(_) => false, // nothing to exclude if it does not exist
        });
        Ok(Self {
            root: root.to_owned(),
            listing: folder.join(LISTING),
            tree_store,
            exclude,
            selection: Box::new(Selection::new(&config.paths)),
            max_file_bytes: config.max_file_bytes,
        })
    }

    /// Returns the location of a directory's trees and listing.
    pub fn folder(data_dir: &Path, name: &RepoName, root: &Path) -> PathBuf {
        let hash = ContentHash::of(format!("{name}\0{}", root.display()).as_bytes()).to_string();
        data_dir.join("directories").join(&hash[..32])
    }

    /// Watches the directories that a scan reads.
    pub fn watch(&self, renewal: &mut Renewal<'_>) {
        renewal.watch_ancestors(&self.root);
        let watch = |folder: &Path| {
            renewal.add(folder, Interest::Files);
            renewal.is_whole()
        };
        walk(self, watch, |_| {});
    }

    /// Checks whether the directory has more than `limit` files, without visiting the others.
    pub fn has_more_files_than(&self, limit: u64) -> bool {
        let total = Cell::new(0);
        walk(self, |_| total.get() <= limit, |num_files| total.set(total.get() + num_files));
        total.get() > limit
    }

    /// Returns true if there is no listing yet, so every file has to be read.
    pub fn is_fresh(data_dir: &Path, name: &RepoName, root: &Path) -> bool {
        !Self::folder(data_dir, name, root).join(LISTING).exists()
    }

    /// Returns the repository that contains the directory's trees.
    pub fn trees(&self) -> gix::ThreadSafeRepository {
        self.tree_store.handle()
    }

    /// Deletes old trees that are unreachable from `roots`. Returns the number of deleted objects.
    pub fn collect(&self, roots: &[ObjectId]) -> Result<u64, SourceError> {
        self.tree_store.collect(roots)
    }

    /// Scans the directory, without reading files whose size, times and inode are unchanged.
    /// Blocking.
    pub fn snapshot(
        &self,
        options: &SnapshotOptions<'_>,
        stop: &AtomicBool,
        progress: &Progress,
    ) -> Result<Snapshot, SourceError> {
        let root = self.readable_root()?;
        if !self.listing.exists() {
            // The first scan is slow, so count the files first in order to report progress.
            let is_running = |_: &Path| !stop.load(Ordering::Relaxed);
            walk(self, is_running, |num_files| progress.found(num_files));
        }
        self.snapshot_with(Scanner::new(self, options.defer_reads, stop, progress)?, root, options)
    }

    /// Like [`Self::snapshot`], but with only the first `max_files` files, and without progress.
    pub fn partial_snapshot(
        &self,
        name: &RepoName,
        options: &SnapshotOptions<'_>,
        max_files: u64,
        stop: &AtomicBool,
    ) -> Result<Snapshot, SourceError> {
        let (root, progress) = (self.readable_root()?, Progress::new(name.clone(), 0));
        let scanner = Scanner::new(self, options.defer_reads, stop, &progress)?;
        self.snapshot_with(scanner.limited_to(max_files), root, options)
    }

    fn readable_root(&self) -> Result<PathBuf, SourceError> {
        let vanished = |error: std::io::Error| SourceError::Vanished {
            place: self.root.display().to_string(),
            reason: error.to_string(),
        };
        let root = self.root.canonicalize().map_err(vanished)?;
        std::fs::read_dir(&root).map_err(vanished)?;
        Ok(root)
    }

    fn snapshot_with(
        &self,
        scanner: Scanner<'_>,
        root: PathBuf,
        options: &SnapshotOptions<'_>,
    ) -> Result<Snapshot, SourceError> {
        let scanned = scanner.scan(&root, &Rules::above(&self.selection, &root))?;
        let branch = BranchAt { name: String::new(), commit: String::new(), tree: scanned.tree };
        Ok(Snapshot {
            tags: Default::default(),
            target: RepositoryState {
                branches: vec![branch],
                spread: options.spread,
                limits: options.limits,
                facts: options.facts.with_defaults(),
            },
            default_branch: String::new(),
            left_out: Vec::new(),
            over_limit: Vec::new(),
            committed_at_ms: vec![scanned.newest_ms.min(ax_model::now_ms())],
            totals: Some(scanned.totals),
            trees: self.tree_store.handle(),
            repo: self.tree_store.handle(),
            lack: String::new(),
            missing: Vec::new(),
            notes: scanned.notes,
            files: Some(Arc::new(LiveFiles::new(root, scanned.deferred))),
        })
    }
}

/// Visits the directories that a scan reads, until `enter` returns false. Calls `found` with
/// the number of files in each.
fn walk(
    source: &DirectorySource,
    mut enter: impl FnMut(&Path) -> bool,
    mut found: impl FnMut(u64),
) {
    let Ok(root) = source.root.canonicalize() else { return };
    let mut folders = vec![(root.clone(), Rules::above(&source.selection, &root))];
    while let Some((folder, inherited)) = folders.pop().filter(|(folder, _)| enter(folder)) {
        let rules = inherited.enter(&folder);
        let mut num_files = 0;
        for entry in std::fs::read_dir(&folder).into_iter().flatten().flatten() {
            let (name, path) = (entry.file_name(), entry.path());
            let is_dir = entry.file_type().is_ok_and(|kind| kind.is_dir());
            match is_dir {
                _ if name == ".git" || !rules.admits(&path, is_dir) => {}
                true if source.exclude.contains(&path) => {}
                true => folders.push((path, rules.clone())),
                false => num_files += 1,
            }
        }
        found(num_files);
    }
}

#[cfg(test)]
mod tests;
