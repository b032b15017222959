//! Host-side types of the `ax:plugin` interface: the values defined and documented in
//! `proto/plugin`, and each world's input and output. Fixtures use their JSON form.
//!
//! Published versions are immutable. A new version needs its own directory in `proto/plugin`, an
//! entry in [`VERSIONS`], and types that `sandbox` converts to the ones here.

mod check;
mod values;

pub use values::*;

use crate::World;
use serde::{Deserialize, Serialize};

/// The version that new plugins are built against.
pub const VERSION: &str = "1.0.0";
/// All interface versions that this release supports.
pub const VERSIONS: &[&str] = &[VERSION];

/// The names and contents of the WIT files for [`VERSION`].
pub const WIT: &[(&str, &str)] = &[
    ("host.wit", include_str!("../../../../proto/plugin/host.wit")),
    ("analyser.wit", include_str!("../../../../proto/plugin/analyser.wit")),
    ("filter.wit", include_str!("../../../../proto/plugin/filter.wit")),
    ("ranker.wit", include_str!("../../../../proto/plugin/ranker.wit")),
    ("command.wit", include_str!("../../../../proto/plugin/command.wit")),
];

/// The arguments of a call.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Input {
    /// Files for an analyser.
    Analyse(Vec<File>),
    /// Texts for a filter.
    Check(Vec<Text>),
    /// Search results for a ranker.
    Rank {
        /// The search query.
        question: Question,
        /// The top-ranked files.
        hits: Vec<Hit>,
    },
    /// Arguments for a command.
    Run(Vec<String>),
}

/// The return value of a call.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Output {
    /// An analyser's findings for each file.
    Findings(Vec<Findings>),
    /// A filter's verdict on each text.
    Verdicts(Vec<Verdict>),
    /// A ranker's score for each hit.
    Scores(Vec<f64>),
    /// The output of a successful command.
    Printed(String),
    /// The error message of a failed command.
    Refused(String),
}

impl Input {
    /// Returns the world that accepts this input.
    pub fn world(&self) -> World {
        match self {
            Self::Analyse(_) => World::Analyser,
            Self::Check(_) => World::Filter,
            Self::Rank { .. } => World::Ranker,
            Self::Run(_) => World::Command,
        }
    }

    /// Splits a batch into one input per file. Returns nothing for rankers and commands.
    pub fn each_alone(&self) -> Vec<Self> {
        match self {
            Self::Analyse(files) => {
                files.iter().map(|it| Self::Analyse(vec![it.clone()])).collect()
            }
            Self::Check(texts) => texts.iter().map(|it| Self::Check(vec![it.clone()])).collect(),
            Self::Rank { .. } | Self::Run(_) => Vec::new(),
        }
    }

    pub(crate) fn num_files(&self) -> usize {
        match self {
            Self::Analyse(files) => files.len(),
            Self::Check(texts) => texts.len(),
            Self::Rank { .. } | Self::Run(_) => 0,
        }
    }
}

impl Output {
    /// Splits the output of a batch into one output per file.
    pub fn each_alone(self) -> Vec<Self> {
        match self {
            Self::Findings(all) => all.into_iter().map(|it| Self::Findings(vec![it])).collect(),
            Self::Verdicts(all) => all.into_iter().map(|it| Self::Verdicts(vec![it])).collect(),
            Self::Scores(_) | Self::Printed(_) | Self::Refused(_) => Vec::new(),
        }
    }
}

/// Converts bytes to the text passed to a plugin. Each invalid UTF-8 byte becomes `?`, which
/// preserves all offsets.
pub fn to_plugin_text(bytes: &[u8]) -> String {
    if let Ok(text) = std::str::from_utf8(bytes) {
        return text.to_owned();
    }
    let mended = |chunk: std::str::Utf8Chunk<'_>| {
        chunk.valid().to_owned() + &"?".repeat(chunk.invalid().len())
    };
    bytes.utf8_chunks().map(mended).collect()
}
