//! Documents waiting to be indexed.

use crate::builder::definitions::Definitions;
use ax_proto::manifest::Finding;
use ax_syntax::Language;
use bytes::Bytes;

/// A document that is already in the document table, but has not been indexed yet.
pub(super) struct PendingDoc {
    pub(super) doc: u32,
    pub(super) path: String,
    pub(super) text: Bytes,
    /// Initially the language set by the file's attributes. Once the chunk is indexed, the final
    /// language, or `None` if it has no grammar.
    pub(super) language: Option<&'static Language>,
    /// Definitions that the caller supplied with the document.
    pub(super) known: Option<Definitions>,
    /// The analysers' findings for the document.
    pub(super) findings: Vec<Finding>,
    /// Whether to skip parsing, and the ranking statistics of the text.
    pub(super) is_provisional: bool,
}

/// Data that a merge carries over from a document's source segment, or that an import omits.
#[derive(Default)]
pub(crate) struct Known {
    /// The parser's definitions, excluding those added by analysers.
    pub(crate) definitions: Option<Definitions>,
    pub(crate) findings: Vec<Finding>,
    pub(crate) is_provisional: bool,
}
