//! Changes to the cluster that users request through a query node.

use async_trait::async_trait;
use ax_cluster::Registration;
use ax_model::{
    CodedError, Offset, PartialFacts, RebuildNumber, RepoName, ShardId, Sharding, VersionToken,
};

/// A repository to register.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewRepository {
    /// URL or local path of the repository.
    pub source: String,
    /// Requested name. If `None`, the name is derived from the source.
    pub name: Option<RepoName>,
    /// Globs that select the branches to index. Empty means all branches.
    pub branches: Vec<String>,
    /// Metadata set by the user. The rest comes from the code host and the repository's own
    /// configuration.
    pub facts: PartialFacts,
    /// Whether the repository is declared in a configuration file.
    pub declared: bool,
    /// Whether the operator has confirmed that nearly all files were deleted on purpose.
    pub allow_removals: bool,
    /// Changes to the rules that select the files.
    pub paths: PathChanges,
    /// The commits to index. `None` leaves the setting unchanged.
    pub history: Option<ax_model::HistoryDepth>,
    /// Globs that the caller's key is restricted to. The repository name must match at least one
    /// glob. An empty list allows any name.
    pub within: Vec<String>,
}

/// Changes to the rules that select a repository's files. `None` leaves a rule unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PathChanges {
    /// Globs of the files to index.
    pub include: Option<Vec<String>>,
    /// Globs of the files to leave out.
    pub exclude: Option<Vec<String>>,
    /// Whether a plain directory's ignore files apply.
    pub use_ignore_files: Option<bool>,
}

/// The result of a request to rebuild a shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestedRebuild {
    /// The shard to rebuild.
    pub shard: ShardId,
    /// Sequence number of the rebuild. The rebuild is complete once `rebuilt` in the shard's
    /// manifest reaches this number.
    pub number: RebuildNumber,
    /// Whether the rebuild had already been requested or started.
    pub already: bool,
    /// Number of positions that the change stream currently holds for the shard, or `None` if the
    /// stream is unavailable. If zero, the rebuilt shard will be empty.
    pub stream_positions: Option<u64>,
}

/// Applies the cluster changes that a query node receives. Searches do not depend on it.
#[async_trait]
pub trait Admin: Send + Sync + 'static {
    /// Registers a repository. Registering it again updates only the metadata that is given. Fails
    /// with `AX-R005` if the name belongs to another source.
    async fn register(&self, wanted: NewRepository) -> Result<Registration, CodedError>;

    /// Requests the removal of a repository. Fails with `AX-A002` if it does not exist.
    async fn remove(&self, name: &RepoName) -> Result<Registration, CodedError>;

    /// Requests the removal of a repository that is indexed but not registered. `spread` is the
    /// number of shards that it spans.
    async fn remove_unregistered(
        &self,
        name: &RepoName,
        _spread: u32,
    ) -> Result<Registration, CodedError> {
        self.remove(name).await
    }

    /// Moves a quarantined change back to the stream, and returns a token for its new position.
    async fn replay(
        &self,
        of: Sharding,
        shard: ShardId,
        offset: Offset,
    ) -> Result<VersionToken, CodedError>;

    /// Requests a rebuild of a shard from the start of the stream. Does nothing if a rebuild is
    /// already in progress.
    async fn rebuild(&self, of: Sharding, shard: ShardId) -> Result<RequestedRebuild, CodedError>;
}
