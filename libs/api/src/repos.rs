//! Request and response types for repositories and files.

use crate::coverage::Coverage;
use crate::search::{MissingBody, ShardBody, StaleBody};
use ax_model::RepositoryFacts;
use ax_proto::{cluster::IngestProgress, search::SkippedFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A repository that is registered, indexed or both.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct KnownRepository {
    /// Unique name of the repository.
    pub name: String,
    /// URL or path that the repository is read from, without credentials.
    pub source: String,
    /// State of the repository: `registered`, `indexed`, `removing` or `unregistered`.
    pub state: String,
    /// Whether the last import failed or is missing files. See `progress.failure` for the reason.
    pub failing: bool,
    /// The branch that HEAD points to.
    pub default_branch: String,
    /// The indexed branches.
    pub branches: Vec<BranchBody>,
    /// Names of the branches that exist but are not indexed.
    pub branches_left_out: Vec<String>,
    /// Number of distinct paths across all indexed branches.
    pub num_files: u64,
    /// Size of the indexed text, in bytes.
    pub num_bytes: u64,
    /// Number of files whose text is not indexed.
    pub num_skipped: u64,
    /// Number of shards that the repository's files are spread over.
    pub spread: u32,
    /// Whether the repository was declared in a file passed to `ax repos apply`.
    pub declared: bool,
    /// Globs that select the files to index. Empty selects all files.
    pub include_paths: Vec<String>,
    /// Globs of the files that are not indexed.
    pub exclude_paths: Vec<String>,
    /// The state of the history index. Absent if the history is not indexed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub history: Option<crate::history_search::HistoryIndexBody>,
    /// The first 50 files and directories that an exclude glob or an ignore file left out. Empty if
    /// the caller may not read the repository.
    pub excluded: Vec<ExcludedPathBody>,
    /// Counts by reason of the paths that were left out and that `excluded` does not list, largest
    /// first. Empty if the caller may not read the repository.
    pub more_excluded: Vec<ExcludedCountBody>,
    /// Whether ingest found no files to index. See `warnings` for the reason.
    pub empty: bool,
    /// Reasons why the index may not contain the expected files, each with its remedy. Empty if the
    /// caller may not read the repository.
    pub warnings: Vec<String>,
    /// A number that increases whenever the registration changes. Zero if unknown.
    pub registration_number: u64,
    /// Time of the newest commit, in Unix milliseconds.
    pub committed_at_ms: i64,
    /// Time when ingest read the indexed version, in Unix milliseconds.
    pub indexed_at_ms: i64,
    /// Repository metadata, whose fields appear at the top level of the JSON object.
    #[serde(flatten)]
    #[schemars(schema_with = "schema_of_facts")]
    pub facts: RepositoryFacts,
    /// Progress of the current or most recent import, if available.
    pub progress: Option<ProgressBody>,
}

/// A file or directory that is not in the index.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ExcludedPathBody {
    /// Path within the repository. The path of a directory ends with a slash.
    pub path: String,
    /// The rule that applies, such as `.gitignore: *.log`.
    pub reason: String,
}

/// The number of paths that were left out for one reason.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ExcludedCountBody {
    /// The rule that applies, such as `.gitignore: *.log` or `matches no include glob`.
    pub reason: String,
    /// Number of files and directories. The contents of a directory are not counted.
    pub num_paths: u64,
}

/// An indexed branch and its commit.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct BranchBody {
    /// Name of the branch.
    pub name: String,
    /// Id of the indexed commit, in hexadecimal.
    pub commit: String,
}

/// Progress of an import.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ProgressBody {
    /// Current step: `cloning`, `fetching`, `scanning`, `diffing`, `emitting`, `done` or `failed`.
    pub phase: String,
    /// Number of files processed so far.
    pub files_done: u64,
    /// Total number of files to process. Zero while unknown.
    pub files_total: u64,
    /// Number of bytes processed so far.
    pub bytes_done: u64,
    /// Start time of the import, in Unix milliseconds.
    pub started_at_ms: i64,
    /// Estimated time remaining, in milliseconds. Negative while unknown.
    pub remaining_ms: i64,
    /// Code and message of the last error. Empty if there is none.
    pub failure: String,
    /// Version token of the changes imported so far, for use as `wait_for`.
    pub version: String,
    /// The `registration_number` that this import used. If it is lower than the repository's,
    /// ingest has not applied the latest change yet. Null if ingest runs an older release.
    pub registration_number: Option<u64>,
}

/// One page of repositories.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ListBody {
    /// The repositories, sorted by name.
    pub repositories: Vec<KnownRepository>,
    /// Whether there is another page. Pass the last name as `after` to get it.
    pub more: bool,
    /// Whether the list may be incomplete. See `missing` for details.
    pub partial: bool,
    /// The shards whose results are missing, with the reason for each.
    pub missing: Vec<MissingBody>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// One page of the files in a repository whose text is not indexed.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SkippedBody {
    /// The files, sorted by path.
    pub skipped: Vec<SkippedFileBody>,
    /// Whether there is another page. Pass the last path as `after` to get it.
    pub more: bool,
    /// Whether the list may be incomplete. See `missing` for details.
    pub partial: bool,
    /// The shards whose results are missing, with the reason for each.
    pub missing: Vec<MissingBody>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// A file whose text is not indexed. Its path is still searchable.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SkippedFileBody {
    /// Path of the file within the repository.
    pub path: String,
    /// The branches that contain the file.
    pub branches: Vec<String>,
    /// The reason why the text was skipped, such as `binary` or `too-large`. A file with the reason
    /// `parser-crash` is searchable as plain text.
    pub reason: String,
    /// Size of the file, in bytes.
    pub num_bytes: u64,
}

/// A request to register a repository, or to update its registration.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RegisterBody {
    /// URL of the repository, or an absolute path on the ingest machine.
    pub source: String,
    /// Name of the repository. Derived from `source` by default.
    #[serde(default)]
    pub name: Option<String>,
    /// Globs of the branches to index. Defaults to all branches, up to `ingest.max_branches`. A glob
    /// that starts with `refs/tags/` adds tags.
    #[serde(default)]
    pub branches: Vec<String>,
    /// Whether the repository is declared in a file passed to `ax repos apply`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("default" = false))]
    pub declared: bool,
    /// Whether to import the source even though it has lost nearly all of its files.
    // Omitted when false, because older servers reject unknown fields.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("default" = false))]
    pub allow_removals: bool,
    /// Globs of the files to index, in `.gitignore` syntax. An empty list selects all files. Null
    /// leaves the list unchanged, unless `declared` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub include_paths: Option<Vec<String>>,
    /// Globs of the files to leave out. Null leaves the list unchanged, unless `declared` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exclude_paths: Option<Vec<String>>,
    /// The commits to index for history search: `all`, `off` or a number. Empty leaves the setting
    /// unchanged, unless `declared` is set.
    #[serde(
        default,
        skip_serializing_if = "String::is_empty",
        deserialize_with = "ax_proto::text_or_number"
    )]
    pub history: String,
    /// Whether a plain directory's ignore files, such as `.gitignore`, apply. Null leaves the value
    /// unchanged, and means true for a new repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub use_ignore_files: Option<bool>,
    /// Whether the repository is archived. Null leaves the value unchanged.
    pub archived: Option<bool>,
    /// Whether the repository is a fork. Null leaves the value unchanged.
    pub fork: Option<bool>,
    /// Whether the repository is public. Null leaves the value unchanged.
    pub public: Option<bool>,
    /// Repository rank for scoring, usually the star count. Null leaves the value unchanged.
    pub rank: Option<u32>,
}

/// The text and metadata of a file.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct FileTextBody {
    /// Name of the repository.
    pub repo: String,
    /// Path of the file within the repository.
    pub path: String,
    /// All branches that contain this version of the file.
    pub branches: Vec<String>,
    /// Language of the file. Empty if unknown.
    pub language: String,
    /// Git blob id, in hexadecimal.
    pub blob: String,
    /// Size of the file's text in bytes, or of the blob if the text is not indexed.
    pub num_bytes: u64,
    /// The encoding that the text was converted from. Empty for UTF-8.
    pub encoding: String,
    /// The text in UTF-8, with LF line endings. Null if it is not indexed.
    pub text: Option<String>,
    /// The reason why the text is not indexed, such as `binary`. Null if it is indexed.
    pub skipped: Option<String>,
    /// The shard and manifest version that the file was read from.
    pub shard: Option<ShardBody>,
    /// Reasons why recent pushes to the repository may be missing from the index.
    pub stale: Vec<StaleBody>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// Derives the schema from a default value, so that `ax-model` need not depend on `schemars`.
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
            registration_number: progress.registration_number,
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
