//! A line of a file or of a commit message.

use ax_proto::search as pb;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A matched line or a context line.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct LineBody {
    /// Line number, starting at 1.
    pub number: u64,
    /// Text of the line, without the line ending.
    pub text: String,
    /// Matches in `text`, as `[start, end)` byte offsets. Empty for a context line.
    pub ranges: Vec<(u32, u32)>,
    /// Whether `text` was truncated because the line is very long.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub cut: bool,
}

impl From<pb::Line> for LineBody {
    fn from(line: pb::Line) -> Self {
        let ranges = line.ranges.iter().map(|span| (span.start, span.end)).collect();
        Self { number: line.number, text: line.text, ranges, cut: line.cut }
    }
}
