//! Stops a repack from deleting files while a request reads the mirror.
//!
//! gix checks that a loose object exists, and then reads it. If the file is deleted in between, it
//! reports the object as missing, although a pack has it.

use std::{
    fs::{File, TryLockError},
    path::Path,
};

/// An advisory lock on a mirror's objects. It has no effect if the file system cannot lock a directory.
pub struct ReadLock(Option<File>);

impl ReadLock {
    /// Locks the mirror for reading. Waits only while one batch of files is deleted. Blocking.
    pub fn acquire(mirror: &Path) -> Self {
        Self(File::open(mirror.join("objects")).ok().filter(|file| file.lock_shared().is_ok()))
    }

    /// Excludes readers. Returns `None` if there is a reader, because waiting would delay a push.
    pub(super) fn exclusive(mirror: &Path) -> Option<Self> {
        let file = File::open(mirror.join("objects")).ok()?;
        match file.try_lock() {
            Ok(()) => Some(Self(Some(file))),
            Err(TryLockError::WouldBlock) => None,
            Err(TryLockError::Error(_)) => Some(Self(None)),
        }
    }
}

impl Drop for ReadLock {
    fn drop(&mut self) {
        // Closing is not enough: a child process shares the lock between its fork and its exec.
        _ = self.0.as_ref().map(File::unlock);
    }
}
