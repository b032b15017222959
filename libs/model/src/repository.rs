//! Repository-level records.

use crate::{BranchHistory, RepoName, RepositoryFacts};
use serde::{Deserialize, Serialize};

/// A branch and the commit it pointed to when its changes were emitted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchHead {
    /// The branch name, without `refs/heads/`.
    pub name: String,
    /// The commit ID in hex; empty for a plain directory.
    pub commit: String,
}

/// A repository record. Ingest emits it after the repository's files, replacing the previous
/// record. It is stored in the repository's home shard. The repository's other shards receive a
/// copy when branches are added or removed, or when its metadata changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RepositoryInfo {
    /// The unique name.
    pub name: RepoName,
    /// The URL or path that the repository was read from.
    pub source: String,
    /// The branch that HEAD points to; empty for a plain directory.
    pub default_branch: String,
    /// The indexed branches.
    pub branches: Vec<BranchHead>,
    /// The origin of each branch. Determines whether a branch contains documents that predate it.
    pub history: BranchHistory,
    /// Branches that exist but are not indexed, because of the configuration or the branch limit.
    pub branches_left_out: Vec<String>,
    /// The number of distinct paths across all branches.
    pub num_files: u64,
    /// The total text size of all file versions, in bytes.
    pub num_bytes: u64,
    /// The number of files whose text was skipped, for any reason.
    pub num_skipped: u64,
    /// The number of shards that the repository's paths are spread across.
    pub spread: u32,
    /// The time of the latest commit, in milliseconds since the Unix epoch.
    pub committed_at_ms: i64,
    /// The time at which this record was emitted, in milliseconds since the Unix epoch.
    pub indexed_at_ms: i64,
    /// The repository's metadata, such as whether it is archived.
    #[serde(default)]
    pub facts: RepositoryFacts,
    /// Whether this is a copy outside the home shard. A copy supplies branches and metadata for
    /// that shard's documents. Listings ignore it, and its counts may be stale.
    pub is_copy: bool,
}

impl RepositoryInfo {
    /// Returns the sorted branches that currently contain a document, given the branches `named` in
    /// it as of `as_of`. Returns `None` if this record is older than the document or describes a
    /// plain directory.
    pub fn containing_branches(&self, named: &[impl AsRef<str>], as_of: u32) -> Option<Vec<&str>> {
        if self.branches.is_empty() || as_of > self.history.number {
            return None;
        }
        let shows = |head: &&str| {
            let then = self.history.name_as_of(head, as_of);
            then.is_some_and(|then| named.iter().any(|name| name.as_ref() == then))
        };
        let heads = self.branches.iter().map(|head| head.name.as_str());
        let mut shown: Vec<&str> = heads.filter(shows).collect();
        shown.sort_unstable();
        Some(shown)
    }
}

/// Hashes the name of a tag, without `refs/tags/`. Processes of different releases compare the values.
pub fn tag_hash(name: &str) -> u32 {
    xxhash_rust::xxh3::xxh3_64(name.as_bytes()) as u32
}
