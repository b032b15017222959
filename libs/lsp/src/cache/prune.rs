//! Limits the age and the size of the cache.

use super::{ENTRY_OVERHEAD_BYTES, ORIGIN_FILE, TEMPORARY_PREFIX, is_key};
use std::{
    collections::HashSet,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};
use walkdir::WalkDir;

/// Unused copies expire, also because the user may have lost access to their repository.
pub const MAX_AGE: Duration = Duration::from_secs(7 * 24 * 3600);
/// A temporary directory of this age belongs to a process that has crashed.
const MAX_TEMPORARY_AGE: Duration = Duration::from_secs(3600);

/// Deletes entries until the rest fit in `max_bytes`. A directory without an origin is not an entry,
/// whatever its name. Errors are ignored, because another process may be pruning too.
pub fn prune(root: &Path, max_bytes: u64, in_use: &HashSet<PathBuf>) {
    let mut entries = Vec::new();
    for child in fs::read_dir(root).into_iter().flatten().flatten() {
        let (name, path) = (child.file_name().to_string_lossy().into_owned(), child.path());
        if is_key(&name) {
            entries.extend(age(&path.join(ORIGIN_FILE)).map(|age| (age, path)));
        } else if name.starts_with(TEMPORARY_PREFIX) && age(&path) > Some(MAX_TEMPORARY_AGE) {
            let _ = fs::remove_dir_all(path);
        }
    }
    entries.sort_by_key(|(age, path)| (!in_use.contains(path), *age));
    let mut total = 0;
    for (age, path) in entries {
        total += size(&path);
        if (total > max_bytes || age > MAX_AGE) && !in_use.contains(&path) {
            let _ = fs::remove_dir_all(path);
        }
    }
}

fn age(path: &Path) -> Option<Duration> {
    Some(fs::symlink_metadata(path).ok()?.modified().ok()?.elapsed().unwrap_or_default())
}

fn size(entry: &Path) -> u64 {
    let files = WalkDir::new(entry).into_iter().flatten().filter(|file| file.file_type().is_file());
    let lengths = files.filter_map(|file| Some(file.metadata().ok()?.len()));
    ENTRY_OVERHEAD_BYTES + lengths.sum::<u64>()
}
