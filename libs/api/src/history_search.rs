//! The results of a history search, and the state of a history index.

use crate::line::LineBody;
use ax_common::plural;
use ax_model::HistoryDepth;
use ax_proto::{cluster::HistoryProgress, search as pb};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The matches in a commit.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CommitMatchBody {
    /// Author name.
    pub author: String,
    /// Author email address.
    pub email: String,
    /// First line of the message.
    pub subject: String,
    /// For `type:commit`, the matching lines of the message.
    pub message: Vec<LineBody>,
    /// For `type:diff`, the first matching files.
    pub files: Vec<ChangedFileBody>,
    /// Number of matching files, including those that are not listed.
    pub num_files: u64,
}

/// A matching file of a commit.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ChangedFileBody {
    /// The new path, or the old path of a deleted file.
    pub path: String,
    /// The path before a rename.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub old_path: String,
    /// Language name; empty if unknown.
    pub language: String,
    /// The matching lines, in the order of a diff.
    pub lines: Vec<ChangedLineBody>,
}

/// A line that a commit added or removed.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ChangedLineBody {
    /// Whether the line was removed. Its number then refers to the old version of the file.
    pub removed: bool,
    /// The line.
    #[serde(flatten)]
    pub line: LineBody,
}

/// The state of a repository's history index.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct HistoryIndexBody {
    /// `all`, or the number of commits that the index started with.
    pub depth: String,
    /// Whether ingest has emitted all commits.
    pub complete: bool,
    /// Number of commits that are known to be waiting.
    pub num_waiting: u64,
    /// Number of commits that lack some changes, because they are too large or cannot be read.
    pub num_incomplete: u64,
    /// Why indexing cannot continue; empty if it can.
    pub failure: String,
    /// Whether the repository is a shallow clone, whose older commits cannot be indexed.
    pub shallow: bool,
}

impl ChangedLineBody {
    /// Returns the line's sign in a diff.
    pub fn sign(&self) -> char {
        if self.removed { '-' } else { '+' }
    }
}

impl CommitMatchBody {
    /// Returns the number of lines that are listed.
    pub fn num_listed(&self) -> u64 {
        self.files.iter().fold(self.message.len(), |sum, file| sum + file.lines.len()) as u64
    }

    /// Returns the matches as lines of plain text, without control characters.
    pub fn excerpt(&self, max_chars: usize) -> Vec<String> {
        let text = |line: &LineBody| {
            // Start near the match if a long line would otherwise hide it.
            let start = line.ranges.first().map_or(0, |(start, _)| *start as usize);
            let start = if start < max_chars / 2 {
                0
            } else {
                line.text.floor_char_boundary(start - max_chars / 4)
            };
            let rest = line.text[start..].trim_end();
            let [before, after] = [start > 0, rest.chars().count() > max_chars]
                .map(|is_cut| if is_cut { "…" } else { "" });
            format!("{before}{rest:.max_chars$}{after}")
        };
        let mut lines: Vec<_> = self
            .message
            .iter()
            .filter(|line| line.number > 1)
            .map(|line| format!("  {}", text(line)))
            .collect();
        for file in &self.files {
            lines.push(file.path.clone());
            lines.extend(file.lines.iter().map(|changed| {
                format!("{}{}: {}", changed.sign(), changed.line.number, text(&changed.line))
            }));
        }
        lines.iter().map(|line| line.replace(char::is_control, " ")).collect()
    }
}

impl From<pb::CommitMatch> for CommitMatchBody {
    fn from(found: pb::CommitMatch) -> Self {
        let line = |changed: pb::ChangedLine| ChangedLineBody {
            removed: changed.removed,
            line: changed.line.unwrap_or_default().into(),
        };
        let file = |pb::ChangedFile { path, old_path, language, lines }| ChangedFileBody {
            path,
            old_path,
            language,
            lines: lines.into_iter().map(line).collect(),
        };
        Self {
            author: found.author,
            email: found.email,
            subject: found.subject,
            message: found.message.into_iter().map(LineBody::from).collect(),
            files: found.files.into_iter().map(file).collect(),
            num_files: found.num_files,
        }
    }
}

impl HistoryIndexBody {
    /// Returns `None` if the history is not indexed.
    pub fn new(depth: u32, progress: Option<HistoryProgress>) -> Option<Self> {
        let HistoryProgress { is_complete, num_waiting, num_incomplete, failure, is_shallow } =
            progress.unwrap_or_default();
        (depth > 0).then(|| Self {
            depth: HistoryDepth(depth).to_string(),
            complete: is_complete,
            num_waiting,
            num_incomplete,
            failure,
            shallow: is_shallow,
        })
    }

    /// Describes the work that remains, unless it has ended or failed.
    pub fn pending(&self) -> Option<String> {
        match self.num_waiting {
            _ if self.complete || !self.failure.is_empty() => None,
            0 => Some("indexing history".to_owned()),
            num => Some(format!("indexing history ({} left)", plural(num, "commit"))),
        }
    }

    /// Describes a lasting gap in the index.
    pub fn warning(&self) -> Option<String> {
        if !self.failure.is_empty() {
            return Some(format!("cannot index the history: {}", self.failure));
        }
        let commits = plural(self.num_incomplete, "commit");
        (self.num_incomplete > 0).then(|| {
            format!("the history index lacks oversized or unreadable changes in {commits}, or late changes to a purged path")
        })
    }
}

impl fmt::Display for HistoryIndexBody {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.shallow {
            write!(f, "only the commits of a shallow clone")?;
        } else {
            write!(f, "{} commits", self.depth)?;
        }
        self.pending().map_or(Ok(()), |pending| write!(f, ", {pending}"))
    }
}
