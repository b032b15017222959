//! Reads the current contents of files in a plain directory.

use super::listing::{ListedFile, Stamp};
use crate::{SourceError, content, error::explain, notebook};
use gix::{ObjectId, bstr::BStr, objs::Kind};
use std::{io::Read as _, os::unix::fs::OpenOptionsExt, path::Path};

/// Placeholder ID for unreadable tree entries. Git's null ID already means "no object".
pub const UNREADABLE: [u8; 20] = [0xff; 20];

/// Result of reading a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Read {
    /// The contents and their blob ID.
    Bytes(Vec<u8>, ObjectId),
    /// The file exceeds the size limit. Contains its size in bytes.
    TooLarge(u64),
    /// The file exists but cannot be read.
    Unreadable,
    /// The file no longer exists.
    Gone,
}

/// The properties of a file's contents that a listing stores.
#[derive(Debug, Clone, Copy)]
pub struct Summary {
    /// Blob ID of the contents.
    pub id: ObjectId,
    /// Size of the file's text, in bytes.
    pub text_bytes: u64,
    /// Whether the file's text is omitted.
    pub skipped: bool,
}

impl Summary {
    /// Summarises the file at `path`. Returns `None` if it no longer exists.
    pub fn new(path: &BStr, found: Read) -> Option<Self> {
        let skipped = |id| Self { id, text_bytes: 0, skipped: true };
        Some(match found {
            Read::Gone => return None,
            Read::Unreadable => skipped(ObjectId::Sha1(UNREADABLE)),
            Read::TooLarge(num_bytes) => skipped(id_of_size(num_bytes)),
            Read::Bytes(bytes, id) => match content::classify(bytes, None) {
                Ok(text) => {
                    let (text, _) = notebook::convert(path, text);
                    Self { id, text_bytes: text.bytes.len() as u64, skipped: false }
                }
                Err(_) => skipped(id),
            },
        })
    }

    /// Builds the file's entry in a listing. `stamp` must have been taken before the file was read.
    pub fn listed(&self, stamp: Stamp, reliable: bool) -> ListedFile {
        let Self { id, text_bytes, skipped } = *self;
        // Retry an unreadable file on the next scan, because it may become readable without its
        // stamp changing.
        let reliable = reliable && id != ObjectId::Sha1(UNREADABLE);
        ListedFile { stamp, id, text_bytes, skipped, reliable }
    }
}

/// Reads a file of at most `max_bytes`. Never follows a symlink, even if the path was a regular
/// file a moment ago, because the link could point outside the directory.
pub(super) fn read_file(path: &Path, max_bytes: u64) -> Read {
    let opened = std::fs::OpenOptions::new()
        .read(true)
        .custom_flags(nix::fcntl::OFlag::O_NOFOLLOW.bits() | nix::fcntl::OFlag::O_NONBLOCK.bits())
        .open(path);
    let file = match opened {
        Ok(file) => file,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Read::Gone,
        Err(_) => return Read::Unreadable,
    };
    let len = match file.metadata() {
        Ok(meta) if !meta.is_file() => return Read::Unreadable,
        Ok(meta) if meta.len() > max_bytes => return Read::TooLarge(meta.len()),
        Ok(meta) => meta.len(),
        Err(_) => return Read::Unreadable,
    };
    let mut bytes = Vec::with_capacity(usize::try_from(len).unwrap_or(0));
    match file.take(max_bytes.saturating_add(1)).read_to_end(&mut bytes) {
        Ok(_) if bytes.len() as u64 > max_bytes => Read::TooLarge(bytes.len() as u64), // still growing
        Ok(_) => blob_id(&bytes).map_or(Read::Unreadable, |id| Read::Bytes(bytes, id)),
        Err(_) => Read::Unreadable,
    }
}

/// Computes the git blob ID of `bytes`.
pub(super) fn blob_id(bytes: &[u8]) -> Option<ObjectId> {
    gix::objs::compute_hash(gix::hash::Kind::Sha1, Kind::Blob, bytes)
        .inspect_err(|error| tracing::warn!(reason = explain(error), "cannot hash a file"))
        .ok()
}

/// Returns a placeholder ID for a file that is too large to read. The ID changes with the size.
pub fn id_of_size(num_bytes: u64) -> ObjectId {
    blob_id(format!("too large: {num_bytes} bytes").as_bytes())
        .unwrap_or(ObjectId::Sha1(UNREADABLE))
}

/// Converts an I/O error on the listing.
pub fn disk(error: std::io::Error) -> SourceError {
    SourceError::Disk(error.to_string())
}
