//! Why a shard's worker stopped.

use ax_changes::LogError;
use ax_cluster::{ClusterError, Schema, replication::ReplicationError};
use ax_engine::EngineError;
use ax_store::StoreError;
use ax_telemetry::Panicked;

/// A failure of indexing.
#[derive(Debug, thiserror::Error)]
pub enum IndexerError {
    /// The change stream failed.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The stream was created again, or lost records, and the shard cannot be built from it yet.
    #[error("{cause}; the shard is rebuilt by itself once everything is emitted again: {why_not}")]
    Refilling {
        /// The error that says so.
        cause: LogError,
        /// What is missing.
        why_not: String,
    },
    /// The object store failed, or another writer has the shard.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The object store has an older manifest than it had before.
    #[error(
        "the object store has lost the shard's newest manifests, as after a restore from a backup"
    )]
    RolledBack,
    /// The object store has lost the whole shard, and the stream does not hold all of it yet.
    #[error(
        "the object store has lost the shard, which is rebuilt once everything is emitted again: {0}"
    )]
    RepairWaits(String),
    /// The object store has lost large texts, and ingest has not stored them again yet.
    #[error("the object store has lost large files of {0}; waiting for ingest to store them again")]
    TextsLost(String),
    /// The object store has a corrupt manifest at the end of the shard's chain, or none at all.
    #[error("the shard's newest manifest, version {0}, is corrupt or missing in the object store")]
    HeadUnreadable(ax_model::ManifestVersion),
    /// A segment could not be built or read.
    #[error(transparent)]
    Engine(#[from] EngineError),
    /// Coordination failed.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// A record that coordination and the object store both hold cannot be read or written.
    #[error(transparent)]
    Replication(#[from] ReplicationError),
    /// A later release has begun the generation.
    #[error("this release cannot write segments of format {} with the tokenizer `{}`: upgrade the indexer, or drop the generation", .0.format, .0.tokenizer)]
    UnknownSchema(Schema),
    /// A build or a merge panicked.
    #[error("building a segment panicked: {0}")]
    Panicked(String),
    /// Scratch space cannot be used.
    #[error("scratch space: {0}")]
    Scratch(#[from] std::io::Error),
}

impl From<Panicked> for IndexerError {
    fn from(panic: Panicked) -> Self {
        Self::Panicked(panic.to_string())
    }
}

impl IndexerError {
    /// The stable code.
    pub fn code(&self) -> ax_model::Code {
        use ax_model::Code;
        match self {
            Self::Log(error) | Self::Refilling { cause: error, .. } => error.code(),
            Self::Store(error) => error.code(),
            Self::RolledBack | Self::RepairWaits(_) => Code::StoreRolledBack,
            Self::TextsLost(_) => Code::SegmentCorrupt,
            Self::HeadUnreadable(_) => Code::ManifestCorrupt,
            Self::Engine(error) => error.code(),
            Self::Cluster(error) => error.code(),
            Self::Replication(error) => error.code(),
            Self::UnknownSchema(_) => Code::OlderRelease,
            Self::Panicked(_) => Code::Internal,
            Self::Scratch(_) => Code::StoreFull,
        }
    }

    /// True when another writer has taken the shard over: the worker halts for good.
    pub fn is_fenced(&self) -> bool {
        self.code() == ax_model::Code::Fenced
    }
}
