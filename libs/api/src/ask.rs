//! The request and the events of an answer from a chat model.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A question, or code to explain.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AskRequest {
    /// The question. It is optional if `path` is set.
    pub question: String,
    /// The repository to start in.
    pub repo: String,
    /// A file of `repo` to explain.
    pub path: String,
    /// The file's indexed branch; defaults to the default branch.
    pub branch: String,
    /// The first line to explain; 0 for the start of the file.
    pub start_line: u64,
    /// The last line to explain; 0 for the end of the file.
    pub end_line: u64,
}

/// One event of an answer. The last event is `done` or `error`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum AskEvent {
    /// A tool is being called.
    Step {
        /// The tool and its arguments.
        text: String,
    },
    /// The next piece of the answer, as untrusted plain text.
    Text {
        /// The piece.
        text: String,
    },
    /// The next piece of the answer, which refers to code.
    Citation(Citation),
    /// The answer has ended.
    Done {
        /// The number of input and output tokens used.
        num_tokens: u64,
        /// Whether a limit on tokens cut the answer short.
        truncated: bool,
    },
    /// The answer has failed. Any earlier text is incomplete.
    Error {
        /// The error code.
        code: String,
        /// The cause, and the next step.
        text: String,
    },
}

/// A reference to lines of code, checked against the index.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct Citation {
    /// The reference as the model wrote it.
    pub text: String,
    /// Why the reference cannot be trusted; empty if the lines exist and the model saw the file.
    pub problem: String,
    /// The repository.
    pub repo: String,
    /// The file.
    pub path: String,
    /// The first line, or 0 if the whole file is cited.
    pub start_line: u64,
    /// The last line, or 0 if the whole file is cited.
    pub end_line: u64,
    /// The lines in the web UI, relative to the server's URL; empty if they do not exist.
    pub link: String,
}

impl AskEvent {
    /// Returns this event's part of the answer as plain text, in which invalid citations are marked.
    pub fn answer_text(&self) -> String {
        match self {
            Self::Citation(Citation { text, problem, .. }) if !problem.is_empty() => {
                format!("{text} ({problem})")
            }
            Self::Text { text } | Self::Citation(Citation { text, .. }) => text.clone(),
            _ => String::new(),
        }
    }
}
