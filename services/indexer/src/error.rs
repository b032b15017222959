//! The errors that interrupt a shard's worker.

use ax_changes::LogError;
use ax_cluster::{ClusterError, Schema, replication::ReplicationError};
use ax_engine::EngineError;
use ax_store::StoreError;
use ax_telemetry::Panicked;

/// An indexing error.
#[derive(Debug, thiserror::Error)]
pub enum IndexerError {
    /// The change stream failed.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The stream was recreated or lost records, and the shard cannot be rebuilt from it yet.
    #[error(
        "{cause}; the shard will be rebuilt automatically once ingest has re-emitted everything: \
         {why_not}"
    )]
    Refilling {
        /// The underlying stream error.
        cause: LogError,
        /// A description of the missing data.
        why_not: String,
    },
    /// The object store failed, or another writer owns the shard.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The object store has an older manifest than it had before.
    #[error(
        "the object store has lost the shard's newest manifests, possibly because it was \
         restored from a backup"
    )]
    RolledBack,
    /// The object store has lost the whole shard, and the stream does not contain all of its data
    /// yet.
    #[error(
        "the object store has lost the shard, which will be rebuilt once ingest has re-emitted \
         everything: {0}"
    )]
    RepairWaits(String),
    /// The object store has lost the blobs of large files, and ingest has not stored them again
    /// yet.
    #[error(
        "the object store has lost large files from {0}; waiting for ingest to store them again"
    )]
    TextsLost(String),
    /// The shard's newest manifest is corrupt or missing.
    #[error("the shard's newest manifest, version {0}, is corrupt or missing in the object store")]
    HeadUnreadable(ax_model::ManifestVersion),
    /// A segment could not be built or read.
    #[error(transparent)]
    Engine(#[from] EngineError),
    /// The coordination store failed.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// A record that is replicated between the coordination store and the object store cannot be
    /// read or written.
    #[error(transparent)]
    Replication(#[from] ReplicationError),
    /// The generation was created by a newer release.
    #[error("this release cannot write segments in format {} with the tokenizer `{}`: upgrade \
             the indexer, or drop the generation", .0.format, .0.tokenizer)]
    UnknownSchema(Schema),
    /// A build or a merge panicked.
    #[error("building a segment panicked: {0}")]
    Panicked(String),
    /// The scratch directory cannot be used.
    #[error("cannot use the scratch directory: {0}")]
    Scratch(#[from] std::io::Error),
}

impl From<Panicked> for IndexerError {
    fn from(panic: Panicked) -> Self {
        Self::Panicked(panic.to_string())
    }
}

impl IndexerError {
    /// Returns the stable error code.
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

    /// Checks whether another writer has taken over the shard, in which case the worker must stop
    /// permanently.
    pub fn is_fenced(&self) -> bool {
        self.code() == ax_model::Code::Fenced
    }
}
