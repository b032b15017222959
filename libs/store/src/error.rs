//! The error type of this crate.

use crate::broken_chain::BrokenChain;
use ax_model::{Code, CodedError, ContentHash, Epoch, ManifestVersion, ShardId};
use ax_telemetry::Panicked;
use std::{error::Error, io, path::PathBuf};

/// A store error, classified by how the caller can handle it.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// Another writer owns the shard. The caller must stop writing immediately and permanently.
    #[error(
        "shard {shard} is owned by `{writer}` in epoch {epoch}, as of manifest version {version}"
    )]
    Fenced {
        /// The shard.
        shard: ShardId,
        /// The manifest version that the other writer published.
        version: ManifestVersion,
        /// The other writer's epoch.
        epoch: Epoch,
        /// The other writer.
        writer: String,
    },
    /// The version was taken by an earlier attempt of this writer, or by the previous owner's last
    /// manifest. The caller is not fenced, and should re-read the head and continue from there.
    #[error(
        "manifest version {version} of shard {shard} already exists; re-read the latest manifest"
    )]
    Conflict {
        /// The shard.
        shard: ShardId,
        /// The version that is taken.
        version: ManifestVersion,
    },
    /// The manifest was garbage collected: its version is below the GC watermark.
    #[error(
        "version {version} of shard {shard} was garbage collected; the oldest retained version \
         is {boundary}"
    )]
    Collected {
        /// The shard.
        shard: ShardId,
        /// The requested version.
        version: ManifestVersion,
        /// The oldest retained version.
        boundary: ManifestVersion,
    },
    /// The object does not exist.
    #[error("`{path}` was not found in the store")]
    NotFound {
        /// The object's path.
        path: String,
    },
    /// A manifest or other framed object is unreadable, or violates the chain rules.
    #[error("`{path}` is corrupt: {reason}")]
    ManifestCorrupt {
        /// The object's path.
        path: String,
        /// A description of the problem.
        reason: String,
    },
    /// A segment or blob does not match its checksum.
    #[error("`{path}` is corrupt: {reason}")]
    SegmentCorrupt {
        /// The object's path.
        path: String,
        /// A description of the problem.
        reason: String,
    },
    /// The caller's manifest is not a valid successor of the previous one. This indicates a bug.
    #[error("the manifest violates the chain rules: {0}")]
    Chain(#[from] BrokenChain),
    /// The store lets two writers create the same object, so it cannot be used safely.
    #[error("the object store is not safe to use: {reason}")]
    Unsafe {
        /// The unsafe behaviour that was observed.
        reason: String,
    },
    /// The store or the local disk is out of space.
    #[error("no space left to write `{path}`: {source}")]
    Full {
        /// The path that was being written.
        path: String,
        /// The cause.
        source: Box<dyn Error + Send + Sync>,
    },
    /// The store is unreachable or returned a transient error. For a write, the outcome is unknown.
    #[error("object store request for `{path}` failed: {source}")]
    Unavailable {
        /// The path that was being read or written.
        path: String,
        /// The cause.
        source: Box<dyn Error + Send + Sync>,
    },
    /// The store rejected the request: invalid credentials, missing permissions, or an unsupported
    /// operation.
    #[error("the object store rejected the request for `{path}`: {source}")]
    Refused {
        /// The path that was being read or written.
        path: String,
        /// The cause.
        source: Box<dyn Error + Send + Sync>,
    },
    /// A local file could not be read or written.
    #[error("I/O error on local file {path:?}: {source}")]
    Local {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The configuration is invalid.
    #[error("invalid store setting `{field}`: {message}")]
    Config {
        /// The configuration key within the `store` section.
        field: &'static str,
        /// A description of the problem and of the expected value.
        message: String,
    },
}

impl From<StoreError> for CodedError {
    fn from(error: StoreError) -> Self {
        Self::new(error.code(), error.to_string())
    }
}

impl From<Panicked> for StoreError {
    fn from(panic: Panicked) -> Self {
        Self::Unavailable { path: String::new(), source: panic.into() }
    }
}

impl StoreError {
    /// Checks whether the error is transient. After a write fails this way, the caller must re-read
    /// the head, because the write may have taken effect.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::Unavailable { .. })
    }

    /// Checks whether the caller has lost ownership of the shard.
    pub fn is_fenced(&self) -> bool {
        matches!(self, Self::Fenced { .. })
    }

    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::Fenced { .. } => Code::Fenced,
            Self::ManifestCorrupt { .. } => Code::ManifestCorrupt,
            Self::SegmentCorrupt { .. } | Self::NotFound { .. } => Code::SegmentCorrupt,
            Self::Chain(_) => Code::Internal,
            Self::Unsafe { .. } => Code::StoreUnsafe,
            Self::Full { .. } => Code::StoreFull,
            Self::Config { .. } => Code::ConfigBadValue,
            Self::Conflict { .. }
            | Self::Collected { .. }
            | Self::Unavailable { .. }
            | Self::Refused { .. }
            | Self::Local { .. } => Code::StoreUnavailable,
        }
    }

    /// Classifies a backend error.
    pub(crate) fn of(path: &object_store::path::Path, error: object_store::Error) -> Self {
        use object_store::Error as E;
        let path = path.to_string();
        match error {
            E::NotFound { .. } => Self::NotFound { path },
            E::PermissionDenied { .. }
            | E::Unauthenticated { .. }
            | E::NotImplemented { .. }
            | E::NotSupported { .. }
            | E::InvalidPath { .. } => Self::Refused { path, source: told(error) },
            _ if is_full(&error) => Self::Full { path, source: error.into() },
            _ => Self::Unavailable { path, source: told(error) },
        }
    }

    /// Classifies a write error. For a write, "not found" does not mean that data is missing:
    /// either the server aborted a multipart upload, or the bucket does not exist. It is treated as
    /// transient.
    pub(crate) fn from_write(path: &object_store::path::Path, error: object_store::Error) -> Self {
        match error {
            object_store::Error::NotFound { .. } => {
                Self::Unavailable { path: path.to_string(), source: error.into() }
            }
            error => Self::of(path, error),
        }
    }

    /// Classifies a local I/O error.
    pub(crate) fn local(path: &std::path::Path, source: io::Error) -> Self {
        match is_full(&source) {
            true => Self::Full { path: path.display().to_string(), source: source.into() },
            false => Self::Local { path: path.to_owned(), source },
        }
    }

    /// Creates the error for a segment or blob with the wrong hash.
    pub(crate) fn wrong_hash(path: &str, expected: ContentHash, found: ContentHash) -> Self {
        let reason = format!("expected checksum {expected}, found {found}");
        Self::SegmentCorrupt { path: path.to_owned(), reason }
    }

    /// Creates the error for a segment or blob with the wrong size.
    pub(crate) fn wrong_size(path: &str, expected: u64, found: u64) -> Self {
        let reason = format!("expected {expected} bytes, found {found}");
        Self::SegmentCorrupt { path: path.to_owned(), reason }
    }
}

/// Checks whether the error or any of its causes means "out of space". HTTP 507 is detected from
/// the message, because the library does not expose the status code.
fn is_full(error: &(dyn Error + 'static)) -> bool {
    let mut cause = Some(error);
    while let Some(error) = cause {
        let full = error.downcast_ref::<io::Error>().is_some_and(|error| {
            use io::ErrorKind::{QuotaExceeded, StorageFull};
            matches!(error.kind(), StorageFull | QuotaExceeded)
        });
        if full || error.to_string().contains("507 Insufficient Storage") {
            return true;
        }
        cause = error.source();
    }
    false
}

/// Redacts session tokens. S3 echoes the token when it rejects the token or the signature, so only
/// the status and error code of such a response are preserved.
fn told(error: object_store::Error) -> Box<dyn Error + Send + Sync> {
    let text = error.to_string();
    let lower = text.to_ascii_lowercase();
    if !["security-token", "<token-"].iter().any(|it| lower.contains(it)) {
        return error.into();
    }
    let (request, answer) = text.split_once("status code: ").unwrap_or_default();
    let status = answer.split(':').next().unwrap_or_default();
    let code = answer.split_once("<Code>").and_then(|it| it.1.split_once("</Code>"));
    format!("{request}status code: {status}: {}", code.map_or("(hidden)", |it| it.0)).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use object_store::path::Path;

    fn generic(source: impl Into<Box<dyn Error + Send + Sync>>) -> object_store::Error {
        object_store::Error::Generic { store: "test", source: source.into() }
    }

    #[test]
    fn a_refused_token_is_not_repeated() {
        let answer = "GET a - status code: 400 Bad Request: <Code>ExpiredToken</Code><Token-0>sekret</Token-0>";
        let told = StoreError::of(&Path::from("a"), generic(answer)).to_string();
        assert!(told.ends_with("GET a - status code: 400 Bad Request: ExpiredToken"), "{told}");
    }

    #[test]
    fn a_full_disk_is_told_from_a_failure_that_passes() {
        let path = Path::from("a");
        let full = StoreError::of(&path, generic(io::Error::from_raw_os_error(28)));
        assert_eq!(full.code(), Code::StoreFull);
        let full = StoreError::of(&path, generic("status 507 Insufficient Storage: "));
        assert_eq!(full.code(), Code::StoreFull);
        let passing = StoreError::of(&path, generic(io::Error::from(io::ErrorKind::TimedOut)));
        assert!(passing.is_retryable() && !full.is_retryable());
        let full = StoreError::local("x".as_ref(), io::Error::from_raw_os_error(28));
        assert_eq!(full.code(), Code::StoreFull);
    }
}
