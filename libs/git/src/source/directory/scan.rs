//! Scans a directory and writes its trees.

use super::{
    DirectorySource,
    deferred::{DeferredFiles, placeholder},
    files::{self, Read, Summary, UNREADABLE},
    ignore::{BARE_REPOSITORY, Decision, Rules},
    listing::{ListedFile, ListingReader, ListingWriter, Stamp},
    tree_store,
};
use crate::{
    SourceError,
    progress::Progress,
    source::{directory::files::disk, selection::Notes},
    state::Totals,
    tree_diff::{TreeEntry, TreeMode},
};
use ax_model::FileKind;
use ax_proto::cluster::SourceNotes;
use gix::{
    ObjectId,
    bstr::{BString, ByteSlice},
};
use std::{
    fs::Metadata,
    os::unix::{ffi::OsStrExt, fs::MetadataExt},
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    time::SystemTime,
};

/// Result of a scan.
pub struct Scanned {
    /// Root tree.
    pub tree: ObjectId,
    /// Totals across all files.
    pub totals: Totals,
    /// Newest modification time, in milliseconds since 1970.
    pub newest_ms: i64,
    /// The files that were not read, if any.
    pub deferred: Option<DeferredFiles>,
    /// The paths that were left out, and warnings.
    pub notes: SourceNotes,
}

/// A scan in progress.
pub struct Scanner<'a> {
    repo: gix::Repository,
    listing: &'a Path,
    before: ListingReader,
    after: ListingWriter,
    exclude: &'a [PathBuf],
    max_file_bytes: u64,
    stop: &'a AtomicBool,
    progress: &'a Progress,
    totals: Totals,
    newest_ms: i64,
    defer_reads: bool,
    num_deferred: usize,
    max_files: u64,
    notes: Notes,
    /// The first path that is indexed although it is ignored.
    first_ignored: Option<String>,
    /// The first bare repository that was left out.
    first_repository: Option<String>,
    num_links: u64,
}

impl<'a> Scanner<'a> {
    /// Prepares a scan of `source`.
    pub fn new(
        source: &'a DirectorySource,
        defer_reads: bool,
        stop: &'a AtomicBool,
        progress: &'a Progress,
    ) -> Result<Self, SourceError> {
        Ok(Self {
            repo: source.tree_store.handle().to_thread_local(),
            listing: &source.listing,
            before: ListingReader::open(&source.listing),
            after: ListingWriter::create(&source.listing).map_err(disk)?,
            exclude: &source.exclude,
            max_file_bytes: source.max_file_bytes,
            stop,
            progress,
            totals: Totals::default(),
            newest_ms: 0,
            defer_reads,
            num_deferred: 0,
            max_files: u64::MAX,
            notes: Notes::default(),
            first_ignored: None,
            first_repository: None,
            num_links: 0,
        })
    }

    /// Makes the scan omit all files after the first `max_files`.
    pub fn limited_to(self, max_files: u64) -> Self {
        Self { max_files, ..self }
    }

    /// Scans everything under `root`, which inherits `rules`.
    pub(super) fn scan(mut self, root: &Path, rules: &Rules<'_>) -> Result<Scanned, SourceError> {
        let tree = self.directory(root, &BString::default(), rules)?;
        self.add_warnings();
        let is_empty = tree.is_none() || self.has_only_links();
        let notes = self.notes.finish(is_empty);
        let tree = match tree {
            Some(tree) => tree,
            None => tree_store::write(&self.repo, &[])?,
        };
        let deferred = if self.num_deferred == 0 {
            self.after.finish(self.listing).map_err(disk)?;
            None
        } else {
            let draft = self.after.into_reader().map_err(disk)?;
            Some(DeferredFiles::new(self.num_deferred, draft, self.listing.to_owned()))
        };
        Ok(Scanned { tree, totals: self.totals, newest_ms: self.newest_ms, deferred, notes })
    }

    fn has_only_links(&self) -> bool {
        self.num_links > 0 && self.num_links == self.totals.num_files
    }

    fn add_warnings(&mut self) {
        if self.has_only_links() {
            let warning = "the directory has only symbolic links, which are not followed; add their \
                           targets, or run `ax repos add` with `--discover` if they are git repositories";
            self.notes.warn(warning.to_owned());
        }
        if let Some(path) = &self.first_ignored {
            self.notes.warn(format!(
                "ignored files such as {path} are indexed; run `ax repos add` again with \
                 `--ignore` to leave them out, or with `--no-ignore` to keep them"
            ));
        }
        if let Some(path) = &self.first_repository {
            self.notes.warn(format!(
                "the code in bare git repositories such as {path} is not indexed; run `ax repos add` \
                 with `--discover` to add each of them"
            ));
        }
    }

    /// Applies the rules to an entry, and records the outcome. `relative` is its path from the root.
    fn admits(&mut self, rules: &Rules<'_>, path: &Path, relative: &[u8], is_dir: bool) -> bool {
        if is_dir && self.exclude.iter().any(|excluded| excluded == path) {
            return false;
        }
        match rules.decide(path, is_dir) {
            Decision::Index => true,
            Decision::IndexIgnored => {
                self.first_ignored.get_or_insert_with(|| Notes::display(relative, is_dir));
                true
            }
            Decision::Exclude(reason) => {
                if reason == BARE_REPOSITORY {
                    self.first_repository.get_or_insert_with(|| Notes::display(relative, is_dir));
                }
                self.notes.exclude(relative, is_dir, &reason);
                false
            }
            Decision::NotIncluded => {
                self.notes.not_included(relative);
                false
            }
        }
    }

    /// Scans one directory. Returns `None` if it is empty, because git has no empty trees below the
    /// root. `prefix` is its path with a trailing slash. The OS path length limit bounds the
    /// recursion.
    fn directory(
        &mut self,
        dir: &Path,
        prefix: &BString,
        inherited: &Rules<'_>,
    ) -> Result<Option<ObjectId>, SourceError> {
        if self.stop.load(Ordering::Relaxed) {
            return Err(SourceError::Stopped);
        }
        let rules = inherited.enter(dir);
        let mut entries = Vec::new();
        for (name, path, meta) in children(dir) {
            if self.totals.num_files >= self.max_files {
                break;
            }
            let mut full = prefix.clone();
            full.extend_from_slice(&name);
            if !self.admits(&rules, &path, full.as_slice(), meta.is_dir()) {
                continue;
            }
            if let Some((mode, id)) = self.entry(&path, full, &meta, &rules)? {
                entries.push(TreeEntry { name, mode, id });
            }
        }
        if entries.is_empty() {
            Ok(None)
        } else {
            tree_store::write(&self.repo, &entries).map(Some)
        }
    }

    fn entry(
        &mut self,
        path: &Path,
        mut full: BString,
        meta: &Metadata,
        rules: &Rules<'_>,
    ) -> Result<Option<(TreeMode, ObjectId)>, SourceError> {
        if meta.is_dir() {
            if std::fs::read_dir(path).is_err() {
                return Ok(Some(self.unreadable())); // list it instead of silently omitting it
            }
            full.push(b'/');
            return Ok(self.directory(path, &full, rules)?.map(|id| (TreeMode::Directory, id)));
        }
        self.progress.add(1, 0);
        if meta.is_symlink() {
            return Ok(self.symlink(path));
        }
        if !meta.is_file() {
            return Ok(Some(self.unreadable()));
        }
        self.file(path, full, meta)
    }

    fn symlink(&mut self, path: &Path) -> Option<(TreeMode, ObjectId)> {
        let target = std::fs::read_link(path).ok()?; // deleted in the meantime
        self.num_links += 1;
        self.totals.num_files += 1;
        self.totals.num_skipped += 1;
        let id = files::blob_id(target.as_os_str().as_bytes())?;
        Some((TreeMode::File(FileKind::Symlink), id))
    }

    fn unreadable(&mut self) -> (TreeMode, ObjectId) {
        self.totals.num_files += 1;
        self.totals.num_skipped += 1;
        (TreeMode::File(FileKind::Regular), ObjectId::Sha1(UNREADABLE))
    }

    fn file(
        &mut self,
        path: &Path,
        full: BString,
        meta: &Metadata,
    ) -> Result<Option<(TreeMode, ObjectId)>, SourceError> {
        let stamp = Stamp::of(meta);
        let known = self.before.find(full.as_bstr());
        let known = known.filter(|listed| {
            listed.reliable && listed.stamp == stamp && self.has_same_limit(listed, meta.len())
        });
        let Some(listed) = known.or_else(|| self.read(path, &full, stamp)) else { return Ok(None) };
        self.after.add(full.as_bstr(), &listed).map_err(disk)?;
        self.newest_ms = self.newest_ms.max(stamp.written_ms());
        self.totals.num_files += 1;
        self.totals.num_bytes += listed.text_bytes;
        self.totals.num_skipped += u64::from(listed.skipped);
        let executable = meta.mode() & 0o111 != 0;
        let kind = if executable { FileKind::Executable } else { FileKind::Regular };
        Ok(Some((TreeMode::File(kind), listed.id)))
    }

    /// Checks whether the previous and current size limits agree on a file of this size.
    fn has_same_limit(&self, listed: &ListedFile, num_bytes: u64) -> bool {
        let was_too_large = listed.skipped && listed.id == files::id_of_size(num_bytes);
        was_too_large == (num_bytes > self.max_file_bytes)
    }

    /// Reads a file that may have changed, or defers the read. Returns `None` if the file has since
    /// been deleted.
    fn read(&mut self, path: &Path, full: &BString, stamp: Stamp) -> Option<ListedFile> {
        let reliable = stamp.is_reliable(SystemTime::now());
        // Walks read attributes files from the store, so those cannot be deferred.
        let is_attributes = full.ends_with_str(".gitattributes");
        if self.defer_reads && !is_attributes {
            let id = placeholder(self.num_deferred);
            self.num_deferred += 1;
            return Some(ListedFile { stamp, id, text_bytes: 0, skipped: false, reliable });
        }
        let found = files::read_file(path, self.max_file_bytes);
        if is_attributes && let Read::Bytes(bytes, _) = &found {
            tree_store::write_blob(&self.repo, bytes);
        }
        Summary::new(full.as_bstr(), found).map(|summary| summary.listed(stamp, reliable))
    }
}

/// Returns a directory's entries in git tree order, in which directory names sort as if they ended
/// with a slash. Entries that disappear during the call are omitted.
fn children(dir: &Path) -> Vec<(BString, PathBuf, Metadata)> {
    let Ok(listed) = std::fs::read_dir(dir) else { return Vec::new() };
    let mut children: Vec<_> = listed
        .filter_map(Result::ok)
        .filter(|child| child.file_name() != ".git")
        .filter_map(|child| {
            let name = BString::from(child.file_name().as_bytes());
            Some((name, child.path(), child.metadata().ok()?))
        })
        .collect();
    children.sort_by(|(a, _, a_meta), (b, _, b_meta)| {
        gix::objs::tree::name_order(a, a_meta.is_dir(), b, b_meta.is_dir())
    });
    children
}
