//! Copies definitions from earlier segments instead of parsing the same text again.
//!
//! Parsing is about four fifths of a build. A text comes again after a rename or a revert, on another branch, in a copy of
//! a repository, or when a shard is rebuilt.
//!
//! A segment stores definitions by name, so that all names are read to find those of one document. That pays for a
//! large batch only: see [`NAMES_PER_PARSED_BYTE`]. Rejected: a second table by document. It would make the index
//! larger, and help only small batches, which are parsed quickly anyway.
//!
//! Not copied are definitions of texts that are not parsed yet or whose parsing was given up (the next try may
//! succeed), and those of segments that were extracted by other rules ([`ax_syntax::RULES_VERSION`]), or by several.

use crate::{
    Result,
    bit_set::BitSet,
    definitions::{Definitions, SourceText},
    docs::{Docs, flag},
    findings::Findings,
    format::section,
    mmap::map_file,
    sections::Sections,
    symbols::{self, DefinitionPlace, Symbols},
    syntax_ranges::SyntaxRanges,
};
use rustc_hash::FxHashMap;
use std::{path::Path, sync::Arc};
use tantivy::directory::OwnedBytes;

/// Bytes of names and places that are read in the time in which one byte of text is parsed. Estimated from the
/// parser's speed, not measured.
const NAMES_PER_PARSED_BYTE: u64 = 16;
/// The sections that are verified. Texts need not be: a damaged one equals no other text.
const SECTIONS: [&str; 8] = [
    section::DOCS,
    section::STRINGS,
    section::SYMBOL_TEXT,
    section::SYMBOL_UNITS,
    section::SYMBOL_PLACES,
    section::MARK_STARTS,
    section::MARK_DATA,
    section::FINDINGS,
];

/// A segment's file, opened to copy definitions from it.
#[derive(Debug)]
pub struct KnownSegment {
    docs: Docs,
    content: OwnedBytes,
    symbols: Symbols,
    marks: SyntaxRanges,
    findings: Findings,
    names_bytes: u64,
}

impl KnownSegment {
    /// Maps the file at `path`, as [`crate::Segment::open`] does, and reads only a part of it. Returns `None` if its
    /// definitions were extracted by other rules than today's.
    pub fn open(path: &Path) -> Result<Option<Arc<Self>>> {
        let sections = Sections::open(map_file(path)?)?;
        if sections.footer().rules != ax_syntax::RULES_VERSION {
            return Ok(None);
        }
        sections.verify(|name| SECTIONS.contains(&name))?;
        let content = sections.get(section::CONTENT)?;
        // the keys of documents are not read here, so that any number of keys will do
        let docs = Docs::open(&sections, u32::MAX, content.len() as u64)?;
        let marks = SyntaxRanges::open(&sections, docs.num())?;
        let names = [section::SYMBOL_TEXT, section::SYMBOL_PLACES];
        let names_bytes = names.iter().filter_map(|name| sections.find(name));
        let names_bytes = names_bytes.map(|bytes| bytes.len() as u64).sum();
        let symbols = Symbols::open(&sections)?;
        let findings = Findings::open(&sections, docs.num())?;
        Ok(Some(Arc::new(Self { docs, content, symbols, marks, findings, names_bytes })))
    }

    /// Finds the definitions of those of `texts` that are also in this segment, by their numbers. Returns none if
    /// parsing them costs less than reading the names.
    pub(crate) fn definitions_of(
        &self,
        texts: &[(usize, SourceText<'_>)],
    ) -> Result<FxHashMap<usize, Definitions>> {
        let found = self.find_equal(texts);
        let num_bytes: u64 = found.iter().map(|(_, doc)| self.docs.text(*doc).len() as u64).sum();
        if found.is_empty() || num_bytes.saturating_mul(NAMES_PER_PARSED_BYTE) < self.names_bytes {
            return Ok(FxHashMap::default());
        }
        let mut docs = BitSet::none(self.docs.num());
        found.iter().for_each(|(_, doc)| docs.insert(*doc));
        let mut symbols = self.symbols_in(&docs)?;
        let read = |(number, doc): (usize, u32)| {
            let symbols = symbols.remove(&doc).unwrap_or_default();
            let marks = self.marks.bytes(doc)?.to_vec();
            Ok((number, Definitions { symbols, marks, ..Definitions::default() }))
        };
        found.into_iter().map(read).collect()
    }

    /// Finds the texts that are also in this segment: their numbers, each with one document. No document comes twice,
    /// since no text does.
    fn find_equal(&self, texts: &[(usize, SourceText<'_>)]) -> Vec<(usize, u32)> {
        let mut by_blob: FxHashMap<&[u8], Vec<(usize, SourceText<'_>)>> = FxHashMap::default();
        for (number, text) in texts.iter().filter(|(_, text)| !text.blob.0.is_empty()) {
            by_blob.entry(&text.blob.0).or_default().push((*number, *text));
        }
        let mut found = Vec::new();
        for doc in 0..self.docs.num() {
            let Some(of_blob) = by_blob.get_mut(self.docs.blob(doc)) else { continue };
            if let Some(at) = of_blob.iter().position(|(_, text)| self.has(doc, text)) {
                found.push((of_blob.swap_remove(at).0, doc));
            }
        }
        found
    }

    fn has(&self, doc: u32, text: &SourceText<'_>) -> bool {
        let is_known = self.docs.prior_facts(doc).0 & (flag::NO_SYMBOLS | flag::UNPARSED) == 0;
        let language = self.docs.strings.language(self.docs.language(doc));
        is_known
            && self.findings.defined(doc).is_empty() // an analyser's may be due to the path
            && language == text.language.name
            && self.content[self.docs.text(doc)] == *text.text
    }

    fn symbols_in(&self, docs: &BitSet) -> Result<FxHashMap<u32, Vec<symbols::SymbolWithKind>>> {
        let mut places: Vec<(DefinitionPlace, Vec<u8>)> = Vec::new();
        for unit in 0..self.symbols.num_units() {
            let mut unit = self.symbols.unit(unit);
            while let Some(named) = unit.next_name()? {
                named.each_place(|place| {
                    if docs.has(place.doc) {
                        places.push((place, named.name.to_vec()));
                    }
                })?;
            }
        }
        places.sort_by_key(|(place, _)| (place.doc, place.start));
        let mut found: FxHashMap<u32, Vec<_>> = FxHashMap::default();
        for (place, name) in places {
            let symbol = self.symbols.restore(name, place, &self.docs.strings.symbol_kinds)?;
            found.entry(place.doc).or_default().push(symbol);
        }
        Ok(found)
    }
}
