//! The symbol definitions of one document. They are either extracted by parsing the text (see
//! [`languages`](crate::builder::languages)) or copied from another segment (see [`reuse`](crate::builder::reuse)).

use crate::symbols::SymbolWithKind;
use ax_model::BlobId;
use ax_syntax::Language;
use std::time::Duration;

/// A document's symbol definitions, and the ranges of its comments and strings.
#[derive(Debug, Clone, Default)]
pub(crate) struct Definitions {
    /// The symbols, each paired with the name of its kind.
    pub(crate) symbols: Vec<SymbolWithKind>,
    /// The ranges, encoded by [`crate::segment::syntax_ranges`]; empty if the text was not parsed.
    pub(crate) marks: Vec<u8>,
    /// Whether parsing was abandoned because it took too long.
    pub(crate) given_up: bool,
    /// Whether parsing has been deferred.
    pub(crate) unparsed: bool,
}

impl Definitions {
    /// Creates a placeholder for a document that will be parsed later.
    pub(crate) fn unparsed() -> Self {
        Self { unparsed: true, ..Self::default() }
    }
}

/// A text in a language with a grammar.
#[derive(Clone, Copy)]
pub(crate) struct SourceText<'a> {
    pub(crate) blob: &'a BlobId,
    pub(crate) language: &'static Language,
    pub(crate) text: &'a [u8],
}

impl SourceText<'_> {
    /// Estimates the time needed to parse the text on one core.
    pub(crate) fn parsing_time(&self) -> Duration {
        self.language.outline_time(self.text.len())
    }

    /// Checks whether two texts have the same definitions. Also compares the bytes, which is nearly
    /// free and guards against a producer that gives two texts the same blob ID.
    pub(crate) fn is_equal(&self, other: &Self) -> bool {
        self.blob == other.blob && self.language == other.language && self.text == other.text
    }
}
