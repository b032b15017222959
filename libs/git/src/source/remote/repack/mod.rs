//! Combines a mirror's loose objects and small packs into one pack, without the `git` program.
//!
//! A repack keeps unreachable objects too, because ingest diffs against commits that a force push
//! has dropped. A purge erases them by cloning again.
//!
//! A file is deleted only if a durable pack has all of its objects. A crash therefore leaves at
//! worst redundant files, which the next repack deletes.

mod pack_writer;
#[cfg(test)]
mod tests;

use super::ReadLock;
use gix::{
    ObjectId,
    odb::{loose, pack::Bundle},
};
use parking_lot::Mutex;
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    sync::atomic::AtomicBool,
};

/// Number of loose objects at which a repack is due.
const MAX_LOOSE: usize = 1024;
/// Number of small packs at which a repack is due.
const MAX_SMALL_PACKS: usize = 8;
/// A fetch that received a push tolerates this many times the limits, and leaves the work to a
/// later poll.
const PATIENCE_AFTER_PUSH: usize = 4;
/// A repack stops adding objects at this size, which bounds the delay of a push. Larger packs are
/// never rewritten.
const FULL_PACK_BYTES: u64 = 64 << 20;
/// Maximum number of loose objects in one repack. The remainder waits for the next fetch.
const LOOSE_PER_REPACK: usize = 20_000;
/// Number of files that are deleted while readers wait.
const DELETIONS_PER_LOCK: usize = 64;

/// Allows one repack at a time, so that repacks cannot occupy all fetch slots.
static RUNNING: Mutex<()> = Mutex::new(());

/// Repacks the mirror if that is due. The caller must hold the fetch lock. A failure is only logged,
/// because the mirror remains usable.
pub(super) fn repack_if_due(repo: &gix::Repository, has_received: bool, stop: &AtomicBool) {
    let patience = if has_received { PATIENCE_AFTER_PUSH } else { 1 };
    if is_due(repo.git_dir(), patience)
        && let Some(_running) = RUNNING.try_lock()
        && let Err(error) = repack(repo, stop)
    {
        tracing::warn!(mirror = %repo.git_dir().display(), %error, "cannot repack a mirror");
    }
}

/// Estimates the number of loose objects from one of their 256 directories, as `git gc --auto` does.
fn is_due(mirror: &Path, patience: usize) -> bool {
    let num_loose = 256 * fs::read_dir(mirror.join("objects/17")).map_or(0, Iterator::count);
    let is_small = |path: &&PathBuf| path.metadata().is_ok_and(|file| file.len() < FULL_PACK_BYTES);
    let num_small = pack_files(mirror).unwrap_or_default().iter().filter(is_small).count();
    num_loose >= MAX_LOOSE * patience || num_small >= MAX_SMALL_PACKS * patience
}

fn repack(repo: &gix::Repository, stop: &AtomicBool) -> io::Result<()> {
    // If readers keep the files of an earlier repack, another pack would only add a third copy.
    if !delete_redundant(repo)? {
        return Ok(());
    }
    let (mut packs, loose) = (open_packs(repo)?, list_loose(repo)?);
    packs.retain(|pack| (pack.pack.data_len() as u64) < FULL_PACK_BYTES);
    if packs.len() < MAX_SMALL_PACKS {
        packs.clear();
    }
    if !packs.is_empty() || !loose.is_empty() {
        pack_writer::write(repo, &packs, &loose, stop)?;
        delete_redundant(repo)?;
    }
    Ok(())
}

/// Deletes the loose objects that are in a pack, and the packs that are contained in another.
/// Returns false if a reader has interrupted this.
fn delete_redundant(repo: &gix::Repository) -> io::Result<bool> {
    let (mut packs, mut files) = (open_packs(repo)?, Vec::new());
    packs.sort_by_key(|pack| pack.index.num_objects());
    for (place, pack) in packs.iter().enumerate() {
        let has_all = |other: &Bundle| pack.index.iter().all(|entry| contains(other, &entry.oid));
        if packs[place + 1..].iter().any(has_all) {
            // The index goes first, because readers find a pack by its index.
            files.extend(["idx", "keep", "pack"].map(|kind| pack.pack.path().with_extension(kind)));
        }
    }
    let unindexed = pack_files(repo.git_dir())?.into_iter();
    files.extend(unindexed.filter(|path| !path.with_extension("idx").exists()));
    let (store, mut loose) = (loose_store(repo), list_loose(repo)?);
    loose.retain(|id| packs.iter().any(|pack| contains(pack, id)));
    files.extend(loose.iter().map(|id| store.object_path(id)));
    if files.is_empty() {
        return Ok(true);
    }
    // A fetch does not flush its pack, and a repack may have crashed before it flushed the directory.
    for path in packs.iter().flat_map(|pack| [pack.pack.path(), pack.index.path()]) {
        File::open(path)?.sync_all()?;
    }
    File::open(repo.git_dir().join("objects/pack"))?.sync_all()?;
    for batch in files.chunks(DELETIONS_PER_LOCK) {
        let Some(_lock) = ReadLock::exclusive(repo.git_dir()) else { return Ok(false) };
        for path in batch {
            ignore_missing(fs::remove_file(path))?;
        }
    }
    Ok(true)
}

fn contains(pack: &Bundle, id: &gix::oid) -> bool {
    pack.index.lookup(id).is_some()
}

/// Opens the packs that have an index, smallest first.
fn open_packs(repo: &gix::Repository) -> io::Result<Vec<Bundle>> {
    let indexes = pack_files(repo.git_dir())?.into_iter().map(|path| path.with_extension("idx"));
    let open = |index: PathBuf| Bundle::at(index, repo.object_hash()).map_err(io::Error::other);
    let mut packs =
        indexes.filter(|index| index.exists()).map(open).collect::<io::Result<Vec<_>>>()?;
    packs.sort_by_key(|pack| pack.pack.data_len());
    Ok(packs)
}

fn pack_files(mirror: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(mirror.join("objects/pack"))?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "pack"));
    Ok(paths)
}

fn list_loose(repo: &gix::Repository) -> io::Result<Vec<ObjectId>> {
    loose_store(repo).iter().take(LOOSE_PER_REPACK).map(|id| id.map_err(io::Error::other)).collect()
}

fn loose_store(repo: &gix::Repository) -> loose::Store {
    loose::Store::at(repo.git_dir().join("objects"), repo.object_hash())
}

fn ignore_missing(result: io::Result<()>) -> io::Result<()> {
    result
        .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}
