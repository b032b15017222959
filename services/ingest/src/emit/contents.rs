//! Reads file contents from git or from a plain directory.

use ax_git::{
    source::directory::{self, LiveFiles},
    tree_diff::{Item, read_verified},
};
use ax_model::{FileKind, SkipReason};
use gix::{ObjectId, bstr::BStr, objs::Kind};
use std::{path::PathBuf, sync::Arc};

/// Content of one tree entry.
pub enum Raw {
    /// Bytes to classify.
    Bytes {
        /// Object ID of the bytes.
        id: ObjectId,
        /// The bytes as stored.
        bytes: Vec<u8>,
    },
    /// The entry was skipped without being read.
    Skipped {
        /// Object ID of the entry.
        id: ObjectId,
        /// Reason for skipping the entry.
        reason: SkipReason,
        /// Size in bytes, or zero if unknown.
        num_bytes: u64,
    },
    /// The file was deleted from its directory after the scan.
    Gone,
    /// The whole repository has disappeared, so the blob itself may be intact.
    Vanished,
}

/// A per-thread reader of tree entries.
pub struct Contents {
    repo: gix::Repository,
    git_dir: PathBuf,
    files: Option<Arc<LiveFiles>>,
    max_file_bytes: u64,
}

impl Contents {
    /// Creates a reader for `files` if given, or else for the object database of `repo`. `git_dir`
    /// is used to check whether the repository still exists.
    pub fn new(
        repo: gix::Repository,
        git_dir: PathBuf,
        files: Option<Arc<LiveFiles>>,
        max_file_bytes: u64,
    ) -> Self {
        Self { repo, git_dir, files, max_file_bytes }
    }

    /// Returns the path of the repository.
    pub fn place(&self) -> String {
        self.git_dir.display().to_string()
    }

    /// Checks whether the contents of old states can still be read.
    pub fn has_history(&self) -> bool {
        self.files.is_none()
    }

    /// Estimates the memory needed to read the entry, in bytes.
    pub fn size(&self, path: &BStr, item: &Item) -> u64 {
        if matches!(item.kind, FileKind::Symlink | FileKind::Submodule) {
            return 0;
        }
        let size = match &self.files {
            Some(files) => files.size(path),
            None => self.repo.find_header(item.id).ok().map(|header| header.size()),
        };
        size.filter(|size| *size <= self.max_file_bytes).unwrap_or(0)
    }

    /// Reads the entry.
    pub fn read(&self, path: &BStr, item: &Item) -> Raw {
        self.read_up_to(path, item, self.max_file_bytes)
    }

    /// Reads the entry with a different size limit, in bytes.
    pub fn read_up_to(&self, path: &BStr, item: &Item, max_file_bytes: u64) -> Raw {
        let skipped = |reason| Raw::Skipped { id: item.id, reason, num_bytes: 0 };
        match item.kind {
            FileKind::Symlink => skipped(SkipReason::Symlink),
            FileKind::Submodule => skipped(SkipReason::Submodule),
            FileKind::Regular | FileKind::Executable => match &self.files {
                Some(files) => self.read_live(files, path, item.id, max_file_bytes),
                None => self.read_blob(item.id, max_file_bytes),
            },
        }
    }

    fn read_blob(&self, id: ObjectId, max_file_bytes: u64) -> Raw {
        let unreadable = |why: String| {
            if !self.git_dir.join("HEAD").exists() {
                return Raw::Vanished;
            }
            tracing::warn!(%id, why, "cannot read blob");
            Raw::Skipped { id, reason: SkipReason::Unreadable, num_bytes: 0 }
        };
        match self.repo.find_header(id) {
            Ok(header) if header.size() > max_file_bytes => {
                let num_bytes = header.size();
                return Raw::Skipped { id, reason: SkipReason::TooLarge, num_bytes };
            }
            Ok(_) => {}
            Err(error) => return unreadable(error.to_string()),
        }
        match read_verified(&self.repo, id, Kind::Blob) {
            Ok(bytes) => Raw::Bytes { id, bytes },
            Err(error) => unreadable(error.reason),
        }
    }

    fn read_live(
        &self,
        files: &LiveFiles,
        path: &BStr,
        scanned: ObjectId,
        max_file_bytes: u64,
    ) -> Raw {
        match files.read(path, scanned, max_file_bytes) {
            directory::Read::Bytes(bytes, id) => Raw::Bytes { id, bytes },
            directory::Read::TooLarge(num_bytes) => {
                let id = directory::id_of_size(num_bytes);
                Raw::Skipped { id, reason: SkipReason::TooLarge, num_bytes }
            }
            directory::Read::Unreadable => {
                let id = ObjectId::Sha1(directory::UNREADABLE);
                Raw::Skipped { id, reason: SkipReason::Unreadable, num_bytes: 0 }
            }
            directory::Read::Gone => Raw::Gone,
        }
    }
}
