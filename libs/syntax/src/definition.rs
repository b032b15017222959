//! The results of extraction.

use std::ops::Range;

use crate::Kind;

/// A symbol definition in a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Definition {
    /// The symbol name, with invalid UTF-8 replaced.
    pub name: String,
    /// The symbol kind.
    pub kind: Kind,
    /// The byte offset of the name in the text.
    pub start: usize,
    /// One past the last byte of the name.
    pub end: usize,
    /// One past the last byte of the whole definition.
    pub whole_end: usize,
    /// The name of the enclosing definition, or of the type that this symbol is declared for.
    pub container: Option<String>,
}

/// The definitions, comments and strings in a text.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Outline {
    /// The definitions, ordered by the position of their names.
    pub definitions: Vec<Definition>,
    /// The ascending byte ranges of comments and strings, with code between any two ranges. Code
    /// interpolated into a string is treated as code.
    pub prose: Vec<Range<usize>>,
}
