//! Access to the log file. The file is reopened after a failed read or a full disk. After any other
//! write failure, all further calls fail.

use crate::LogError;
use redb::{Database, DatabaseError, ReadTransaction, ReadableDatabase, WriteTransaction};
use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The database file that backs a log.
#[derive(Debug)]
pub(super) struct Disk {
    path: PathBuf,
    cache_bytes: usize,
    /// Device and inode of the opened file, used to detect that `path` was replaced. The lock is
    /// held during each write, so that no write goes to a file that is being rewritten.
    inode: Mutex<(u64, u64)>,
    state: Mutex<State>,
}

#[derive(Debug)]
enum State {
    Open(Arc<Database>),
    /// The last transaction hit a full disk or a read error. The next caller reopens the file.
    Closed,
    /// A write or the file itself was lost. Holds the reason.
    Dead(String),
}

impl Disk {
    /// Opens the file at `path`, or durably creates it and its directory.
    pub fn open(path: &Path, cache_bytes: usize) -> Result<Self, LogError> {
        let folder = parent_dir(path);
        fs::create_dir_all(folder).map_err(|error| io_error(folder, &error))?;
        let database =
            builder(cache_bytes).create(path).map_err(|error| cannot_open(path, error))?;
        let _ = fs::remove_file(rewrite_path(path)); // May be left over from a crash during `rewrite`.
        let inode = Mutex::new(sync_name(path)?);
        let state = Mutex::new(State::Open(Arc::new(database)));
        Ok(Self { path: path.to_owned(), cache_bytes, inode, state })
    }

    /// Runs `work` in a read transaction.
    pub fn read<T>(
        &self,
        work: impl FnOnce(&ReadTransaction) -> Result<T, redb::Error>,
    ) -> Result<T, LogError> {
        let database = self.database()?;
        let outcome = database.begin_read().map_err(redb::Error::from).and_then(|txn| work(&txn));
        outcome.map_err(|error| self.failed(&database, &error, false))
    }

    /// Runs `work` in a write transaction, and commits it atomically and durably.
    pub fn write<T>(
        &self,
        work: impl FnOnce(&WriteTransaction) -> Result<T, redb::Error>,
    ) -> Result<T, LogError> {
        let inode = self.inode.lock().unwrap_or_else(PoisonError::into_inner);
        let database = self.database()?;
        match transact(&database, work) {
            Ok(value) => self.check_in_place(*inode).map(|()| value),
            Err(error) => Err(self.failed(&database, &error, true)),
        }
    }

    /// Replaces the file with a new one populated by `copy`, blocking writes in the meantime. If
    /// the copy fails or the process crashes, the old file stays in use.
    pub fn rewrite(
        &self,
        copy: impl FnOnce(&ReadTransaction, &WriteTransaction) -> Result<(), redb::Error>,
    ) -> Result<(), LogError> {
        let mut inode = self.inode.lock().unwrap_or_else(PoisonError::into_inner);
        self.check_in_place(*inode)?;
        let (old, path) = (self.database()?, rewrite_path(&self.path));
        let replace = || -> Result<Database, redb::Error> {
            let (from, new) = (old.begin_read()?, builder(self.cache_bytes).create(&path)?);
            transact(&new, |to| copy(&from, to))?;
            fs::set_permissions(&path, fs::metadata(&self.path)?.permissions())?;
            fs::rename(&path, &self.path)?;
            Ok(new)
        };
        let new = replace().map_err(|error| {
            let _ = fs::remove_file(&path);
            LogError::Storage(format!("{}: {error}", path.display()))
        })?;
        *inode = sync_name(&self.path).inspect_err(|error| {
            *self.lock() = State::Dead(error.to_string());
        })?;
        *self.lock() = State::Open(Arc::new(new));
        Ok(())
    }

    /// Returns the space that the file occupies on the disk.
    pub fn num_bytes(&self) -> Result<u64, LogError> {
        let facts = fs::metadata(&self.path).map_err(|error| io_error(&self.path, &error))?;
        Ok(facts.blocks() * 512)
    }

    /// Checks whether a copy of the file would leave as much space free as the copy occupies.
    pub fn has_room_for_copy(&self, copy_bytes: u64) -> bool {
        nix::sys::statvfs::statvfs(&self.path).is_ok_and(|facts| {
            let free = u128::from(facts.blocks_available()) * u128::from(facts.fragment_size());
            free >= 2 * u128::from(copy_bytes)
        })
    }

    fn database(&self) -> Result<Arc<Database>, LogError> {
        let mut state = self.lock();
        match &*state {
            State::Open(database) => Ok(database.clone()),
            State::Dead(why) => Err(LogError::Storage(why.clone())),
            State::Closed => {
                // Use `open`, not `create`: a deleted file must not be recreated as an empty log.
                let database = builder(self.cache_bytes).open(&self.path);
                let database = database.map_err(|error| self.not_yet(error))?;
                let database = Arc::new(database);
                *state = State::Open(database.clone());
                Ok(database)
            }
        }
    }

    /// Converts an error from reopening the file. The error is transient if a reader still holds
    /// the old handle and its lock.
    fn not_yet(&self, error: DatabaseError) -> LogError {
        match error {
            DatabaseError::DatabaseAlreadyOpen => {
                LogError::Unavailable("the log is being reopened after a failed write".into())
            }
            error => cannot_open(&self.path, error),
        }
    }

    /// Converts a storage error, and marks the file as closed or dead if necessary.
    fn failed(&self, database: &Arc<Database>, error: &redb::Error, writing: bool) -> LogError {
        let next = match error {
            redb::Error::PreviousIo | redb::Error::DatabaseClosed => State::Closed,
            redb::Error::Io(io) if !writing || is_full(io.kind()) => State::Closed,
            redb::Error::Io(io) => State::Dead(format!(
                "a write failed ({io}); the state on disk is unknown until the process restarts"
            )),
            _ => return LogError::Storage(error.to_string()),
        };
        let mut state = self.lock();
        if matches!(&*state, State::Open(current) if Arc::ptr_eq(current, database)) {
            *state = next;
        }
        LogError::Storage(error.to_string())
    }

    /// Fails if the file was removed or replaced, because anything written to it would be lost.
    fn check_in_place(&self, expected: (u64, u64)) -> Result<(), LogError> {
        if inode(&self.path).is_ok_and(|found| found == expected) {
            return Ok(());
        }
        let why = format!("{} was removed or replaced while in use", self.path.display());
        *self.lock() = State::Dead(why.clone());
        Err(LogError::Storage(why))
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // The state is only ever replaced as a whole, so a poisoned lock is safe to use.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn transact<T>(
    database: &Database,
    work: impl FnOnce(&WriteTransaction) -> Result<T, redb::Error>,
) -> Result<T, redb::Error> {
    let mut txn = database.begin_write()?;
    // Quick repair costs a second flush per group commit. In return, startup after `kill -9` does
    // not have to scan the whole file.
    txn.set_quick_repair(true);
    let value = work(&txn)?;
    txn.commit()?;
    Ok(value)
}

fn builder(cache_bytes: usize) -> redb::Builder {
    let mut builder = Database::builder();
    builder.set_cache_size(cache_bytes);
    builder
}

fn is_full(kind: ErrorKind) -> bool {
    matches!(kind, ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge)
}

fn parent_dir(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Returns the temporary path at which [`Disk::rewrite`] builds the new file.
fn rewrite_path(path: &Path) -> PathBuf {
    path.with_extension("rewriting")
}

/// Syncs the file's directory entry to disk, and returns the file's device and inode.
fn sync_name(path: &Path) -> Result<(u64, u64), LogError> {
    let folder = parent_dir(path);
    let synced = File::open(folder).and_then(|folder| folder.sync_all());
    synced.map_err(|error| io_error(folder, &error))?;
    inode(path).map_err(|error| io_error(path, &error))
}

fn inode(path: &Path) -> std::io::Result<(u64, u64)> {
    let found = fs::metadata(path)?;
    Ok((found.dev(), found.ino()))
}

fn cannot_open(path: &Path, error: DatabaseError) -> LogError {
    match error {
        DatabaseError::DatabaseAlreadyOpen => LogError::Locked(path.display().to_string()),
        error => LogError::Storage(format!("{}: {error}", path.display())),
    }
}

fn io_error(path: &Path, error: &std::io::Error) -> LogError {
    LogError::Storage(format!("{}: {error}", path.display()))
}
