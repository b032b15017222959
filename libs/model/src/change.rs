//! A change to one document key, as carried by the change stream.

use crate::{DocKey, RepositoryInfo};
use bytes::Bytes;
use std::fmt;

/// The git object ID of a file's contents (20 or 32 bytes).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct BlobId(pub Vec<u8>);

impl fmt::Display for BlobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // This runs for every file in a response, and `hex::encode` works one character at a time.
        self.0.chunks(32).try_for_each(|bytes| {
            let digits = &mut [0; 64][..2 * bytes.len()];
            hex::encode_to_slice(bytes, digits).map_err(|_| fmt::Error)?;
            f.write_str(str::from_utf8(digits).map_err(|_| fmt::Error)?)
        })
    }
}

/// The type of a git tree entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum FileKind {
    /// An ordinary file.
    #[default]
    Regular,
    /// A file with the executable bit set.
    Executable,
    /// A symbolic link.
    Symlink,
    /// A reference to a commit in another repository.
    Submodule,
}

/// The reason a file's text is not searchable. Its path is still searchable, and the API lists the
/// file with this reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SkipReason {
    /// A binary file: it has NUL bytes near the start and no known encoding.
    Binary,
    /// The file exceeds the configured size limit.
    TooLarge,
    /// A symbolic link; its target is searchable at its own path.
    Symlink,
    /// A submodule; register its repository to search it.
    Submodule,
    /// A Git LFS pointer whose content is not in the object database.
    LfsPointer,
    /// The file is declared as UTF-16 or another encoding, but is not valid in that encoding.
    Undecodable,
    /// The object is missing or corrupt in the repository.
    Unreadable,
    /// A filter excluded the file.
    Filtered,
    /// A filter failed while processing the file.
    FilterFailed,
}

impl SkipReason {
    /// All reasons, ordered by wire number.
    pub const ALL: [Self; 9] = [
        Self::Binary,
        Self::TooLarge,
        Self::Symlink,
        Self::Submodule,
        Self::LfsPointer,
        Self::Undecodable,
        Self::Unreadable,
        Self::Filtered,
        Self::FilterFailed,
    ];

    /// Returns the stable name used in the API, in metrics and on the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Binary => "binary",
            Self::TooLarge => "too-large",
            Self::Symlink => "symlink",
            Self::Submodule => "submodule",
            Self::LfsPointer => "lfs-pointer",
            Self::Undecodable => "undecodable",
            Self::Unreadable => "unreadable",
            Self::Filtered => "filtered",
            Self::FilterFailed => "filter-failed",
        }
    }
}

impl fmt::Display for SkipReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A blob that is too large for the stream, and is stored in the object store under its hash.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct StoredBlob {
    /// The BLAKE3 hash of the bytes, which is both the object's name and its checksum.
    pub hash: [u8; 32],
    /// Length in bytes.
    pub num_bytes: u64,
}

/// The location of a file version's text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Content {
    /// The text is in the change itself, as UTF-8. Ingest converts other encodings.
    Inline(Bytes),
    /// The text is in the object store.
    Stored(StoredBlob),
    /// The text was skipped, for the given reason.
    Skipped(SkipReason),
}

/// One distinct blob at a path, with the branches that contain it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileVersion {
    /// The git blob ID, before any encoding conversion.
    pub blob: BlobId,
    /// The branches that have this blob at this path, sorted.
    pub branches: Vec<String>,
    /// The repository's count of branch additions when `branches` was recorded; see
    /// [`crate::BranchHistory`].
    pub as_of: u32,
    /// The text, or the reason it was skipped.
    pub content: Content,
    /// The type of the tree entry.
    pub kind: FileKind,
    /// The size of the git blob in bytes.
    pub num_bytes: u64,
    /// The original encoding, such as `utf-16le`; empty if it was already UTF-8.
    pub encoding: String,
    /// Whether the file is generated, according to its attributes, path or text.
    pub generated: bool,
    /// Whether the `linguist-vendored` attribute is set.
    pub vendored: bool,
    /// The language set by an attribute such as `linguist-language=C++`; empty to detect it.
    pub language: String,
}

/// The operation that a change applies to its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ChangeBody {
    /// Replaces all live versions of the path. The list is never empty.
    Put(Vec<FileVersion>),
    /// Deletes the path from every branch.
    Delete,
    /// Deletes all earlier data for the repository in this shard. The key has no path.
    DeleteRepository,
    /// Deletes all of the repository's earlier commits in this shard. See [`DocKey::for_history`].
    DeleteHistory,
    /// Sets the repository record. The key has no path.
    Repository(RepositoryInfo),
}

/// A change to one key. It carries the key's full state, so the last change wins and the topic can
/// be compacted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The key that changed.
    pub key: DocKey,
    /// The key's new state.
    pub body: ChangeBody,
    /// The time of the latest relevant commit, in milliseconds since the Unix epoch. Freshness is
    /// measured from this time.
    pub committed_at_ms: i64,
    /// The time at which ingest emitted the change, in milliseconds since the Unix epoch.
    pub emitted_at_ms: i64,
}
