//! The response of a rewrite.

use crate::coverage::Coverage;
use crate::history::FileDiff;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The changes that a rewrite would make.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct RewriteBody {
    /// One entry for each repository that changes, sorted by name.
    pub repositories: Vec<RepositoryPatch>,
    /// Remarks, such as how the pattern was parsed.
    pub notes: Vec<String>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// The changes to one repository.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct RepositoryPatch {
    /// The repository's name.
    pub repo: String,
    /// The commit that the patch is for; empty for a plain directory.
    pub commit: String,
    /// The number of replaced matches.
    pub num_edits: u64,
    /// Side effects to check before you apply the patch, each with its file and line.
    pub warnings: Vec<String>,
    /// The changed files.
    pub files: Vec<FileDiff>,
    /// The same changes as input for `git apply`.
    pub patch: String,
}
