//! Errors from opening a shard.

use crate::segment_cache::CacheError;
use ax_model::{Code, CodedError, ManifestVersion, Offset, ShardId};
use ax_store::StoreError;

/// The reason why a shard cannot be searched on this node.
#[derive(Debug, thiserror::Error)]
pub enum ShardError {
    /// The shard does not exist.
    #[error("shard {0} does not exist")]
    NoSuchShard(ShardId),
    /// The shard's manifest cannot be read.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// One of the shard's segments cannot be opened.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// The shard's segments are inconsistent with each other.
    #[error(transparent)]
    Engine(#[from] ax_engine::EngineError),
    /// The requested position was not reached in time.
    #[error(
        "timed out waiting for shard {shard} to reach position {wanted}; it is at position \
         {position}"
    )]
    Behind {
        /// The shard.
        shard: ShardId,
        /// The shard's current position.
        position: Offset,
        /// The requested position.
        wanted: Offset,
    },
    /// A recent attempt to open the shard failed, and it is too early to retry.
    #[error("{0}")]
    FailedLately(CodedError),
    /// The store returned an older manifest than it did before.
    #[error(
        "the object store has lost manifests of shard {shard}: version {found} lacks changes that version {shown} had"
    )]
    Backwards {
        /// The shard.
        shard: ShardId,
        /// The newest version that is known to have existed.
        shown: ManifestVersion,
        /// The version that the store returned.
        found: ManifestVersion,
    },
}

impl ShardError {
    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::NoSuchShard(_) => Code::BadRequest,
            Self::Store(error) => error.code(),
            Self::Cache(error) => error.code(),
            Self::Engine(error) => error.code(),
            Self::Behind { .. } => Code::WaitTimedOut,
            Self::FailedLately(fault) => fault.code,
            Self::Backwards { .. } => Code::StoreRolledBack,
        }
    }

    /// Checks for a full disk or corrupt data in the store. Unlike an outage, these do not resolve
    /// on their own.
    pub(super) fn is_lasting(&self) -> bool {
        use Code::{ManifestCorrupt, SegmentCorrupt, StoreFull, StoreRolledBack};
        matches!(self.code(), StoreFull | SegmentCorrupt | ManifestCorrupt | StoreRolledBack)
    }

    /// Checks whether the store is unavailable or its data is corrupt. Returns false if the store
    /// denies access, because a node with wrong credentials must not appear healthy.
    pub(super) fn is_of_store(&self) -> bool {
        let (Self::Store(error) | Self::Cache(CacheError::Store(error))) = self else {
            return matches!(self, Self::Backwards { .. });
        };
        !matches!(error, StoreError::Refused { .. } | StoreError::Config { .. })
    }
}

impl From<ShardError> for CodedError {
    fn from(error: ShardError) -> Self {
        match error {
            ShardError::FailedLately(fault) => fault,
            error => Self::new(error.code(), error.to_string()),
        }
    }
}
