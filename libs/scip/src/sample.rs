//! Writes small SCIP indexes for tests, in the way that scip-typescript does: with ranges as lists,
//! columns in UTF-16, and signatures in the documentation.

use crate::messages::{
    DEFINITION, Metadata, Occurrence, Relationship, SymbolInformation, Tool, document, index,
};
use prost::{Message, encoding::encode_varint};

/// The document of one file.
pub struct SampleFile {
    text: String,
    pub(crate) encoded: Vec<u8>,
}

impl SampleFile {
    /// Starts the document of the file at `path`, which has `text`.
    pub fn new(path: &str, text: &str) -> Self {
        Self { text: text.to_owned(), encoded: field(document::PATH, path.as_bytes()) }
    }

    /// Adds a reference to `symbol` at the first `name` on `line`, which starts at 1.
    pub fn uses(self, line: usize, name: &str, symbol: &str) -> Self {
        self.occurs(line, name, symbol, 0)
    }

    /// Adds a definition of `symbol` at the first `name` on `line`, which starts at 1.
    pub fn defines(self, line: usize, name: &str, symbol: &str) -> Self {
        self.occurs(line, name, symbol, DEFINITION)
    }

    /// Adds the signature and the doc comment of `symbol`.
    pub fn describes(self, symbol: &str, signature: &str, comment: &str) -> Self {
        let documentation = vec![format!("```ts\n{signature}\n```").into(), comment.into()];
        let symbol = symbol.to_owned();
        self.with(document::SYMBOL, SymbolInformation { symbol, documentation, ..<_>::default() })
    }

    /// Records that the method `symbol` implements the method `other`.
    pub fn implements(self, symbol: &str, other: &str) -> Self {
        let relationships = vec![Relationship {
            symbol: other.to_owned(),
            is_reference: true,
            is_implementation: true,
            is_definition: false,
        }];
        let symbol = symbol.to_owned();
        self.with(document::SYMBOL, SymbolInformation { symbol, relationships, ..<_>::default() })
    }

    fn occurs(self, line: usize, name: &str, symbol: &str, roles: i32) -> Self {
        let text = self.text.lines().nth(line - 1).expect("the sample has the line");
        let (before, _) = text.split_once(name).expect("the line has the name");
        let [start, len] = [before, name].map(|it| it.encode_utf16().count() as i32);
        let (range, symbol) = (vec![line as i32 - 1, start, start + len], symbol.to_owned());
        self.with(document::OCCURRENCE, Occurrence { range, symbol, roles, ..<_>::default() })
    }

    pub(crate) fn with(mut self, number: u64, message: impl Message) -> Self {
        self.encoded.extend(field(number, &message.encode_to_vec()));
        self
    }
}

/// Encodes an index that `indexer` wrote.
pub fn encode(indexer: &str, files: impl IntoIterator<Item = SampleFile>) -> Vec<u8> {
    let tool = Some(Tool { name: indexer.to_owned(), version: "1.0".to_owned() });
    let metadata = Metadata { tool, project_root: "file:///build".to_owned() };
    let documents = files.into_iter().flat_map(|file| field(index::DOCUMENT, &file.encoded));
    field(index::METADATA, &metadata.encode_to_vec()).into_iter().chain(documents).collect()
}

/// Returns the body of an upload, given the path and the blob id of each file in the commit.
pub fn body(files: &[(&str, &str)], index: &[u8]) -> Vec<u8> {
    let entries = files.iter().map(|(path, blob)| format!("100644 blob {blob}\t{path}\0"));
    [entries.collect::<String>().as_bytes(), b"\0", index].concat()
}

pub(crate) fn field(number: u64, payload: &[u8]) -> Vec<u8> {
    let mut encoded = Vec::new();
    encode_varint((number << 3) | 2, &mut encoded);
    encode_varint(payload.len() as u64, &mut encoded);
    encoded.extend_from_slice(payload);
    encoded
}
