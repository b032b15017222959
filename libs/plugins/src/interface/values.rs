//! The records and variants of `proto/plugin`.

#![allow(missing_docs)] // the fields are documented in the .wit files
#![allow(clippy::disallowed_macros)] // Wasmtime's derive macros use `debug_assert!`

use serde::{Deserialize, Serialize};
use wasmtime::component::{ComponentType, Lift, Lower};

/// A file passed to an analyser.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct File {
    pub repo: String,
    pub path: String,
    pub language: String,
    pub text: String,
    pub definitions: Vec<Definition>,
}

/// A symbol definition in a file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lift, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Definition {
    pub start: u32,
    pub end: u32,
    pub kind: String,
}

/// A named value.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lift)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Field {
    pub name: String,
    pub value: String,
}

/// An analyser's results for one file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lift)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Findings {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<Field>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub definitions: Vec<Definition>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<u32>,
}

/// A file passed to a filter.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Text {
    pub repo: String,
    pub path: String,
    pub text: String,
}

/// A byte range in a text.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lift)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Span {
    pub start: u32,
    pub end: u32,
}

/// A filter's decision about one file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ComponentType, Lift)]
#[component(variant)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    #[component(name = "keep")]
    Keep,
    #[component(name = "skip")]
    Skip(String),
    #[component(name = "redact")]
    Redact(Vec<Span>),
}

/// The search query passed to a ranker.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Question {
    pub query: String,
    #[component(name = "today-ms")]
    pub today_ms: i64,
}

/// One component of a score.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Signal {
    pub name: String,
    pub value: f32,
}

/// A search result passed to a ranker.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Hit {
    pub repo: String,
    pub path: String,
    pub language: String,
    pub score: f64,
    pub signals: Vec<Signal>,
    pub labels: Vec<String>,
    #[component(name = "committed-at-ms")]
    pub committed_at_ms: i64,
    pub size: u64,
    #[component(name = "matched-lines")]
    pub matched_lines: u32,
}

/// A matching line.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Line {
    pub number: u32,
    pub text: String,
}

/// A file in the results of a command's search.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Found {
    pub repo: String,
    pub path: String,
    pub language: String,
    pub labels: Vec<String>,
    pub lines: Vec<Line>,
    #[component(name = "matched-lines")]
    pub matched_lines: u32,
}

/// The results of a command's search.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Answer {
    pub files: Vec<Found>,
    pub complete: bool,
}

/// An HTTP response.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ComponentType, Lower)]
#[component(record)]
#[serde(default, deny_unknown_fields)]
pub struct Response {
    pub status: u16,
    pub body: String,
}

impl Findings {
    /// Name of the field that lists the analysers that failed on a file.
    pub const FAILED: &str = "plugin-failed";

    /// Returns the tags and fields as index labels.
    pub fn labels(&self) -> Vec<String> {
        let tags = self.tags.iter().map(|tag| format!("tag:{tag}"));
        let fields = self.fields.iter().map(|it| format!("field.{}:{}", it.name, it.value));
        tags.chain(fields).collect()
    }
}
