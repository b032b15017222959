//! Copies definitions from earlier segments instead of parsing the same text again.
//!
//! Parsing accounts for about 80% of a build. The same text reappears after a rename or revert, on
//! another branch, in a copy of a repository, or when a shard is rebuilt.
//!
//! A segment stores definitions by name, so finding those of one document means scanning the whole
//! symbol table. That only pays off for a large batch: see [`NAMES_PER_PARSED_BYTE`]. A second
//! table keyed by document would enlarge the index and only help small batches, which parse quickly
//! anyway.
//!
//! Definitions are not copied from texts whose parsing was deferred or abandoned (a retry may
//! succeed), or from segments built with a different or mixed [`ax_syntax::RULES_VERSION`].

use crate::{
    Result,
    builder::definitions::{Definitions, SourceText},
    layout::{format::section, sections::Sections},
    segment::{
        docs::{Docs, flag},
        findings::Findings,
        syntax_ranges::SyntaxRanges,
    },
    symbols::{self, DefinitionLocation, Symbols},
    util::{bit_set::BitSet, mmap::map_file},
};
use rustc_hash::FxHashMap;
use std::{path::Path, sync::Arc};
use tantivy::directory::OwnedBytes;

/// Number of symbol table bytes that can be read in the time it takes to parse one byte of text.
/// Estimated from the parser's speed, not measured.
const NAMES_PER_PARSED_BYTE: u64 = 16;
/// The sections to verify. Content needs no check, because a corrupt text matches no other text.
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

/// A segment file that is open for copying definitions.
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
    /// Maps the file at `path` like [`crate::Segment::open`], but reads only part of it. Returns
    /// `None` if its definitions were extracted with a different rules version.
    pub fn open(path: &Path) -> Result<Option<Arc<Self>>> {
        let sections = Sections::open(map_file(path)?)?;
        if sections.footer().rules != ax_syntax::RULES_VERSION {
            return Ok(None);
        }
        sections.verify(|name| SECTIONS.contains(&name))?;
        let content = sections.get(section::CONTENT)?;
        // Keys are not read here, so accept any key index.
        let docs = Docs::open(&sections, u32::MAX, content.len() as u64)?;
        let marks = SyntaxRanges::open(&sections, docs.num())?;
        let names = [section::SYMBOL_TEXT, section::SYMBOL_PLACES];
        let names_bytes = names.iter().filter_map(|name| sections.get(name).ok());
        let names_bytes = names_bytes.map(|bytes| bytes.len() as u64).sum();
        let symbols = Symbols::open(&sections)?;
        let findings = Findings::open(&sections, docs.num())?;
        Ok(Some(Arc::new(Self { docs, content, symbols, marks, findings, names_bytes })))
    }

    /// Returns the definitions of the `texts` that are in this segment, keyed by text number.
    /// Returns an empty map if parsing them is cheaper than scanning the symbol table.
    pub(crate) fn reusable_definitions(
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

    /// Pairs the number of each text found in this segment with one matching document. The texts
    /// are distinct, so the documents are too.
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
            && self.findings.defined(doc).is_empty() // analyser results may depend on the path
            && language == text.language.name
            && self.content[self.docs.text(doc)] == *text.text
    }

    fn symbols_in(&self, docs: &BitSet) -> Result<FxHashMap<u32, Vec<symbols::SymbolWithKind>>> {
        let mut places: Vec<(DefinitionLocation, Vec<u8>)> = Vec::new();
        for unit in 0..self.symbols.num_units() {
            let run = self.symbols.run(unit)?;
            let mut unit = run.names();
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
