//! Types of the endpoints for repositories and files.

use crate::search::{MissingBody, ShardBody, StaleBody};
use ax_model::RepositoryFacts;
use ax_proto::{cluster::IngestProgress, search::SkippedFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A repository as the API shows it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct KnownRepository {
    pub name: String,
    pub source: String,
    /// `registered`, `indexed`, `removing` or `unregistered`.
    pub state: String,
    /// The last import failed, or lacks files.
    pub failing: bool,
    pub default_branch: String,
    pub branches: Vec<BranchBody>,
    pub branches_left_out: Vec<String>,
    pub num_files: u64,
    pub num_bytes: u64,
    pub num_skipped: u64,
    pub spread: u32,
    /// A file declared it: `ax repos apply`.
    pub declared: bool,
    pub committed_at_ms: i64,
    pub indexed_at_ms: i64,
    #[serde(flatten)]
    #[schemars(schema_with = "schema_of_facts")]
    pub facts: RepositoryFacts,
    pub progress: Option<ProgressBody>,
}

/// A branch and its commit.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct BranchBody {
    pub name: String,
    pub commit: String,
}

/// Progress of an import.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ProgressBody {
    pub phase: String,
    pub files_done: u64,
    pub files_total: u64,
    pub bytes_done: u64,
    pub started_at_ms: i64,
    pub remaining_ms: i64,
    pub failure: String,
    pub version: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ListBody {
    pub repositories: Vec<KnownRepository>,
    pub more: bool,
    pub partial: bool,
    pub missing: Vec<MissingBody>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SkippedBody {
    pub skipped: Vec<SkippedFileBody>,
    pub more: bool,
    pub partial: bool,
    pub missing: Vec<MissingBody>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SkippedFileBody {
    pub path: String,
    pub branches: Vec<String>,
    pub reason: String,
    pub num_bytes: u64,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RegisterBody {
    pub source: String,
    #[serde(default)]
    pub name: Option<String>,
    #[serde(default)]
    pub branches: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub declared: bool,
    // Older servers reject fields that they do not know.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_removals: bool,
    pub archived: Option<bool>,
    pub fork: Option<bool>,
    pub public: Option<bool>,
    pub rank: Option<u32>,
}

/// A file.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct FileTextBody {
    pub repo: String,
    pub path: String,
    pub branches: Vec<String>,
    pub language: String,
    pub blob: String,
    pub num_bytes: u64,
    pub encoding: String,
    pub text: Option<String>,
    pub skipped: Option<String>,
    pub shard: Option<ShardBody>,
    /// Why recent pushes to the repository may be missing.
    pub stale: Vec<StaleBody>,
}

/// From a value, so that the nouns need no library for schemas.
fn schema_of_facts(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
    let of_value = schemars::schema_for_value!(RepositoryFacts::default());
    schemars::json_schema!({"type": "object", "properties": of_value.get("properties")})
}

impl From<IngestProgress> for ProgressBody {
    fn from(progress: IngestProgress) -> Self {
        Self {
            phase: progress.phase,
            files_done: progress.files_done,
            files_total: progress.files_total,
            bytes_done: progress.bytes_done,
            started_at_ms: progress.started_at_ms,
            remaining_ms: progress.remaining_ms,
            failure: progress.failure,
            version: progress.version,
        }
    }
}

impl From<SkippedFile> for SkippedFileBody {
    fn from(file: SkippedFile) -> Self {
        Self {
            path: file.path,
            branches: file.branches,
            reason: file.reason,
            num_bytes: file.num_bytes,
        }
    }
}
