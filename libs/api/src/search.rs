//! The JSON types of search responses, as documented in `docs/reference/api-routes.md`. The CLI prints the same
//! format.

use crate::{
    coverage::Coverage,
    explain::{ShardPlanBody, SignalBody},
};
pub use crate::{coverage::MissingBody, line::LineBody};
use ax_common::plural;
use ax_proto::search as pb;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A complete search response.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct AnswerBody {
    /// Matching files, best first unless the query uses `sort:`.
    pub files: Vec<FileBody>,
    /// Match counts, completeness and the index versions that were searched.
    pub summary: SummaryBody,
}

/// A matching file.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct FileBody {
    /// Name of the repository.
    pub repo: String,
    /// The first entry of `branches`.
    pub branch: String,
    /// All branches that contain this version of the file.
    pub branches: Vec<String>,
    /// ID of the searched commit, if `rev:` names a revision that is not indexed. `branches` is then
    /// empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub commit: String,
    /// Set if the result is a commit. `commit` then has its ID, and `path` and `lines` are empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub history: Option<crate::history_search::CommitMatchBody>,
    /// Path of the file within the repository.
    pub path: String,
    /// Language of the file. Empty if unknown.
    pub language: String,
    /// Git blob id, in hexadecimal.
    pub blob: String,
    /// Relevance score; higher is better. Scores are comparable only within one response.
    pub score: f64,
    /// Matched lines and their context lines, in file order.
    pub lines: Vec<LineBody>,
    /// Number of matched lines in the whole file, including any that were not returned.
    pub num_matched_lines: u64,
    /// Number of the line that defines a symbol from the query, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub definition_line: Option<u64>,
    /// Size of the file's text in bytes, or of the blob if the text is not indexed.
    pub num_bytes: u64,
    /// Commit time of the file's most recent change, in Unix milliseconds.
    pub committed_at_ms: i64,
    /// Matches in the path, as `[start, end)` byte offsets.
    pub path_ranges: Vec<(u32, u32)>,
    /// Tags that analyser plugins assigned to the file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// Field values that analyser plugins assigned to the file, keyed by field name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, Vec<String>>,
    /// The components of the score. Returned with `explain`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub signals: Vec<SignalBody>,
    /// Matching versions of this file, or of its copies, with different content. Returned with
    /// `group`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other_versions: Vec<GroupedFileBody>,
    /// Files with the same name and content in other repositories or directories. Returned with
    /// `group`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub copies: Vec<GroupedFileBody>,
}

/// A matching file that is listed under a higher-ranked version or copy.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GroupedFileBody {
    /// Name of the repository.
    pub repo: String,
    /// Path of the file within the repository.
    pub path: String,
    /// All branches that contain this version of the file.
    pub branches: Vec<String>,
    /// Git blob id, in hexadecimal.
    pub blob: String,
    /// Number of matched lines in the file.
    pub num_matched_lines: u64,
}

/// The summary of a search response.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SummaryBody {
    /// Number of matching files. A lower bound if `more` is true.
    pub num_files: u64,
    /// Number of matching lines. A lower bound if `more` is true.
    pub num_lines: u64,
    /// Whether there are more matches than were returned or counted.
    pub more: bool,
    /// Whether the results may be incomplete. See `coverage` for details.
    pub partial: bool,
    /// The gaps of `coverage` in an older form, which lists each under a shard.
    pub missing: Vec<MissingBody>,
    /// Up to ten repositories whose recent pushes may be missing from the index.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stale: Vec<StaleBody>,
    /// The manifest version that was searched for each shard.
    pub shards: Vec<ShardBody>,
    /// Time spent on the node that received the request, in microseconds.
    pub elapsed_us: u64,
    /// Correlation id of the request.
    pub request_id: String,
    /// Version token of the searched data. Pass it as `wait_for` to get results that are at least
    /// as recent.
    pub version: String,
    /// Number of documents whose text was read to verify matches.
    pub num_candidates: u64,
    /// Number of bytes of text read to verify matches.
    pub num_bytes_verified: u64,
    /// Match counts by repository, language, tag or field, if the query requests them with
    /// `select:`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<GroupBody>,
    /// How each shard executed the query. Returned with `explain`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub explanation: Vec<ShardPlanBody>,
    /// Notices and suggested queries to show to the user.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<AdviceBody>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// A notice or query suggestion for the user.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct AdviceBody {
    /// The message, such as how the query was interpreted or why nothing matched.
    pub text: String,
    /// A suggested query to run instead. Empty if there is no suggestion.
    pub query: String,
}

/// The match counts for one repository, language, tag or field value.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GroupBody {
    /// Name of the group. Empty for files whose language is unknown.
    pub name: String,
    /// Number of matching files.
    pub num_files: u64,
    /// Number of matched lines in those files.
    pub num_lines: u64,
}

/// A repository whose recent pushes may be missing from the index.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StaleBody {
    /// Name of the repository. Empty if all repositories are affected.
    pub repo: String,
    /// Stable error code of the cause. Empty while ingest is retrying.
    pub code: String,
    /// Time when the cause was first observed, in Unix milliseconds.
    pub since_ms: i64,
}

/// The version of a shard that was searched, and the node that searched it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ShardBody {
    /// Shard number.
    pub shard: u32,
    /// Version of the shard's manifest.
    pub manifest_version: u64,
    /// Position in the change stream up to which changes have been applied.
    pub position: u64,
    /// Epoch of the indexer that wrote the manifest.
    pub epoch: u64,
    /// Id of the node that searched the shard.
    pub node: String,
    /// Whether the shard's results came from the result cache.
    pub cached: bool,
}

impl From<pb::Group> for GroupBody {
    fn from(group: pb::Group) -> Self {
        Self { name: group.name, num_files: group.num_files, num_lines: group.num_lines }
    }
}

impl From<pb::Summary> for SummaryBody {
    fn from(summary: pb::Summary) -> Self {
        Self {
            num_files: summary.num_files,
            num_lines: summary.num_lines,
            more: summary.more,
            partial: summary.partial,
            coverage: Coverage::new(&summary.missing),
            missing: summary.missing.into_iter().map(MissingBody::from).collect(),
            stale: summary.stale.into_iter().map(StaleBody::from).collect(),
            shards: summary.shards.into_iter().map(ShardBody::from).collect(),
            elapsed_us: summary.elapsed_us,
            request_id: summary.request_id,
            version: summary.version,
            num_candidates: summary.num_candidates,
            num_bytes_verified: summary.num_bytes_verified,
            groups: summary.groups.into_iter().map(GroupBody::from).collect(),
            explanation: summary.explanation.into_iter().map(ShardPlanBody::from).collect(),
            advice: summary.advice.into_iter().map(AdviceBody::from).collect(),
        }
    }
}

impl From<pb::Advice> for AdviceBody {
    fn from(advice: pb::Advice) -> Self {
        Self { text: advice.text, query: advice.query }
    }
}

impl From<pb::StaleSource> for StaleBody {
    fn from(source: pb::StaleSource) -> Self {
        Self { repo: source.repo, code: source.code, since_ms: source.since_ms }
    }
}

impl From<pb::ShardAnswer> for ShardBody {
    fn from(answer: pb::ShardAnswer) -> Self {
        Self {
            shard: answer.shard,
            manifest_version: answer.manifest_version,
            position: answer.position,
            epoch: answer.epoch,
            node: answer.node,
            cached: answer.cached,
        }
    }
}

impl FileBody {
    /// For a commit, describes the matching lines or files that are not listed.
    pub fn omitted_changes(&self) -> Option<String> {
        let found = self.history.as_ref()?;
        let num_files = found.num_files.saturating_sub(found.files.len() as u64);
        match self.num_matched_lines.saturating_sub(found.num_listed()) {
            num_lines @ 1.. if found.num_listed() > 0 => Some(plural(num_lines, "more line")),
            _ => (num_files > 0).then(|| plural(num_files, "more file")),
        }
    }
}
