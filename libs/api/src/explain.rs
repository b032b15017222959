//! The JSON types of query explanations, as documented in `docs/reference/api-routes.md`.

use ax_proto::search as pb;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The query plan and execution statistics of one shard.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ShardPlanBody {
    /// Shard number.
    pub shard: u32,
    /// The plan for each pattern in the query.
    pub patterns: Vec<PatternBody>,
    /// The shard's segments, oldest first.
    pub segments: Vec<SegmentBody>,
    /// Number of documents whose text was read to verify matches.
    pub num_candidates: u64,
    /// Number of bytes of text read to verify matches.
    pub num_bytes_verified: u64,
    /// Number of matching files. May be a lower bound.
    pub num_files: u64,
}

/// The plan for one pattern.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PatternBody {
    /// The pattern in canonical form.
    pub pattern: String,
    /// The method used to find matches in the text.
    pub method: String,
    /// The trigrams that a match must contain, or `all` if the pattern requires none.
    pub grams: String,
    /// Whether a match can span multiple lines.
    pub over_lines: bool,
}

/// The filtering steps applied to one segment's documents.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SegmentBody {
    /// Segment id.
    pub id: String,
    /// Number of documents that are visible to searches.
    pub live_docs: u64,
    /// The conditions, in evaluation order.
    pub steps: Vec<StepBody>,
}

/// One condition, and the number of candidates that remain after it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct StepBody {
    /// The condition in canonical form.
    pub condition: String,
    /// Number of index units (text blocks, files, groups of symbols or paths) that contain the
    /// rarest trigram. Null if the condition has no trigrams.
    pub estimated_units: Option<u64>,
    /// Number of index units that contain all of the trigrams.
    pub units: Option<u64>,
    /// Number of documents that remain after this step.
    pub docs: u64,
}

/// One component of a file's score.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SignalBody {
    /// Name of the ranking parameter.
    pub name: String,
    /// The parameter's contribution to the score.
    pub value: f32,
}

impl From<pb::ShardPlan> for ShardPlanBody {
    fn from(plan: pb::ShardPlan) -> Self {
        Self {
            shard: plan.shard,
            patterns: plan.patterns.into_iter().map(PatternBody::from).collect(),
            segments: plan.segments.into_iter().map(SegmentBody::from).collect(),
            num_candidates: plan.num_candidates,
            num_bytes_verified: plan.num_bytes_verified,
            num_files: plan.num_files,
        }
    }
}

impl From<pb::PatternPlan> for PatternBody {
    fn from(plan: pb::PatternPlan) -> Self {
        let pb::PatternPlan { pattern, method, grams, over_lines } = plan;
        Self { pattern, method, grams, over_lines }
    }
}

impl From<pb::SegmentPlan> for SegmentBody {
    fn from(plan: pb::SegmentPlan) -> Self {
        let steps = plan.steps.into_iter().map(StepBody::from).collect();
        Self { id: plan.id, live_docs: plan.live_docs, steps }
    }
}

impl From<pb::PlanStep> for StepBody {
    fn from(step: pb::PlanStep) -> Self {
        let pb::PlanStep { condition, estimated_units, units, docs } = step;
        Self { condition, estimated_units, units, docs }
    }
}

impl From<pb::Signal> for SignalBody {
    fn from(signal: pb::Signal) -> Self {
        Self { name: signal.name, value: signal.value }
    }
}
