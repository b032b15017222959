//! Response types for logs, diffs and blame.

use crate::coverage::Coverage;
use ax_proto::search::Commit;
pub use ax_proto::search::{DiffHunk, FileDiff};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Maximum number of commits on a page of a log.
pub const MAX_COMMITS: u32 = 500;

/// A commit.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CommitBody {
    /// Full commit ID.
    pub id: String,
    /// IDs of the parents.
    pub parents: Vec<String>,
    /// Author's name, after `.mailmap` is applied.
    pub author: String,
    /// Author's email address, after `.mailmap` is applied.
    pub email: String,
    /// Date in the author's time zone, such as `2026-03-01`.
    pub date: String,
    /// Author time, in milliseconds since 1970.
    pub authored_at_ms: i64,
    /// First paragraph of the message, on one line of at most 200 characters.
    pub subject: String,
    /// In a log or a blame, the path in this commit, which differs before a rename.
    pub path: String,
}

/// One page of a log.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CommitsBody {
    /// The commits, newest first.
    pub commits: Vec<CommitBody>,
    /// Cursor for the next page, or null on the last page. Even an empty page can have a cursor.
    pub next: Option<String>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// One page of the changes in a commit, or between two commits.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct DiffBody {
    /// The commit with the new versions.
    pub commit: CommitBody,
    /// That commit's full message.
    pub message: String,
    /// ID of the commit with the old versions, or null if `commit` has no parent.
    pub base: Option<String>,
    /// In a comparison, the newest 50 commits that the base lacks.
    pub commits: Vec<CommitBody>,
    /// Whether the base lacks more commits than are listed.
    pub more_commits: bool,
    /// Number of changed files on all pages.
    pub num_files: u64,
    /// The changed files, sorted by path.
    pub files: Vec<FileDiff>,
    /// Cursor for the next page, or null on the last page.
    pub next: Option<String>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// The origin of each line of a file.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct BlameBody {
    /// ID of the commit at which the file was read.
    pub rev: String,
    /// Git blob ID of the file.
    pub blob: String,
    /// Ranges that together cover all lines, in order.
    pub ranges: Vec<BlameRangeBody>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// Consecutive lines that come from one commit.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct BlameRangeBody {
    /// First line, starting at 1.
    pub line: u64,
    /// Number of lines.
    pub num_lines: u64,
    /// The commit that last changed the lines.
    pub commit: CommitBody,
    /// Number of the first line in that commit's version of the file.
    pub source_line: u64,
    /// ID of the parent that has the file's previous version, or empty if the commit added the file.
    pub previous: String,
    /// The file's path in `previous`.
    pub previous_path: String,
}

impl BlameBody {
    /// Returns the range that contains a line.
    pub fn range_at(&self, line: u64) -> Option<&BlameRangeBody> {
        self.ranges[..self.ranges.partition_point(|range| range.line <= line)].last()
    }
}

impl From<Commit> for CommitBody {
    fn from(commit: Commit) -> Self {
        let Commit { id, parents, author, email, date, authored_at_ms, subject, path, .. } = commit;
        Self { id, parents, author, email, date, authored_at_ms, subject, path }
    }
}

impl From<Commit> for BlameRangeBody {
    fn from(run: Commit) -> Self {
        let Commit { line, num_lines, source_line, previous, previous_path, .. } = run.clone();
        Self { line, num_lines, commit: run.into(), source_line, previous, previous_path }
    }
}
