//! Indexes a chunk of pending documents on all cores.
//!
//! Both tantivy and the symbol table must be fed in document order, on a single thread. To keep the
//! other cores busy, they consume one chunk while the next chunk is being tokenised.

use super::{
    SegmentBuilder,
    analyse::add_found,
    parse_plan::{self, DefinitionSource},
    pending::PendingDoc,
};
use crate::{
    Extraction, Result,
    builder::{
        definitions::{Definitions, SourceText},
        languages,
    },
    grams::GramSorter,
    layout::sections::SectionWriter,
    segment::{
        block_filters, blocks,
        docs::{Interner, flag},
    },
    symbols::{NewSymbol, SymbolWithKind, SymbolsBuilder},
    words::{Digest, Digester, MAX_WHOLE, spaced},
};
use ax_model::Tokenizer;
use rayon::prelude::*;
use std::{borrow::Cow, ops::Range, panic::catch_unwind, sync::OnceLock};

/// A block of a pending document.
struct Unit<'a> {
    block: u32,
    /// The text from the block's start to the document's end.
    text: &'a [u8],
    len: usize,
    is_provisional: bool,
}

impl SegmentBuilder {
    /// Indexes the pending documents: content, trigrams, definitions and word digests. In parallel,
    /// adds the previous chunk's digests and symbols to their indexes.
    pub(super) fn flush(&mut self) -> Result<()> {
        let mut chunk = std::mem::take(&mut self.pending);
        self.pending_bytes = 0;
        if chunk.is_empty() {
            return Ok(());
        }
        let (pool, tokenizer) = (self.pool, self.tokenizer);
        pool.run(|| self.detect_languages(&mut chunk));
        let sources = pool.run(|| self.plan_parsing(&mut chunk));
        let units = self.split_blocks(&chunk);
        let before = std::mem::take(&mut self.digests);
        let Self { out, sorters, words, symbols, names, tables, .. } = self;
        let ((fed, written), (extracted, (runs, filters))) = pool.run(|| {
            rayon::join(
                || {
                    add_names(names, symbols, &mut tables.symbol_kinds);
                    (words.add_all(before), write_content(out, &chunk))
                },
                || {
                    rayon::join(
                        || extract(&chunk, sources, tokenizer, || pool.give_way()),
                        || rayon::join(|| sort_grams(sorters, &units), || build_filters(&units)),
                    )
                },
            )
        });
        fed.and(written)?;
        for run in runs {
            self.grams.push(&run)?;
        }
        filters.iter().for_each(|filter| self.block_filters.push(filter));
        let (definitions, digests): (Vec<_>, _) = extracted.into_iter().unzip();
        self.digests = digests;
        self.analyse(&mut chunk, &definitions);
        self.add_definitions(chunk, definitions)
    }

    /// Detects each document's language. Ambiguous file names require slow regex checks on the
    /// text.
    fn detect_languages(&mut self, chunk: &mut [PendingDoc]) {
        let has_files = !self.is_history;
        let unknown = chunk.par_iter_mut().filter(|it| has_files && it.language.is_none());
        unknown.for_each(|it| it.language = languages::detect(&it.path, &it.text));
        for pending in chunk {
            let name = pending.language.map_or("", |language| language.name);
            self.docs[pending.doc as usize].language = self.tables.languages.intern(name);
            pending.language = pending.language.filter(|language| language.has_definitions());
        }
    }

    /// Decides where each document's definitions come from.
    fn plan_parsing(&mut self, chunk: &mut [PendingDoc]) -> Vec<DefinitionSource> {
        let Self { docs, options, known, extraction, rules, budget, .. } = self;
        let is_sought = |one: &PendingDoc| one.known.is_none() && !one.text.is_empty();
        // Defer these first, so that they do not use up the parse budget of a push in the chunk.
        for one in chunk.iter_mut().filter(|one| one.is_provisional && options.symbols) {
            if one.language.is_some() && is_sought(one) {
                one.known = Some(Definitions::unparsed());
            }
        }
        let texts: Vec<_> = chunk.iter().map(|one| one.text.clone()).collect();
        let wanted = chunk.iter().zip(&texts).map(|(one, text)| {
            let language = one.language.filter(|_| is_sought(one))?;
            rules.add(if options.symbols { ax_syntax::RULES_VERSION } else { 0 });
            let blob = &docs[one.doc as usize].blob;
            options.symbols.then_some(SourceText { blob, language, text })
        });
        let wanted: Vec<_> = wanted.collect();
        let (sources, done) = parse_plan::plan(chunk, &wanted, known, budget);
        extraction.add(&done);
        count(&done);
        sources
    }

    fn split_blocks<'a>(&mut self, chunk: &'a [PendingDoc]) -> Vec<Unit<'a>> {
        let mut units = Vec::new();
        for pending in chunk {
            let record = &mut self.docs[pending.doc as usize];
            record.first_block = self.blocks.num();
            let (mut start, mut line) = (0, 0);
            for end in blocks::split(&pending.text) {
                let text = &pending.text[start..];
                units.push(Unit {
                    block: self.blocks.num(),
                    text,
                    len: end - start,
                    is_provisional: pending.is_provisional,
                });
                self.blocks.push(record.text.start + start as u64, line, pending.doc);
                line += blocks::count_lines(&text[..end - start]);
                start = end;
            }
        }
        units
    }

    fn add_definitions(
        &mut self,
        chunk: Vec<PendingDoc>,
        definitions: Vec<Definitions>,
    ) -> Result<()> {
        for (mut pending, mut definitions) in chunk.into_iter().zip(definitions) {
            add_found(&mut definitions.symbols, &mut pending.findings, &pending.text);
            self.findings.push(pending.findings);
            let flags = &mut self.docs[pending.doc as usize].flags;
            *flags |= if definitions.given_up { flag::NO_SYMBOLS } else { 0 };
            *flags |= if definitions.unparsed { flag::UNPARSED } else { 0 };
            self.names.push((pending.doc, definitions.symbols));
            self.marks.push(&definitions.marks)?; // documents arrive in order
        }
        Ok(())
    }
}

/// Moves the documents' definitions into the symbol table.
pub(super) fn add_names(
    names: &mut Vec<(u32, Vec<SymbolWithKind>)>,
    symbols: &mut SymbolsBuilder,
    kinds: &mut Interner,
) {
    for (doc, of_doc) in names.drain(..) {
        for (symbol, kind) in of_doc {
            symbols.add(doc, NewSymbol { kind: kinds.intern(&kind), ..symbol });
        }
    }
}

fn write_content(out: &mut SectionWriter, chunk: &[PendingDoc]) -> Result<()> {
    chunk.iter().try_for_each(|pending| out.write(&pending.text))
}

/// Splits the units into equal consecutive shares, one per sorter, and sorts their trigrams.
fn sort_grams(sorters: &mut [GramSorter], units: &[Unit<'_>]) -> Vec<Vec<u8>> {
    let shares = shares(units, sorters.len());
    let jobs = sorters.par_iter_mut().zip(shares);
    jobs.map(|(sorter, share)| {
        for unit in &units[share] {
            sorter.add(unit.block, unit.text, unit.len);
        }
        sorter.take_run()
    })
    .collect()
}

/// Builds the filter of each block. Provisional documents get none, because they are rewritten soon.
fn build_filters(units: &[Unit<'_>]) -> Vec<Vec<u8>> {
    let build = |unit: &Unit<'_>| {
        if unit.is_provisional { Vec::new() } else { block_filters::build(&unit.text[..unit.len]) }
    };
    units.par_iter().map(build).collect()
}

/// Splits the units into `num` runs of about the same number of bytes.
fn shares(units: &[Unit<'_>], num: usize) -> Vec<Range<usize>> {
    let total: usize = units.iter().map(|unit| unit.len).sum();
    let (mut shares, mut start, mut bytes) = (Vec::new(), 0, 0);
    for (i, unit) in units.iter().enumerate() {
        bytes += unit.len;
        if bytes * num >= total * (shares.len() + 1) {
            shares.push(start..i + 1);
            start = i + 1;
        }
    }
    shares.resize(num, start..start);
    shares
}

/// Extracts definitions and word digests on all cores. Identical texts are parsed only once, and
/// `give_way` is called before each parse.
fn extract(
    chunk: &[PendingDoc],
    sources: Vec<DefinitionSource>,
    tokenizer: Tokenizer,
    give_way: impl Fn() + Sync,
) -> Vec<(Definitions, Digest)> {
    let shared: Vec<OnceLock<Definitions>> = chunk.iter().map(|_| OnceLock::new()).collect();
    let parse = |pending: &PendingDoc| {
        give_way();
        extract_definitions(pending)
    };
    let extract = |digester: &mut Digester, (pending, source): (&PendingDoc, DefinitionSource)| {
        let definitions = match source {
            DefinitionSource::Nothing => Definitions::default(),
            DefinitionSource::Later => Definitions::unparsed(),
            DefinitionSource::Known(known) => known,
            DefinitionSource::Parse => parse(pending),
            DefinitionSource::Shared(first) => shared[first].get_or_init(|| parse(pending)).clone(),
        };
        let digest = digest(digester, tokenizer, pending, &definitions);
        (definitions, digest)
    };
    chunk.par_iter().zip(sources).map_init(Digester::default, extract).collect()
}

fn digest(
    digester: &mut Digester,
    tokenizer: Tokenizer,
    pending: &PendingDoc,
    definitions: &Definitions,
) -> Digest {
    let names: Vec<_> = definitions
        .symbols
        .iter()
        .map(|(symbol, _)| String::from_utf8_lossy(&symbol.name))
        .collect();
    let mut digest = |text: &str, max_whole| digester.digest(&spaced(tokenizer, text), max_whole);
    let text = if pending.is_provisional { &[][..] } else { &pending.text };
    // Validating first is several times faster than the lossy conversion.
    let text = str::from_utf8(text).map_or_else(|_| String::from_utf8_lossy(text), Cow::from);
    Digest {
        text: digest(&text, MAX_WHOLE),
        path: digest(&pending.path, usize::MAX),
        symbol: digest(&names.join(" "), MAX_WHOLE),
    }
}

fn extract_definitions(pending: &PendingDoc) -> Definitions {
    let Some(language) = pending.language else { return Definitions::default() };
    let extract = || languages::extract(language, &pending.text);
    // If the parser panics, the text is still indexed, but without definitions.
    let found = catch_unwind(extract).unwrap_or_else(|_| {
        tracing::error!(path = pending.path, language = language.name, "a parser panicked");
        Definitions { given_up: true, ..Definitions::default() }
    });
    if found.given_up {
        tracing::debug!(path = pending.path, "abandoned symbol extraction");
        metrics::counter!("ax_engine_definitions_given_up_total").increment(1);
    }
    found
}

fn count(done: &Extraction) {
    let Extraction { parsed, reused, left: _ } = done;
    metrics::counter!("ax_engine_parsed_texts_total").increment(parsed.num);
    metrics::counter!("ax_engine_parsed_bytes_total").increment(parsed.num_bytes);
    metrics::counter!("ax_engine_reused_texts_total").increment(reused.num);
    metrics::counter!("ax_engine_reused_bytes_total").increment(reused.num_bytes);
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use std::sync::atomic::{AtomicUsize, Ordering};

    /// A merge yields to searches before a document that it parses, but not before a document that
    /// it only copies.
    #[test]
    fn only_texts_that_are_parsed_give_way() {
        let pending = |doc| PendingDoc {
            doc,
            path: "a.rs".to_owned(),
            text: Bytes::from_static(b"fn one() {}"),
            language: ax_syntax::find_language("rust"),
            known: None,
            is_provisional: false,
            findings: Vec::new(),
        };
        let copy = || DefinitionSource::Known(Definitions::default());
        let num_waits = |sources: Vec<DefinitionSource>| {
            let chunk: Vec<_> = (0..).take(sources.len()).map(pending).collect();
            let waits = AtomicUsize::new(0);
            let give_way = || _ = waits.fetch_add(1, Ordering::Relaxed);
            let found = extract(&chunk, sources, Tokenizer::Code, give_way);
            let num_symbols: usize = found.iter().map(|(found, _)| found.symbols.len()).sum();
            (waits.into_inner(), num_symbols)
        };
        assert_eq!(
            num_waits(vec![DefinitionSource::Nothing, DefinitionSource::Later, copy(), copy()]),
            (0, 0)
        );
        assert_eq!(
            num_waits(vec![
                copy(),
                DefinitionSource::Parse,
                DefinitionSource::Shared(2),
                DefinitionSource::Shared(2)
            ]),
            (2, 3)
        );
    }
}
