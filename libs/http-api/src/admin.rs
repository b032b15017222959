//! Changes to the cluster that users request from a query node.

use async_trait::async_trait;
use ax_cluster::Registration;
use ax_model::{
    Fault, Offset, PartialFacts, RebuildNumber, RepoName, ShardId, Sharding, VersionToken,
};

/// A repository to register.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewRepository {
    /// URL or path.
    pub source: String,
    /// Name wanted; `None` derives one from the source.
    pub name: Option<RepoName>,
    /// Branch patterns, as globs; empty for all.
    pub branches: Vec<String>,
    /// Facts that the user states; the others come from its code host and its own configuration.
    pub facts: PartialFacts,
    /// A file declares it.
    pub declared: bool,
    /// The operator confirms that the source has lost nearly all its files on purpose.
    pub allow_removals: bool,
    /// Globs of which its name has to match one; empty for no such limit.
    pub within: Vec<String>,
}

/// A requested rebuild.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestedRebuild {
    /// Shard.
    pub shard: ShardId,
    /// Number of the rebuild. It is done once `rebuilt` in the shard's manifest has reached this number.
    pub number: RebuildNumber,
    /// It had been requested or begun before.
    pub already: bool,
    /// Number of positions that the stream has for the shard now. With zero, the shard will be empty. `None`
    /// when the stream does not answer.
    pub stream_positions: Option<u64>,
}

/// Applies the changes that a query node is asked for. Searches never need it.
#[async_trait]
pub trait Admin: Send + Sync + 'static {
    /// Registers a repository. Registering it again changes only the facts that are stated. `AX-R005` when
    /// the name belongs to another source.
    async fn register(&self, wanted: NewRepository) -> Result<Registration, Fault>;

    /// Requests the removal of a repository. `AX-A002` when there is none of that name.
    async fn remove(&self, name: &RepoName) -> Result<Registration, Fault>;

    /// Requests the removal of a repository that is only in the index, where it is `spread` over so many shards.
    async fn remove_unregistered(
        &self,
        name: &RepoName,
        _spread: u32,
    ) -> Result<Registration, Fault> {
        self.remove(name).await
    }

    /// Moves a change from quarantine back to the stream. The returned token names its new position.
    async fn replay(
        &self,
        of: Sharding,
        shard: ShardId,
        offset: Offset,
    ) -> Result<VersionToken, Fault>;

    /// Requests a rebuild of a shard from the start of the stream. Nothing changes when one is under way.
    async fn rebuild(&self, of: Sharding, shard: ShardId) -> Result<RequestedRebuild, Fault>;
}
