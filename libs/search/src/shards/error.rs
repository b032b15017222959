//! The errors of opening a shard.

use crate::segment_cache::CacheError;
use ax_model::{Code, Fault, ManifestVersion, Offset, ShardId};
use ax_store::StoreError;

/// Why a shard cannot be searched here.
#[derive(Debug, thiserror::Error)]
pub enum ShardError {
    /// There is no such shard.
    #[error("there is no shard {0}")]
    NoSuchShard(ShardId),
    /// Its manifest cannot be read.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// One of its segments cannot be opened.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// Its segments do not fit together.
    #[error(transparent)]
    Engine(#[from] ax_engine::EngineError),
    /// The requested position was not reached in time.
    #[error("shard {shard} is at position {position}; {wanted} was not reached in time")]
    Behind {
        /// The shard.
        shard: ShardId,
        /// Where it is.
        position: Offset,
        /// The requested position.
        wanted: Offset,
    },
    /// Opening it failed a moment ago, and is not tried again for each query.
    #[error("{0}")]
    FailedLately(Fault),
    /// The store returns an older manifest than it did before.
    #[error(
        "the object store has lost manifests of shard {shard}: version {found} lacks changes that version {shown} had"
    )]
    Backwards {
        /// The shard.
        shard: ShardId,
        /// The newest version that is known to have existed.
        shown: ManifestVersion,
        /// The version that the store returns.
        found: ManifestVersion,
    },
}

impl ShardError {
    /// The stable code.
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

    /// True for a full disk and for damage in the store. Unlike an outage, these do not pass by waiting.
    pub(super) fn is_lasting(&self) -> bool {
        use Code::{ManifestCorrupt, SegmentCorrupt, StoreFull, StoreRolledBack};
        matches!(self.code(), StoreFull | SegmentCorrupt | ManifestCorrupt | StoreRolledBack)
    }

    /// True when the store is unavailable, or its data is damaged. False when the store refuses this node: a
    /// node with wrong credentials must not seem healthy.
    pub(super) fn is_of_store(&self) -> bool {
        let (Self::Store(error) | Self::Cache(CacheError::Store(error))) = self else {
            return matches!(self, Self::Backwards { .. });
        };
        !matches!(error, StoreError::Refused { .. } | StoreError::Config { .. })
    }
}

impl From<ShardError> for Fault {
    fn from(error: ShardError) -> Self {
        match error {
            ShardError::FailedLately(fault) => fault,
            error => Self::new(error.code(), error.to_string()),
        }
    }
}
