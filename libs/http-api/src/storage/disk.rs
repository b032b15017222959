//! Measures the disk space that each part of the data directory occupies.

use ax_api::storage::{DiskPartBody, DiskUsageBody};
use std::{
    collections::HashSet,
    fs::{self, Metadata},
    io::{self, ErrorKind},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

/// The unit of `st_blocks`, which does not depend on the file system's block size.
const BLOCK_BYTES: u64 = 512;

/// A node's data directory and its named parts. Files outside all parts are reported as `other`.
#[derive(Debug, Clone)]
pub struct DataDirectory {
    root: PathBuf,
    /// The name of each part, and its path relative to `root`.
    parts: Vec<(&'static str, PathBuf)>,
}

impl DataDirectory {
    /// Describes a directory that has no named parts yet.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into(), parts: Vec::new() }
    }

    /// Names a file or directory, which need not exist. It is ignored unless `path` is below the
    /// root. A file with hard links in several parts belongs to the part that was added first.
    pub fn with_part(mut self, name: &'static str, path: &Path) -> Self {
        if let Ok(relative) = path.strip_prefix(&self.root)
            && !relative.as_os_str().is_empty()
        {
            self.parts.push((name, relative.to_owned()));
        }
        self
    }

    /// Walks the directory, without following symbolic links inside it. This call blocks.
    pub(super) fn measure(&self) -> io::Result<DiskUsageBody> {
        let root = fs::canonicalize(&self.root)?; // the root itself may be a symbolic link
        let file_system = nix::sys::statvfs::statvfs(&root).map_err(io::Error::from)?;
        let to_bytes = |num_blocks: u128| {
            u64::try_from(num_blocks * u128::from(file_system.fragment_size())).unwrap_or(u64::MAX)
        };
        let parts = self.measure_parts(&root)?;
        Ok(DiskUsageBody {
            capacity_bytes: to_bytes(u128::from(file_system.blocks())),
            available_bytes: to_bytes(u128::from(file_system.blocks_available())),
            used_bytes: parts.iter().map(|part| part.bytes).sum(),
            parts,
            ..DiskUsageBody::default()
        })
    }

    fn measure_parts(&self, root: &Path) -> io::Result<Vec<DiskPartBody>> {
        let mut parts: Vec<(&str, PathBuf)> =
            self.parts.iter().map(|(name, path)| (*name, root.join(path))).collect();
        parts.push(("other", root.to_owned()));
        let mut walk = Walk {
            part_paths: parts.iter().map(|(_, path)| path.clone()).collect(),
            seen_links: HashSet::new(),
        };
        let mut measured = Vec::new();
        for (name, path) in parts {
            measured.push(DiskPartBody { name: name.to_owned(), bytes: walk.measure(path)? });
        }
        Ok(measured)
    }
}

/// One pass over the data directory.
struct Walk {
    /// The walk of one part does not enter another part.
    part_paths: Vec<PathBuf>,
    /// The device and inode numbers of the hard-linked files that have been counted.
    seen_links: HashSet<(u64, u64)>,
}

impl Walk {
    /// Returns the bytes allocated to `start` and everything below it.
    fn measure(&mut self, start: PathBuf) -> io::Result<u64> {
        let (mut num_bytes, mut pending) = (0, vec![start]);
        while let Some(path) = pending.pop() {
            let Some(metadata) = unless_skipped(fs::symlink_metadata(&path))? else { continue };
            num_bytes += self.count_once(&metadata);
            if metadata.is_dir() {
                let children = list_children(&path)?.into_iter();
                pending.extend(children.filter(|child| !self.part_paths.contains(child)));
            }
        }
        Ok(num_bytes)
    }

    fn count_once(&mut self, metadata: &Metadata) -> u64 {
        let is_linked = !metadata.is_dir() && metadata.nlink() > 1;
        let is_repeat = is_linked && !self.seen_links.insert((metadata.dev(), metadata.ino()));
        if is_repeat { 0 } else { metadata.blocks() * BLOCK_BYTES }
    }
}

fn list_children(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut children = Vec::new();
    for entry in unless_skipped(fs::read_dir(directory))?.into_iter().flatten() {
        children.extend(unless_skipped(entry)?.map(|entry| entry.path()));
    }
    Ok(children)
}

/// Returns `None` for a path that was deleted or replaced during the walk, or that belongs to
/// another user, such as `lost+found` at the root of a volume.
fn unless_skipped<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    result.map(Some).or_else(|error| match error.kind() {
        ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::PermissionDenied => Ok(None),
        _ => Err(error),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{io::Write as _, os::unix::fs::symlink};

    const MB: u64 = 1 << 20;

    /// Writes and syncs incompressible data, so that every file system allocates space for it.
    fn write(path: &Path, megabytes: u64) {
        let hash = |number: u64| ax_model::ContentHash::of(&number.to_le_bytes()).0;
        let data: Vec<u8> = (0..megabytes * MB / 32).flat_map(hash).collect();
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        let mut file = fs::File::create(path).unwrap();
        file.write_all(&data).unwrap();
        file.sync_all().unwrap();
    }

    /// Returns the whole megabytes in the parts `query`, `indexer` and `other`.
    fn megabytes(root: &Path) -> Vec<u64> {
        let directory = DataDirectory::new(root)
            .with_part("segment cache", &root.join("query"))
            .with_part("indexer scratch", &root.join("indexer"));
        directory.measure().unwrap().parts.iter().map(|part| part.bytes / MB).collect()
    }

    #[test]
    fn hard_linked_file_belongs_to_the_first_part() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path();
        write(&root.join("indexer/0/a.seg"), 2);
        write(&root.join("indexer/0/b.seg"), 1);
        write(&root.join("compiled/plugin"), 3);
        fs::create_dir(root.join("query")).unwrap();
        fs::hard_link(root.join("indexer/0/a.seg"), root.join("query/a.seg")).unwrap();
        assert_eq!(megabytes(root), [2, 1, 3]);
    }

    #[test]
    fn only_the_root_may_be_a_symbolic_link() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        write(&path("outside/file"), 2);
        write(&path("data/query/a.seg"), 1);
        symlink(path("outside/file"), path("data/query/b.seg")).unwrap();
        symlink(path("outside"), path("data/indexer")).unwrap();
        symlink(path("data"), path("data/loop")).unwrap();
        symlink(path("data"), path("link")).unwrap();
        assert_eq!(megabytes(&path("link")), [1, 0, 0]);
    }

    #[test]
    fn holes_in_a_sparse_file_are_not_counted() {
        let folder = tempfile::tempdir().unwrap();
        fs::File::create(folder.path().join("sparse")).unwrap().set_len(64 * MB).unwrap();
        assert_eq!(megabytes(folder.path()), [0, 0, 0]);
    }

    #[test]
    fn vanished_path_is_skipped_but_missing_root_is_an_error() {
        let folder = tempfile::tempdir().unwrap();
        let gone = folder.path().join("gone");
        let mut walk = Walk { part_paths: Vec::new(), seen_links: HashSet::new() };
        assert_eq!(walk.measure(gone.clone()).unwrap(), 0);
        assert!(list_children(&gone).unwrap().is_empty());
        assert!(DataDirectory::new(gone).measure().is_err());
    }

    #[test]
    fn part_that_is_not_below_the_root_is_ignored() {
        let directory = DataDirectory::new("/data")
            .with_part("outside", Path::new("/data-store"))
            .with_part("root", Path::new("/data"));
        assert!(directory.parts.is_empty());
    }
}
