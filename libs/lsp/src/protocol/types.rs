//! The parameters and results of the supported messages.

use serde::{Deserialize, Serialize};

/// A position in a document. Both numbers start at 0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    pub line: u32,
    /// Offset in the units of the negotiated encoding.
    pub character: u32,
}

/// A range whose end is exclusive.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Range {
    pub start: Position,
    pub end: Position,
}

/// A range in a file that the editor can open.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Location {
    pub uri: String,
    pub range: Range,
}

/// A document. Only `textDocument/didOpen` gives its language and text.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TextDocument {
    pub uri: String,
    #[serde(default)]
    pub language_id: String,
    #[serde(default)]
    pub text: String,
}

/// The parameters of the notifications that open, change and close a document.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DocumentParams {
    pub text_document: TextDocument,
    #[serde(default)]
    pub content_changes: Vec<ContentChange>,
}

/// The whole new text of a document. The server does not offer incremental changes.
#[derive(Debug, Deserialize)]
pub struct ContentChange {
    pub text: String,
}

/// The parameters of all requests about a position.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PositionParams {
    pub text_document: TextDocument,
    pub position: Position,
    #[serde(default)]
    pub context: ReferenceContext,
}

/// The options of `textDocument/references`.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ReferenceContext {
    pub include_declaration: bool,
}

/// The parameters of `workspace/symbol`.
#[derive(Debug, Deserialize)]
pub struct SymbolParams {
    pub query: String,
}

/// A result of `workspace/symbol`.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SymbolInformation {
    pub name: String,
    pub kind: u8,
    pub location: Location,
    pub container_name: String,
}

/// Returns the LSP `SymbolKind` for a kind of the API. A client that does not list its kinds
/// supports only those up to 18.
pub fn symbol_kind(kind: &str, has_all_kinds: bool) -> u8 {
    match kind {
        "module" => 2,
        "struct" | "union" if has_all_kinds => 23,
        "class" | "type" | "struct" | "union" => 5,
        "method" => 6,
        "field" => 8,
        "enum" => 10,
        "interface" | "trait" => 11,
        "function" | "macro" => 12,
        "variant" if has_all_kinds => 22,
        "constant" | "variant" => 14,
        _ => 13,
    }
}
