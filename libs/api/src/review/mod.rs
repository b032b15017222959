//! The report of a review, and its formats.

mod sarif;
mod text;

use crate::coverage::Coverage;
use crate::navigate::Certainty;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The effects of a change that its diff does not show.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ReviewBody {
    /// The repository.
    pub repo: String,
    /// The commit at which the change starts.
    pub base: String,
    /// The commit at which it ends.
    pub head: String,
    /// The number of changed files.
    pub num_files: u64,
    /// The definitions that were removed or moved, or whose signature changed.
    pub interface_changes: Vec<InterfaceChange>,
    /// The functions that were added or edited, with the tests that name them.
    pub changed_code: Vec<ChangedCode>,
    /// The credentials in added lines. Their values are never included.
    pub secrets: Vec<AddedSecret>,
    /// The names of your monitors that the change would fire on the default branch.
    pub monitors: Vec<String>,
    /// Suggested reviewers, code owners first.
    pub reviewers: Vec<Reviewer>,
    /// A model's summary, as untrusted plain text; empty unless it was requested and is available.
    pub summary: String,
    /// Why a configured model gave no summary.
    pub summary_error: String,
    /// The parts that could not be checked. The report is complete if there are none.
    pub gaps: Vec<String>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
    /// Whether all secrets and callers were checked. Gaps in tests, monitors and reviewers do not count.
    pub conclusive: bool,
}

/// A change to a definition that other code may depend on.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct InterfaceChange {
    /// The name, with its container.
    pub name: String,
    /// `removed`, `moved` or `changed`.
    pub change: String,
    /// The file: in `base` if the definition was removed, and otherwise in `head`.
    pub path: String,
    /// The line in that file.
    pub line: u64,
    /// The file in `base`.
    pub old_path: String,
    /// The signature in `base`.
    pub old_signature: String,
    /// The signature in `head`; empty if the definition was removed.
    pub new_signature: String,
    /// The first uses on the default branches of other repositories.
    pub callers: Vec<CodeLine>,
    /// The first unresolved uses of the name in files that do not mention its class, package or repository. They do not fail a check.
    pub name_matches: Vec<CodeLine>,
}

/// A line that refers to changed code.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CodeLine {
    /// The repository.
    pub repo: String,
    /// The file.
    pub path: String,
    /// The line number.
    pub line: u64,
    /// The start of the line.
    pub text: String,
    /// How the reference was established.
    pub certainty: Certainty,
}

/// A function that was added or edited.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ChangedCode {
    /// The name, with its container.
    pub name: String,
    /// The file in `head`.
    pub path: String,
    /// The line in that file.
    pub line: u64,
    /// The first lines of tests that contain the name. Indirect calls are not followed.
    pub tests: Vec<CodeLine>,
}

/// A credential in an added line.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct AddedSecret {
    /// Its type, such as `GitHub token`.
    pub kind: String,
    /// The file in `head`.
    pub path: String,
    /// The line in that file.
    pub line: u64,
}

/// A suggested reviewer.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct Reviewer {
    /// An owner from CODEOWNERS, or an author as `Name <email>`.
    pub name: String,
    /// The number of changed files that CODEOWNERS assigns to them.
    pub num_owned_files: u64,
    /// The number of lines in and around the change that they last edited.
    pub num_lines: u64,
}

impl ReviewBody {
    /// Checks whether the change adds a secret, or affects a definition that another repository uses.
    pub fn has_findings(&self) -> bool {
        !self.secrets.is_empty() || self.interface_changes.iter().any(|it| !it.callers.is_empty())
    }
}

impl InterfaceChange {
    fn verb(&self) -> &'static str {
        match self.change.as_str() {
            "removed" => "was removed",
            "moved" => "was moved",
            _ => "has a new signature",
        }
    }
}

impl CodeLine {
    fn place(&self) -> String {
        format!("{}:{}:{}", self.repo, self.path, self.line)
    }
}
