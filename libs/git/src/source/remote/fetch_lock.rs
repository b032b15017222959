//! Gives one fetch exclusive access to a mirror, and cleans up after a fetch that crashed.
//!
//! Git locks a ref by creating a `.lock` file. If the process dies, the file stays and blocks every
//! later update. The operating system releases an advisory lock when its process dies, so the
//! holder of that lock knows that all `.lock` files are stale.

use std::{
    fs::{self, File, TryLockError},
    io,
    os::unix::ffi::OsStrExt,
    path::Path,
};

/// An advisory lock on a mirror's directory.
pub(super) struct FetchLock(File);

impl FetchLock {
    /// Locks the mirror, and deletes stale lock files and incomplete downloads. Returns `None` if
    /// another fetch holds the lock.
    pub fn acquire(mirror: &Path) -> io::Result<Option<Self>> {
        let lock = Self(File::open(mirror)?);
        match lock.0.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Ok(None),
            // Some network file systems cannot lock a directory. The repository's worker still
            // runs only one fetch at a time.
            Err(TryLockError::Error(error)) => tracing::debug!(%error, "cannot lock the mirror"),
        }
        for directory in ["", "objects", "objects/pack"] {
            remove_stale_files(&mirror.join(directory), false)?;
        }
        remove_stale_files(&mirror.join("refs"), true)?;
        Ok(Some(lock))
    }
}

impl Drop for FetchLock {
    fn drop(&mut self) {
        // Closing is not enough: a child process shares the lock between its fork and its exec.
        _ = self.0.unlock();
    }
}

/// Deletes lock files and gix's temporary files. Git forbids both name patterns for refs.
fn remove_stale_files(directory: &Path, recursive: bool) -> io::Result<()> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        entries => entries?,
    };
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name();
        if entry.file_type()?.is_dir() {
            if recursive {
                remove_stale_files(&entry.path(), true)?;
            }
        } else if name.as_bytes().ends_with(b".lock") || name.as_bytes().starts_with(b".tmp") {
            tracing::info!(path = %entry.path().display(), "deleting a file of an interrupted fetch");
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_a_running_fetch_are_not_deleted() {
        let mirror = tempfile::tempdir().unwrap();
        let running = FetchLock::acquire(mirror.path()).unwrap().unwrap();
        let ref_lock = mirror.path().join("packed-refs.lock");
        fs::write(&ref_lock, "").unwrap();
        assert!(FetchLock::acquire(mirror.path()).unwrap().is_none());
        assert!(ref_lock.exists());

        drop(running);
        assert!(FetchLock::acquire(mirror.path()).unwrap().is_some());
        assert!(!ref_lock.exists());
    }
}
