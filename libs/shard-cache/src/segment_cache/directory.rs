//! Inspects the cache directory, which has one subdirectory per generation and shard.

use super::{CacheError, Key, checksums, error::disk};
use ax_model::{Generation, SegmentId, ShardId};
use std::{
    fs, io,
    path::{Path, PathBuf},
};

/// Lists the complete segments with their sizes, and deletes all other files except their checksums.
pub(super) fn scan(root: &Path) -> Result<Vec<(Key, u64)>, CacheError> {
    let mut found = Vec::new();
    for (generation, dir) in numbered(root, 'g')? {
        for (shard, dir) in numbered(&dir, 's')? {
            for file in entries(&dir)? {
                if file.extension().is_some_and(|it| it == checksums::EXTENSION)
                    && file.with_extension("seg").exists()
                {
                    continue;
                }
                let Some(id) = segment_id(&file) else {
                    fs::remove_file(&file).map_err(disk(&file))?; // a download or a partial file
                    continue;
                };
                let key = Key { generation: Generation(generation), shard: ShardId(shard), id };
                found.push((key, fs::metadata(&file).map_err(disk(&file))?.len()));
            }
        }
    }
    Ok(found)
}

/// Returns the free space on the disk that holds `dir`.
pub(super) fn free_bytes(dir: &Path) -> Result<u64, CacheError> {
    let facts = nix::sys::statvfs::statvfs(dir).map_err(io::Error::from).map_err(disk(dir))?;
    let free = u128::from(facts.blocks_available()) * u128::from(facts.fragment_size());
    Ok(u64::try_from(free).unwrap_or(u64::MAX))
}

/// Creates the directory that holds `file`.
pub(super) fn create_parent(file: &Path) -> Result<(), CacheError> {
    file.parent().map_or(Ok(()), |dir| fs::create_dir_all(dir).map_err(disk(dir)))
}

/// Lists the subdirectories whose names are `letter` followed by a number.
fn numbered(dir: &Path, letter: char) -> Result<Vec<(u32, PathBuf)>, CacheError> {
    let number = |path: &PathBuf| {
        path.file_name()?.to_str()?.strip_prefix(letter)?.parse().ok().filter(|_| path.is_dir())
    };
    Ok(entries(dir)?.into_iter().filter_map(|path| Some((number(&path)?, path))).collect())
}

fn entries(dir: &Path) -> Result<Vec<PathBuf>, CacheError> {
    let read = fs::read_dir(dir).map_err(disk(dir))?;
    read.map(|entry| Ok(entry.map_err(disk(dir))?.path())).collect()
}

fn segment_id(path: &Path) -> Option<SegmentId> {
    let id = path.file_name()?.to_str()?.strip_suffix(".seg")?;
    Some(SegmentId(id.to_owned()))
}
