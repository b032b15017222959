//! Documents that wait to be indexed.

use crate::definitions::Definitions;
use ax_proto::manifest::Finding;
use ax_syntax::Language;
use bytes::Bytes;

/// A document that is in the table of documents already, and not indexed yet.
pub(super) struct PendingDoc {
    pub(super) doc: u32,
    pub(super) path: String,
    pub(super) text: Bytes,
    /// The one that its attributes name, until its chunk is indexed; then the one that it has, if that has a grammar.
    pub(super) language: Option<&'static Language>,
    /// Definitions that the caller gave with the document.
    pub(super) known: Option<Definitions>,
    /// What analysers say of it.
    pub(super) findings: Vec<Finding>,
}

/// What a merge knows of a document already.
#[derive(Default)]
pub(crate) struct Known {
    /// Without those of analysers.
    pub(crate) definitions: Option<Definitions>,
    pub(crate) findings: Vec<Finding>,
}
