//! The fields of SCIP's messages that this crate reads, declared by their numbers. See
//! <https://scip-code.org> for the format.

use prost::Message;

/// Field numbers of an index, which is read one field at a time.
pub(crate) mod index {
    pub const METADATA: u64 = 1;
    pub const DOCUMENT: u64 = 2;
}

/// Field numbers of a document, which is read one field at a time.
pub(crate) mod document {
    pub const PATH: u64 = 1;
    pub const OCCURRENCE: u64 = 2;
    pub const SYMBOL: u64 = 3;
    pub const POSITION_ENCODING: u64 = 6;
}

/// The bit in [`Occurrence::roles`] that marks a definition.
pub(crate) const DEFINITION: i32 = 1;

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Metadata {
    #[prost(message, optional, tag = "2")]
    pub tool: Option<Tool>,
    #[prost(string, tag = "3")]
    pub project_root: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Tool {
    #[prost(string, tag = "1")]
    pub name: String,
    #[prost(string, tag = "2")]
    pub version: String,
}

/// A range is either a list of three or four numbers, or one of the two typed messages.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Occurrence {
    #[prost(int32, repeated, tag = "1")]
    pub range: Vec<i32>,
    #[prost(string, tag = "2")]
    pub symbol: String,
    #[prost(int32, tag = "3")]
    pub roles: i32,
    #[prost(int32, repeated, tag = "7")]
    pub enclosing_range: Vec<i32>,
    #[prost(message, optional, tag = "8")]
    pub single_line: Option<SingleLine>,
    #[prost(message, optional, tag = "9")]
    pub multi_line: Option<MultiLine>,
    #[prost(message, optional, tag = "11")]
    pub enclosing_lines: Option<MultiLine>,
}

#[derive(Clone, Copy, PartialEq, Message)]
pub(crate) struct SingleLine {
    #[prost(int32, tag = "1")]
    pub line: i32,
    #[prost(int32, tag = "2")]
    pub start: i32,
    #[prost(int32, tag = "3")]
    pub end: i32,
}

#[derive(Clone, Copy, PartialEq, Message)]
pub(crate) struct MultiLine {
    #[prost(int32, tag = "1")]
    pub line: i32,
    #[prost(int32, tag = "2")]
    pub start: i32,
    #[prost(int32, tag = "3")]
    pub end_line: i32,
    #[prost(int32, tag = "4")]
    pub end: i32,
}

/// Texts are declared as bytes, because an indexer may copy a comment that is not UTF-8.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct SymbolInformation {
    #[prost(string, tag = "1")]
    pub symbol: String,
    #[prost(bytes = "vec", repeated, tag = "3")]
    pub documentation: Vec<Vec<u8>>,
    #[prost(message, repeated, tag = "4")]
    pub relationships: Vec<Relationship>,
    #[prost(message, optional, tag = "7")]
    pub signature: Option<Signature>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Signature {
    #[prost(bytes = "vec", tag = "5")]
    pub text: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Relationship {
    #[prost(string, tag = "1")]
    pub symbol: String,
    #[prost(bool, tag = "2")]
    pub is_reference: bool,
    #[prost(bool, tag = "3")]
    pub is_implementation: bool,
    #[prost(bool, tag = "5")]
    pub is_definition: bool,
}
