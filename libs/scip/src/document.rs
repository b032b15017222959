//! Finds occurrences in a stored document, and converts their columns to characters.

use ax_proto::scip::{ColumnUnit, Document, Occurrence, Symbol};
use std::ops::Range;

/// The length of a byte order mark in UTF-8.
const BOM_BYTES: u32 = 3;
/// Maximum number of occurrences to locate in one line. Each one takes a scan of the line.
const MAX_PER_LINE: usize = 200;

/// A document, and the text of the file that it describes.
pub struct Annotated<'a> {
    document: &'a Document,
    lines: Vec<&'a str>,
    has_bom: bool,
}

/// An occurrence that has been checked against the text.
#[derive(Debug, Clone)]
pub struct Span<'a> {
    /// The stored occurrence. Its line is 0-based.
    pub occurrence: &'a Occurrence,
    /// The symbol that occurs.
    pub symbol: &'a Symbol,
    /// The text of the line.
    pub line: &'a str,
    /// The bytes of the name within `line`. The range is empty if the occurrence is not a name.
    pub bytes: Range<usize>,
}

impl<'a> Span<'a> {
    /// Returns the text of the occurrence.
    pub fn name(&self) -> &'a str {
        &self.line[self.bytes.clone()]
    }

    /// Returns the columns of the name, in characters, starting at 1.
    pub fn columns(&self) -> Range<u32> {
        let start = self.line[..self.bytes.start].chars().count() as u32 + 1;
        start..start + self.name().chars().count() as u32
    }
}

impl<'a> Annotated<'a> {
    /// Combines a document with its text. `has_bom` says that a UTF-8 byte order mark was removed
    /// from the text. Indexers that count bytes include the mark in the first line's columns.
    pub fn new(document: &'a Document, text: &'a str, has_bom: bool) -> Self {
        Self { document, lines: text.split('\n').collect(), has_bom }
    }

    /// Returns the symbols of the shortest name that contains a position. `line` and `column` start
    /// at 1. There can be several, as in the shorthand `{ id }`, which is a field and a variable.
    pub fn symbols_at(&self, line: u64, column: u32) -> Vec<&'a Symbol> {
        let all = &self.document.occurrences;
        let first = all.partition_point(|it| u64::from(it.line) + 1 < line);
        let on_line = all[first..].iter().take_while(|it| u64::from(it.line) + 1 == line);
        // No character has more than four units. This check avoids most of the work in a long line.
        let near = on_line.filter(|it| it.end >= column && it.start / 4 <= column);
        let spans = near.take(MAX_PER_LINE).filter_map(|it| self.span(it));
        let spans: Vec<_> = spans.filter(|span| span.columns().contains(&column)).collect();
        let shortest = spans.iter().map(|span| span.bytes.len()).min();
        let spans = spans.into_iter().filter(|span| Some(span.bytes.len()) == shortest);
        spans.map(|span| span.symbol).collect()
    }

    /// Returns the occurrences of the symbols that `is_wanted` selects, in order, one per position.
    pub fn spans(&self, is_wanted: impl Fn(&Symbol) -> bool) -> Vec<Span<'a>> {
        let wanted: Vec<bool> = self.document.symbols.iter().map(is_wanted).collect();
        let is_wanted = |it: &&Occurrence| wanted.get(it.symbol as usize) == Some(&true);
        let lines = self.document.occurrences.chunk_by(|a, b| a.line == b.line);
        let found = lines.flat_map(|line| line.iter().filter(is_wanted).take(MAX_PER_LINE));
        let mut spans: Vec<_> = found.filter_map(|it| self.span(it)).collect();
        spans.sort_by_key(|it| (it.occurrence.line, it.bytes.start, !it.occurrence.is_definition));
        spans.dedup_by_key(|it| (it.occurrence.line, it.bytes.start));
        spans
    }

    /// Locates an occurrence in the text. Returns `None` if it is outside its line or splits a
    /// word, which happens if the indexer counted the lines or decoded the file differently.
    fn span(&self, occurrence: &'a Occurrence) -> Option<Span<'a>> {
        let (line, unit) = (*self.lines.get(occurrence.line as usize)?, self.document.unit());
        let counts_bom = self.has_bom && occurrence.line == 0 && unit == ColumnUnit::Utf8;
        let offset = |column: u32| {
            let column = if counts_bom { column.saturating_sub(BOM_BYTES) } else { column };
            byte_offset(line, column as usize, unit).filter(|at| !splits_word(line, *at))
        };
        let bytes = offset(occurrence.start)?..offset(occurrence.end)?;
        let symbol = self.document.symbols.get(occurrence.symbol as usize)?;
        (bytes.start <= bytes.end).then_some(Span { occurrence, symbol, line, bytes })
    }
}

fn byte_offset(line: &str, column: usize, unit: ColumnUnit) -> Option<usize> {
    let width = match unit {
        ColumnUnit::Utf8 => return line.is_char_boundary(column).then_some(column),
        ColumnUnit::Utf16 => char::len_utf16,
        ColumnUnit::Utf32 => |_| 1,
    };
    let mut counted = 0;
    for (at, character) in line.char_indices() {
        if counted >= column {
            return (counted == column).then_some(at);
        }
        counted += width(character);
    }
    (counted == column).then_some(line.len())
}

fn splits_word(line: &str, at: usize) -> bool {
    let is_word = |character: char| character.is_alphanumeric() || character == '_';
    line[..at].ends_with(is_word) && line[at..].starts_with(is_word)
}
