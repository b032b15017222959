//! The results of resolution.

use crate::{FileId, Position};

/// The meaning of a name at a position.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Resolution {
    /// The definitions, best first; never empty. There are several for overloads that cannot be
    /// told apart, for conditional definitions, and for a definition with its declarations. The
    /// name in a definition resolves to that definition.
    Resolved(Vec<Target>),
    /// The name comes from this library, which is not indexed. Do not offer name matches.
    External(String),
    /// The resolver cannot tell. Fall back to name matches.
    Unresolved,
}

/// A definition that a name resolves to.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Target {
    /// The file that contains the definition.
    pub file: FileId,
    /// The file's language name.
    pub language: String,
    /// The defined name, which differs from the name at the use if that is an alias.
    pub name: String,
    /// A symbol kind of the index, such as `function`, or `parameter`.
    pub kind: String,
    /// Name of the enclosing definition.
    pub container: Option<String>,
    /// Position of the name. For a module that is a whole file, the start of the file.
    pub position: Position,
    /// Last line of the definition.
    pub end_line: u64,
    /// The line that contains the name, with surrounding whitespace trimmed.
    pub signature: String,
    /// Whether only its own file can refer to the definition, as for a local variable.
    pub is_local: bool,
}

/// Whether an occurrence of a name refers to a given definition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// It refers to the definition.
    Same,
    /// It refers to something else.
    Different,
    /// The resolver cannot tell.
    Unknown,
}

/// An occurrence of a definition's name, or of an alias for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Occurrence {
    /// Position of the first character.
    pub position: Position,
    /// The name as it is written here.
    pub name: String,
    /// Whether the occurrence refers to the definition.
    pub verdict: Verdict,
    /// Whether the occurrence defines or declares the name.
    pub is_definition: bool,
}

/// The description of a definition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Hover {
    /// The declaration without its body. It may have several lines.
    pub signature: String,
    /// The doc comment without comment markers; empty if there is none.
    pub documentation: String,
}
