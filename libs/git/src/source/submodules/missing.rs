//! Detects when a missing submodule becomes available locally.

use std::{
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

/// A directory where a submodule, or its commit, is missing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MissingSubmodule {
    git_dir: PathBuf,
    seen: [Option<[i64; 5]>; 2],
}

impl MissingSubmodule {
    /// Records the current state of the directory.
    pub fn new(git_dir: PathBuf) -> Self {
        let seen = look(&git_dir);
        Self { git_dir, seen }
    }

    /// Checks whether anything has since been fetched or checked out in the directory.
    pub fn has_changed(&self) -> bool {
        look(&self.git_dir) != self.seen
    }
}

/// Returns the times and sizes of the files that git writes on fetch and on checkout.
fn look(git_dir: &Path) -> [Option<[i64; 5]>; 2] {
    ["FETCH_HEAD", "HEAD"].map(|name| {
        let found = std::fs::metadata(git_dir.join(name)).ok()?;
        let size = i64::try_from(found.len()).unwrap_or(i64::MAX);
        let inode = found.ino().cast_signed();
        Some([found.ctime(), found.ctime_nsec(), found.mtime_nsec(), size, inode])
    })
}
