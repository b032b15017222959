//! Types of the endpoints for symbols, definitions and references.

use crate::search::{AdviceBody, MissingBody, ShardBody, StaleBody};
use ax_proto::search::Summary;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Definitions by name.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SymbolsBody {
    pub symbols: Vec<SymbolBody>,
    pub summary: NamesBody,
}

/// Definitions of the name at a place.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DefinitionsBody {
    pub name: String,
    pub place: PlaceBody,
    pub definitions: Vec<SymbolBody>,
    pub summary: NamesBody,
}

/// Uses of a name.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ReferencesBody {
    pub name: String,
    /// Null when the request named a symbol instead of a place.
    pub place: Option<PlaceBody>,
    pub files: Vec<ReferenceFileBody>,
    pub summary: NamesBody,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PlaceBody {
    pub repo: String,
    pub path: String,
    pub blob: String,
    pub language: String,
    pub line: u64,
    pub col: u32,
    pub end_col: u32,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SymbolBody {
    pub repo: String,
    pub branch: String,
    pub branches: Vec<String>,
    pub path: String,
    pub language: String,
    pub blob: String,
    pub name: String,
    pub kind: String,
    pub container: Option<String>,
    pub line: u64,
    pub col: u32,
    pub end_line: u64,
    pub signature: String,
    pub r#match: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ReferenceFileBody {
    pub repo: String,
    pub branch: String,
    pub branches: Vec<String>,
    pub path: String,
    pub language: String,
    pub blob: String,
    /// `syntax`: comments and strings are left out; `text`: every whole word.
    pub precision: String,
    pub num_occurrences: u64,
    pub occurrences: Vec<OccurrenceBody>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct OccurrenceBody {
    pub line: u64,
    pub col: u32,
    pub end_col: u32,
    pub text: String,
    pub definition: bool,
}

/// Where an answer came from.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct NamesBody {
    pub more: bool,
    pub partial: bool,
    pub missing: Vec<MissingBody>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stale: Vec<StaleBody>,
    pub shards: Vec<ShardBody>,
    pub elapsed_us: u64,
    pub request_id: String,
    pub version: String,
    /// What to ask when no definition matches.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<AdviceBody>,
}

impl From<Summary> for NamesBody {
    fn from(summary: Summary) -> Self {
        Self {
            more: summary.more,
            partial: summary.partial,
            missing: summary.missing.into_iter().map(MissingBody::from).collect(),
            stale: summary.stale.into_iter().map(Into::into).collect(),
            shards: summary.shards.into_iter().map(ShardBody::from).collect(),
            elapsed_us: summary.elapsed_us,
            request_id: summary.request_id,
            version: summary.version,
            advice: summary.advice.into_iter().map(AdviceBody::from).collect(),
        }
    }
}
