//! The interface `ax:plugin` as the host has it: the values of `proto/plugin`, which documents each field, and what a
//! call takes and gives in each world. Their JSON is that of fixtures.
//!
//! A published version never changes. Another one gets a folder of its own in `proto/plugin`, an entry in [`VERSIONS`],
//! and types that `sandbox` converts to these.

mod check;
mod values;

pub use values::*;

use crate::World;
use serde::{Deserialize, Serialize};

/// The version that new plugins are built against.
pub const VERSION: &str = "1.0.0";
/// Every version that this release runs.
pub const VERSIONS: &[&str] = &[VERSION];

/// The files of [`VERSION`], by their names.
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
    /// Of an analyser.
    Analyse(Vec<File>),
    /// Of a filter.
    Check(Vec<Text>),
    /// Of a ranker.
    Rank {
        /// The search.
        question: Question,
        /// Its best files.
        hits: Vec<Hit>,
    },
    /// Of a command.
    Run(Vec<String>),
}

/// What a call returns.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Output {
    /// Of an analyser.
    Findings(Vec<Findings>),
    /// Of a filter.
    Verdicts(Vec<Verdict>),
    /// Of a ranker.
    Scores(Vec<f64>),
    /// Of a command that succeeds.
    Printed(String),
    /// Of a command that refuses.
    Refused(String),
}

impl Input {
    /// The world that takes it.
    pub fn world(&self) -> World {
        match self {
            Self::Analyse(_) => World::Analyser,
            Self::Check(_) => World::Filter,
            Self::Rank { .. } => World::Ranker,
            Self::Run(_) => World::Command,
        }
    }

    /// A call for each of its files alone; none in the worlds that take no files.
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
    /// What it has for each file, as if that had been alone in the call.
    pub fn each_alone(self) -> Vec<Self> {
        match self {
            Self::Findings(all) => all.into_iter().map(|it| Self::Findings(vec![it])).collect(),
            Self::Verdicts(all) => all.into_iter().map(|it| Self::Verdicts(vec![it])).collect(),
            Self::Scores(_) | Self::Printed(_) | Self::Refused(_) => Vec::new(),
        }
    }
}

/// Bytes as the text that a plugin gets. Each byte that is not UTF-8 becomes a `?`, so that all places stay.
pub fn text_of(bytes: &[u8]) -> String {
    if let Ok(text) = std::str::from_utf8(bytes) {
        return text.to_owned();
    }
    let mended = |chunk: std::str::Utf8Chunk<'_>| {
        chunk.valid().to_owned() + &"?".repeat(chunk.invalid().len())
    };
    bytes.utf8_chunks().map(mended).collect()
}
