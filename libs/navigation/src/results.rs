//! The requests and results of the navigator.

use super::SourceFile;
use ax_api::navigate::Certainty;
use ax_engine::{FileReferences, NameAtPosition, Occurrence, Symbol};
use ax_proto::search::Summary;
use ax_search::lookups::NavigateOptions;
use std::sync::Arc;

/// The identifier that a request starts from.
#[derive(Debug, Clone)]
pub struct Cursor {
    /// The identifier, its columns and its context. The origin's branch is the requested one, or
    /// else the first branch that has this version of the file.
    pub place: NameAtPosition,
    /// Line number, starting at 1.
    pub line: u64,
    /// The file that contains the identifier.
    pub file: Arc<SourceFile>,
    /// The page, timeout and version token of the request.
    pub options: NavigateOptions,
}

/// A definition, and how it was found.
#[derive(Debug, Clone, Default)]
pub struct Definition {
    /// The name and location.
    pub symbol: Symbol,
    /// How the definition was found.
    pub certainty: Certainty,
}

/// A page of definitions or implementations.
#[derive(Debug, Clone, Default)]
pub struct Definitions {
    /// The definitions, most likely first.
    pub found: Vec<Definition>,
    /// The library that the name comes from, if that library is not indexed.
    pub external: Option<String>,
    /// Whether the name occurs in too many files to check them all for implementations.
    pub limited: bool,
    /// The missing shards, and the manifest versions that were read.
    pub summary: Summary,
}

/// Selects the references to return.
#[derive(Debug, Clone, Default)]
pub struct ReferenceFilter {
    /// Only files in this language or its family. Empty for any.
    pub language: String,
    /// Only files in this repository. Empty for any.
    pub repo: String,
    /// Minimum certainty.
    pub certainty: Certainty,
    /// Maximum number of occurrences to return per file.
    pub max_per_file: u32,
}

/// The references in one file.
#[derive(Debug, Clone, Default)]
pub struct ReferenceFile {
    /// The file and its occurrences.
    pub file: FileReferences,
    /// The certainty of each entry of `file.occurrences`.
    pub certainties: Vec<Certainty>,
}

impl ReferenceFile {
    /// Gives all occurrences in `file` the same certainty.
    pub fn uniform(file: FileReferences, certainty: Certainty) -> Self {
        Self { certainties: vec![certainty; file.occurrences.len()], file }
    }

    /// Returns the occurrences of each line, with the highest certainty on that line.
    pub fn lines(&self) -> impl Iterator<Item = (&[Occurrence], Certainty)> {
        let mut certainties = self.certainties.iter().copied();
        let lines = self.file.occurrences.chunk_by(|a, b| a.line == b.line);
        lines.map(move |line| {
            (line, certainties.by_ref().take(line.len()).max().unwrap_or_default())
        })
    }
}

/// A page of references.
#[derive(Debug, Clone, Default)]
pub struct References {
    /// The files, nearest first.
    pub files: Vec<ReferenceFile>,
    /// Whether the name occurs in too many files to resolve them all.
    pub limited: bool,
    /// The missing shards, and the manifest versions that were read.
    pub summary: Summary,
}

/// The text that describes a symbol.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Description {
    /// The declaration without its body.
    pub signature: String,
    /// The doc comment without its comment markers.
    pub documentation: String,
}

/// The description of the symbol at a cursor.
#[derive(Debug, Clone, Default)]
pub struct Hover {
    /// The most likely definition.
    pub definition: Option<Definition>,
    /// The signature and documentation.
    pub description: Description,
    /// How the description was found.
    pub certainty: Certainty,
    /// The library that the name comes from, if that library is not indexed.
    pub external: Option<String>,
    /// The missing shards, and the manifest versions that were read.
    pub summary: Summary,
}
