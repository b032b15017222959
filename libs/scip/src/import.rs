//! Converts one SCIP document to its stored form.

use crate::{
    SymbolId, malformed,
    messages::{self, DEFINITION, SymbolInformation, document},
    wire,
};
use ax_model::CodedError;
use ax_proto::scip::{ColumnUnit, Document, Occurrence, Symbol};
use prost::Message;
use std::collections::HashMap;

/// Occurrences and symbol descriptions above this size are skipped, because a decoded message can
/// be many times larger.
const MAX_MESSAGE_BYTES: usize = 1 << 20;
/// Documents with more distinct symbols are skipped.
const MAX_SYMBOLS: usize = 200_000;
/// Maximum number of relationships that are kept for a symbol.
const MAX_RELATIONSHIPS: usize = 64;
/// Signatures and doc comments are truncated to this size.
const MAX_TEXT_BYTES: usize = 8 << 10;

/// Returns the unit of columns for documents that do not state one. The metadata's text encoding
/// is no guide: indexers that count UTF-16 also declare UTF-8 there.
pub(crate) fn default_unit(indexer: &str) -> ColumnUnit {
    match indexer {
        "scip-go" | "rust-analyzer" | "scip-clang" | "scip-ruby" | "scip-php" => ColumnUnit::Utf8,
        _ => ColumnUnit::Utf16,
    }
}

/// Returns a document's path and its stored form, which is `None` if it has too many symbols.
pub(crate) fn import(
    mut bytes: &[u8],
    unit: ColumnUnit,
) -> Result<(String, Option<Document>), CodedError> {
    let (mut path, mut builder) = (String::new(), Builder::default());
    builder.document.set_unit(unit);
    while !bytes.is_empty() {
        let (header, payload) = wire::take_field(&mut bytes)?;
        match (header.number, header.value) {
            _ if payload.len() > MAX_MESSAGE_BYTES => {}
            _ if builder.indexes.len() > MAX_SYMBOLS => return Ok((path, None)),
            (document::PATH, _) => path = String::from_utf8_lossy(payload).into_owned(),
            (document::OCCURRENCE, _) => builder.add_occurrence(decode(payload)?)?,
            (document::SYMBOL, _) => builder.describe(decode(payload)?),
            (document::POSITION_ENCODING, 1) => builder.document.set_unit(ColumnUnit::Utf8),
            (document::POSITION_ENCODING, 2) => builder.document.set_unit(ColumnUnit::Utf16),
            (document::POSITION_ENCODING, 3) => builder.document.set_unit(ColumnUnit::Utf32),
            (document::POSITION_ENCODING, other @ 4..) => {
                return Err(malformed(format!("the position encoding {other} is unknown")));
            }
            _ => {}
        }
    }
    Ok((path, Some(builder.finish())))
}

pub(crate) fn decode<M: Message + Default>(bytes: &[u8]) -> Result<M, CodedError> {
    M::decode(bytes).map_err(malformed)
}

#[derive(Default)]
struct Builder {
    document: Document,
    /// The index of each symbol in the document.
    indexes: HashMap<String, usize>,
}

impl Builder {
    fn index_of(&mut self, id: String) -> usize {
        let symbols = &mut self.document.symbols;
        *self.indexes.entry(id).or_insert_with_key(|id| {
            let key = SymbolId::new(id).key().unwrap_or_default();
            symbols.push(Symbol { id: id.clone(), key, ..Symbol::default() });
            symbols.len() - 1
        })
    }

    fn add_occurrence(&mut self, found: messages::Occurrence) -> Result<(), CodedError> {
        let range = match (found.single_line, found.multi_line, &found.range[..]) {
            (Some(it), ..) => [it.line, it.start, it.line, it.end],
            (_, Some(it), _) => [it.line, it.start, it.end_line, it.end],
            (_, _, &[line, start, end]) => [line, start, line, end],
            (_, _, &[line, start, end_line, end]) => [line, start, end_line, end],
            (_, _, other) => {
                let count = other.len();
                return Err(malformed(format!("a range has {count} numbers instead of 3 or 4")));
            }
        };
        // Indexers write negative and reversed ranges for some code that the compiler generates.
        let [Ok(line), Ok(start), Ok(end_line), Ok(end)] = range.map(u32::try_from) else {
            return Ok(());
        };
        if found.symbol.is_empty() || (end_line, end) < (line, start) {
            return Ok(());
        }
        let last_line = match (found.enclosing_lines, &found.enclosing_range[..]) {
            (Some(lines), _) => lines.end_line,
            (_, &[_, _, last_line, _]) => last_line,
            _ => 0,
        };
        let is_definition = found.roles & DEFINITION != 0;
        let symbol = self.index_of(found.symbol) as u32;
        self.document.occurrences.push(Occurrence {
            line,
            start,
            end: if end_line == line { end } else { start },
            symbol,
            is_definition,
            last_line: if is_definition { u32::try_from(last_line).unwrap_or(0) } else { 0 },
        });
        Ok(())
    }

    fn describe(&mut self, information: SymbolInformation) {
        let (signature, documentation) = texts(&information);
        let index = self.index_of(information.symbol);
        let related = |is_wanted: fn(&messages::Relationship) -> bool| {
            let all = information.relationships.iter().take(MAX_RELATIONSHIPS);
            all.filter(|it| is_wanted(it)).map(|it| it.symbol.clone()).collect()
        };
        let symbol = &mut self.document.symbols[index];
        (symbol.signature, symbol.documentation) = (signature, documentation);
        symbol.implements = related(|it| it.is_implementation);
        symbol.shares_references = related(|it| it.is_reference);
        symbol.defined_by = related(|it| it.is_definition);
    }

    fn finish(self) -> Document {
        let mut document = self.document;
        let order = |it: &Occurrence| (it.line, it.start, it.end, it.symbol, !it.is_definition);
        document.occurrences.sort_unstable_by_key(order);
        document.occurrences.dedup_by_key(|it| (it.line, it.start, it.end, it.symbol));
        let mut is_defined = vec![false; document.symbols.len()];
        for occurrence in document.occurrences.iter().filter(|it| it.is_definition) {
            is_defined[occurrence.symbol as usize] = true;
        }
        // An indexer writes a local symbol without a definition for an import that it could not
        // find. The navigator's other sources may know that name.
        document.occurrences.retain(|occurrence| {
            let symbol = &document.symbols[occurrence.symbol as usize];
            symbol.key != 0
                || is_defined[occurrence.symbol as usize]
                || !symbol.defined_by.is_empty()
        });
        // The text of another symbol may come from a repository with different permissions.
        for (symbol, _) in document.symbols.iter_mut().zip(is_defined).filter(|(_, it)| !it) {
            (symbol.signature, symbol.documentation) = Default::default();
        }
        document
    }
}

/// Returns the signature and the doc comment. Older indexers put the signature into the
/// documentation, as its first code block.
fn texts(information: &SymbolInformation) -> (String, String) {
    let mut paragraphs: Vec<_> =
        information.documentation.iter().map(|text| String::from_utf8_lossy(text)).collect();
    let signature = information.signature.as_ref().map(|it| String::from_utf8_lossy(&it.text));
    let mut signature = signature.unwrap_or_default().into_owned();
    if let Some(code) = paragraphs.first().and_then(|first| code_block(first)) {
        if signature.is_empty() {
            signature = code.to_owned();
        }
        paragraphs.remove(0);
    }
    let truncated = |text: &str| text[..text.floor_char_boundary(MAX_TEXT_BYTES)].trim().to_owned();
    (truncated(&signature), truncated(&paragraphs.join("\n\n")))
}

/// Returns the code in `text`, if it consists of one fenced block.
fn code_block(text: &str) -> Option<&str> {
    let (_language, code) =
        text.trim().strip_prefix("```")?.strip_suffix("```")?.split_once('\n')?;
    Some(code).filter(|code| !code.contains("```"))
}
