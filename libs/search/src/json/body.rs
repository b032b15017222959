//! The JSON of search answers. `docs/api.md` describes it; the client prints the same.

use super::explain::{ShardPlanBody, SignalBody};
use ax_proto::search as pb;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

/// A whole answer.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AnswerBody {
    /// Best files first.
    pub files: Vec<FileBody>,
    /// Counts and where the answer came from.
    pub summary: SummaryBody,
}

/// A matching file.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct FileBody {
    /// Repository.
    pub repo: String,
    /// The first branch that shows it.
    pub branch: String,
    /// All branches that show it.
    pub branches: Vec<String>,
    /// Path.
    pub path: String,
    /// Language; empty when unknown.
    pub language: String,
    /// Git's blob id in hex.
    pub blob: String,
    /// Rank; larger is better, within one answer only.
    pub score: f64,
    /// Matched lines and their context, in order.
    pub lines: Vec<LineBody>,
    /// Matched lines in the whole file.
    pub num_matched_lines: u64,
    /// The line that defines a name of the query, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub definition_line: Option<u64>,
    /// Size in bytes: of the text, or of the blob when there is no text.
    pub num_bytes: u64,
    /// When the newest commit involved was made, in milliseconds since 1970.
    pub committed_at_ms: i64,
    /// Matches in the path.
    pub path_ranges: Vec<(u32, u32)>,
    /// The tags that analysers have given it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// The values of its fields, by their names.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, Vec<String>>,
    /// The parts of the score, with `explain`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub signals: Vec<SignalBody>,
}

/// One line.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LineBody {
    /// From 1.
    pub number: u64,
    /// Without its line ending.
    pub text: String,
    /// `[start, end)` in bytes of the text; none for a line of context.
    pub ranges: Vec<(u32, u32)>,
    /// The text was cut.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub cut: bool,
}

/// The summary of an answer.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SummaryBody {
    /// Matching files, as far as they were counted.
    pub num_files: u64,
    /// Matching lines, as far as they were counted.
    pub num_lines: u64,
    /// There are more than were returned or counted.
    pub more: bool,
    /// Something is missing.
    pub partial: bool,
    /// What, and why.
    pub missing: Vec<MissingBody>,
    /// Repositories whose recent pushes may be missing, and since when. At most ten.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stale: Vec<StaleBody>,
    /// The one manifest version of each shard.
    pub shards: Vec<ShardBody>,
    /// Microseconds at the root.
    pub elapsed_us: u64,
    /// Correlation id.
    pub request_id: String,
    /// Version token of what was read.
    pub version: String,
    /// Documents whose text was read to verify matches.
    pub num_candidates: u64,
    /// Bytes of that text.
    pub num_bytes_verified: u64,
    /// Repositories, languages, or tags and fields, when the query selects them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<GroupBody>,
    /// How each shard ran the query, with `explain`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub explanation: Vec<ShardPlanBody>,
    /// What else could be asked, for the person who asked.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<AdviceBody>,
}

/// A sentence to the person who asked.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AdviceBody {
    /// What the query was read as, or why nothing was found.
    pub text: String,
    /// The query to run instead; empty when there is none.
    pub query: String,
}

/// The matches in one repository or language.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct GroupBody {
    /// The repository or the language; empty for files of no known language.
    pub name: String,
    /// Matching files.
    pub num_files: u64,
    /// Matched lines in those files.
    pub num_lines: u64,
}

/// A shard that is missing in an answer, or incomplete.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct MissingBody {
    /// Shard.
    pub shard: u32,
    /// Stable code.
    pub code: String,
    /// Why.
    pub reason: String,
}

/// A repository whose recent pushes may be missing from the index.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StaleBody {
    /// The repository. Empty if all repositories are affected.
    pub repo: String,
    /// Stable code of the cause. Empty while ingest is trying again.
    pub code: String,
    /// When the cause was first observed, in milliseconds since 1970.
    pub since_ms: i64,
}

/// Where a shard's answer came from.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ShardBody {
    /// Shard.
    pub shard: u32,
    /// Manifest version.
    pub manifest_version: u64,
    /// Position applied.
    pub position: u64,
    /// Writer's epoch.
    pub epoch: u64,
    /// Node that answered.
    pub node: String,
    /// The answer comes from the result cache.
    pub cached: bool,
}

impl From<pb::SearchResponse> for AnswerBody {
    fn from(answer: pb::SearchResponse) -> Self {
        Self {
            files: answer.files.into_iter().map(FileBody::from).collect(),
            summary: answer.summary.unwrap_or_default().into(),
        }
    }
}

impl From<pb::FileMatch> for FileBody {
    fn from(mut file: pb::FileMatch) -> Self {
        crate::leaf::convert::unpack(&mut file);
        let (mut tags, mut fields) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
        for (name, value) in file.labels.iter().filter_map(|label| label.split_once(':')) {
            match name.strip_prefix("field.") {
                Some(name) => fields.entry(name.to_owned()).or_default().push(value.to_owned()),
                None => tags.push(value.to_owned()),
            }
        }
        Self {
            tags,
            fields,
            repo: file.repo,
            branch: file.branches.first().cloned().unwrap_or_default(),
            branches: file.branches,
            path: file.path,
            language: file.language,
            blob: file.blob,
            score: file.score,
            lines: file.lines.into_iter().map(LineBody::from).collect(),
            num_matched_lines: file.num_matched_lines,
            definition_line: Some(file.definition_line).filter(|line| *line > 0),
            num_bytes: file.num_bytes,
            committed_at_ms: file.committed_at_ms,
            path_ranges: pairs(file.path_ranges),
            signals: file.signals.into_iter().map(SignalBody::from).collect(),
        }
    }
}

impl From<pb::Group> for GroupBody {
    fn from(group: pb::Group) -> Self {
        Self { name: group.name, num_files: group.num_files, num_lines: group.num_lines }
    }
}

impl From<pb::Line> for LineBody {
    fn from(line: pb::Line) -> Self {
        Self { number: line.number, text: line.text, ranges: pairs(line.ranges), cut: line.cut }
    }
}

impl From<pb::Summary> for SummaryBody {
    fn from(summary: pb::Summary) -> Self {
        Self {
            num_files: summary.num_files,
            num_lines: summary.num_lines,
            more: summary.more,
            partial: summary.partial,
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

impl From<pb::Missing> for MissingBody {
    fn from(missing: pb::Missing) -> Self {
        Self { shard: missing.shard, code: missing.code, reason: missing.reason }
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

fn pairs(spans: Vec<pb::Span>) -> Vec<(u32, u32)> {
    spans.into_iter().map(|span| (span.start, span.end)).collect()
}
