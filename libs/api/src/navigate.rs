//! Response types for symbols, definitions, references, hovers and outlines.

use crate::coverage::Coverage;
use crate::search::{AdviceBody, MissingBody, ShardBody, StaleBody};
use ax_model::{Code, CodedError};
use ax_proto::search::Summary;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::str::FromStr;

/// How a result was found. The values are ordered from least to most certain.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Certainty {
    /// Only the name matches.
    #[default]
    Name,
    /// Resolved from scopes, types and imports, without a build.
    Resolved,
    /// Taken from a compiler's SCIP index.
    Precise,
}

impl Certainty {
    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Resolved => "resolved",
            Self::Precise => "precise",
        }
    }

    /// Returns the label that users see.
    pub fn label(self) -> &'static str {
        if self == Self::Name { "name match" } else { self.as_str() }
    }
}

impl FromStr for Certainty {
    type Err = CodedError;

    /// Parses the `certainty` parameter. An empty text selects the lowest certainty.
    fn from_str(text: &str) -> Result<Self, CodedError> {
        match text {
            "" | "name" => Ok(Self::Name),
            "resolved" => Ok(Self::Resolved),
            "precise" => Ok(Self::Precise),
            _ => {
                let message = "`certainty` must be `precise`, `resolved` or `name`";
                Err(CodedError::new(Code::QueryBadValue, message).in_field("certainty"))
            }
        }
    }
}

/// The result of a symbol search.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SymbolsBody {
    /// Matching definitions, best match first.
    pub symbols: Vec<SymbolBody>,
    /// Completeness of the results, and the index versions that were searched.
    pub summary: NamesBody,
}

/// The definitions of the symbol at a position.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DefinitionsBody {
    /// Name of the symbol at the requested position.
    pub name: String,
    /// Location of that symbol.
    pub place: PlaceBody,
    /// The definitions, most likely first.
    pub definitions: Vec<SymbolBody>,
    /// The library that the symbol comes from. Present only if that library is not indexed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external: Option<String>,
    /// Completeness of the results, and the index versions that were searched.
    pub summary: NamesBody,
}

/// The implementations of the type or method at a position.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ImplementationsBody {
    /// Name of the symbol at the requested position.
    pub name: String,
    /// Location of that symbol.
    pub place: PlaceBody,
    /// The implementations, most likely first.
    pub implementations: Vec<SymbolBody>,
    /// Whether the name occurs in too many files to check them all.
    pub limited: bool,
    /// Completeness of the results, and the index versions that were searched.
    pub summary: NamesBody,
}

/// The signature and documentation of the symbol at a position.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct HoverBody {
    /// Name of the symbol at the requested position.
    pub name: String,
    /// Location of that symbol.
    pub place: PlaceBody,
    /// The most likely definition. Null if none is indexed.
    pub definition: Option<SymbolBody>,
    /// The declaration without its body, on one or more lines. Empty if unknown.
    pub signature: String,
    /// The doc comment without its comment markers. Empty if there is none.
    pub documentation: String,
    /// How the signature and documentation were found.
    pub certainty: Certainty,
    /// The library that the symbol comes from. Present only if that library is not indexed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external: Option<String>,
    /// Completeness of the results, and the index versions that were searched.
    pub summary: NamesBody,
}

/// The definitions in a file.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct OutlineBody {
    /// Name of the repository.
    pub repo: String,
    /// Path of the file within the repository.
    pub path: String,
    /// Git blob id, in hexadecimal.
    pub blob: String,
    /// Language of the file. Empty if unknown.
    pub language: String,
    /// The definitions, each followed by its members in file order.
    pub symbols: Vec<OutlineSymbolBody>,
    /// Whether the file has more than the 10,000 definitions that were returned.
    pub more: bool,
    /// Why the file has no outline, for example because its language has no grammar. Absent if
    /// the file was parsed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unparsed: Option<String>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// A definition in an outline.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct OutlineSymbolBody {
    /// Name of the symbol.
    pub name: String,
    /// Kind of symbol, such as `function`. The kind `container` marks the heading for a type that
    /// has members in this file, but is defined in another.
    pub kind: String,
    /// Name of the enclosing definition, or of the type that a method is declared for.
    pub container: Option<String>,
    /// Nesting depth, starting at 0. The parent is the nearest earlier entry with a lower depth.
    pub depth: u32,
    /// Line number of the symbol's name, starting at 1.
    pub line: u64,
    /// Column of the symbol's name, in characters, starting at 1.
    pub col: u32,
    /// Last line of the definition.
    pub end_line: u64,
    /// The line that contains the name, without leading or trailing whitespace.
    pub signature: String,
}

/// The references to a symbol.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ReferencesBody {
    /// Name of the symbol.
    pub name: String,
    /// Location of the symbol. Null if the request gave `symbol` instead of a position.
    pub place: Option<PlaceBody>,
    /// Files that reference the symbol, nearest first.
    pub files: Vec<ReferenceFileBody>,
    /// Whether the name occurs in too many files to resolve them all. Occurrences in the remaining
    /// files have the certainty `name`. Use `in_repo` to narrow the request.
    pub limited: bool,
    /// Completeness of the results, and the index versions that were searched.
    pub summary: NamesBody,
}

/// The location of the symbol at a requested position.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PlaceBody {
    /// Name of the repository.
    pub repo: String,
    /// Path of the file within the repository.
    pub path: String,
    /// Git blob id, in hexadecimal.
    pub blob: String,
    /// Language of the file. Empty if unknown.
    pub language: String,
    /// Line number, starting at 1.
    pub line: u64,
    /// Column of the symbol's first character, in characters, starting at 1.
    pub col: u32,
    /// Column after the symbol's last character.
    pub end_col: u32,
}

/// A symbol definition.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SymbolBody {
    /// Name of the repository.
    pub repo: String,
    /// The first entry of `branches`.
    pub branch: String,
    /// All branches that contain this version of the file.
    pub branches: Vec<String>,
    /// Path of the file within the repository.
    pub path: String,
    /// Language of the file. Empty if unknown.
    pub language: String,
    /// Git blob id, in hexadecimal.
    pub blob: String,
    /// Name of the symbol.
    pub name: String,
    /// Kind of symbol, such as `function`.
    pub kind: String,
    /// Name of the enclosing definition. Null at the top level of a file.
    pub container: Option<String>,
    /// Line number of the symbol's name, starting at 1.
    pub line: u64,
    /// Column of the symbol's name, in characters, starting at 1.
    pub col: u32,
    /// Last line of the definition. Equal to `line` if unknown.
    pub end_line: u64,
    /// The line that contains the name, without leading or trailing whitespace.
    pub signature: String,
    /// How the name matches the query: `exact`, `prefix`, `subword` or `within`.
    pub r#match: String,
    /// How the definition was found. Always `name` in a symbol search.
    pub certainty: Certainty,
}

/// A file that references a symbol.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ReferenceFileBody {
    /// Name of the repository.
    pub repo: String,
    /// The first entry of `branches`.
    pub branch: String,
    /// All branches that contain this version of the file.
    pub branches: Vec<String>,
    /// Path of the file within the repository.
    pub path: String,
    /// Language of the file. Empty if unknown.
    pub language: String,
    /// Git blob id, in hexadecimal.
    pub blob: String,
    /// `syntax` if comments and strings are excluded, or `text` if all whole-word matches are
    /// included.
    pub precision: String,
    /// Number of occurrences in the whole file, including any that were not returned.
    pub num_occurrences: u64,
    /// The first occurrences in the file, up to the limit set by `lines`.
    pub occurrences: Vec<OccurrenceBody>,
}

/// One occurrence of a symbol.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct OccurrenceBody {
    /// Line number, starting at 1.
    pub line: u64,
    /// Column of the symbol's first character, in characters, starting at 1.
    pub col: u32,
    /// Column after the symbol's last character.
    pub end_col: u32,
    /// Text of the line, without leading or trailing whitespace.
    pub text: String,
    /// Whether this occurrence defines the symbol.
    pub definition: bool,
    /// How the occurrence was found. Always `name` if the request gave `symbol`.
    pub certainty: Certainty,
}

/// The summary of a navigation response.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct NamesBody {
    /// Whether there are more results than were returned.
    pub more: bool,
    /// Whether the results may be incomplete. See `missing` for details.
    pub partial: bool,
    /// The shards whose results are missing, incomplete or stale, with the reason for each.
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
    /// Version token of the searched data. Pass it as `wait_for` when fetching the next page.
    pub version: String,
    /// Suggested search queries, if no definition matches.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<AdviceBody>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

impl From<Summary> for NamesBody {
    fn from(summary: Summary) -> Self {
        Self {
            more: summary.more,
            partial: summary.partial,
            coverage: Coverage::new(&summary.missing),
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
