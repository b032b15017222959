//! A read-only tantivy directory whose files are sections of a segment.

use crate::{
    EngineError,
    layout::{
        format::{INDEX_PREFIX, is_read_in_parts},
        sections::Sections,
    },
};
use std::{io, path::Path, sync::Arc};
use tantivy::directory::{
    Directory, DirectoryLock, FileHandle, Lock, WatchCallback, WatchHandle, WritePtr,
    error::{DeleteError, LockError, OpenReadError, OpenWriteError},
};

/// Exposes the sections whose names start with `index/` as files.
#[derive(Debug, Clone)]
pub(super) struct SectionDirectory(Arc<Sections>);

impl SectionDirectory {
    pub(super) fn new(sections: Sections) -> Self {
        Self(Arc::new(sections))
    }

    /// Returns the name of the section that holds a file.
    fn section(&self, path: &Path) -> Result<String, OpenReadError> {
        let name = path.to_str().map(|name| format!("{INDEX_PREFIX}{name}"));
        let name = name.filter(|name| self.0.has(name));
        name.ok_or_else(|| OpenReadError::FileDoesNotExist(path.to_owned()))
    }
}

fn unreadable(path: &Path) -> impl FnOnce(EngineError) -> OpenReadError {
    move |error| OpenReadError::wrap_io_error(io::Error::other(error), path.to_owned())
}

fn read_only() -> io::Error {
    io::Error::new(io::ErrorKind::ReadOnlyFilesystem, "segments are read-only")
}

impl Directory for SectionDirectory {
    fn get_file_handle(&self, path: &Path) -> Result<Arc<dyn FileHandle>, OpenReadError> {
        let name = self.section(path)?;
        if is_read_in_parts(&name) {
            return Ok(Arc::new(self.0.lazy(&name).map_err(unreadable(path))?));
        }
        Ok(Arc::new(self.0.get(&name).map_err(unreadable(path))?))
    }

    fn exists(&self, path: &Path) -> Result<bool, OpenReadError> {
        Ok(self.section(path).is_ok())
    }

    fn atomic_read(&self, path: &Path) -> Result<Vec<u8>, OpenReadError> {
        Ok(self.0.get(&self.section(path)?).map_err(unreadable(path))?.to_vec())
    }

    fn delete(&self, path: &Path) -> Result<(), DeleteError> {
        Err(DeleteError::IoError { io_error: Arc::new(read_only()), filepath: path.to_owned() })
    }

    fn open_write(&self, path: &Path) -> Result<WritePtr, OpenWriteError> {
        Err(OpenWriteError::wrap_io_error(read_only(), path.to_owned()))
    }

    fn atomic_write(&self, _: &Path, _: &[u8]) -> io::Result<()> {
        Err(read_only())
    }

    fn sync_directory(&self) -> io::Result<()> {
        Ok(())
    }

    fn acquire_lock(&self, _: &Lock) -> Result<DirectoryLock, LockError> {
        Ok(DirectoryLock::from(Box::new(())))
    }

    fn watch(&self, _: WatchCallback) -> tantivy::Result<WatchHandle> {
        Ok(WatchHandle::empty())
    }
}
