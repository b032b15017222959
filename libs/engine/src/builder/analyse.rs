//! Runs analysers on the documents in a chunk that they have not processed yet.
//!
//! | condition | action |
//! |---|---|
//! | the document already has the analyser's finding (from a merged segment) | skip it |
//! | it is not parsed yet, time has run out, or the analyser is not ready | defer it to a later merge |
//! | it has findings from all applicable analysers | drop the findings of other analysers |

use super::{SegmentBuilder, pending::PendingDoc};
use crate::{
    AnalysedFile, Analyser, Analysers,
    builder::definitions::Definitions,
    symbols::{NewSymbol, SymbolWithKind},
};
use ax_model::SegmentEntry;
use ax_proto::manifest::{Finding, FoundDefinition};
use rayon::prelude::*;
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

/// Maximum number of files per analyser call.
const BATCH_FILES: usize = 64;
/// Maximum size of a batch in bytes of text, unless it holds a single file.
const BATCH_BYTES: usize = 256 << 10;

/// The analysers of a build, and their progress.
pub(super) struct Analysis {
    analysers: Analysers,
    /// The remaining time budget; `None` for no limit.
    left: Option<Duration>,
    is_whole: bool,
}

impl Analysis {
    /// Returns the analyser stamp to record for the segment in the manifest.
    pub(super) fn stamp(&self) -> u64 {
        if self.is_whole { self.analysers.stamp } else { SegmentEntry::PARTLY_ANALYSED }
    }
}

impl SegmentBuilder {
    /// Runs `analysers` on the documents. Documents not analysed `within` the time limit are
    /// deferred to a later merge. If this is not called, existing findings are copied unchanged.
    pub fn analyse_by(&mut self, analysers: Analysers, within: Option<Duration>) {
        self.analysis = Some(Analysis { analysers, left: within, is_whole: true });
    }

    pub(super) fn analyse(&mut self, chunk: &mut [PendingDoc], definitions: &[Definitions]) {
        let Some(mut analysis) = self.analysis.take() else { return };
        let began = Instant::now();
        let until = analysis.left.map(|left| began + left);
        for analyser in &analysis.analysers.all {
            for (place, finding) in self.run_analyser(&**analyser, chunk, definitions, until) {
                chunk[place]
                    .findings
                    .push(Finding { analyser: analyser.id().to_owned(), ..finding });
            }
        }
        for PendingDoc { path, findings, .. } in chunk {
            if analysis.analysers.have_seen(path, findings) {
                findings.retain(|it| analysis.analysers.ids_for(path).any(|id| id == it.analyser));
            } else {
                analysis.is_whole = false;
            }
        }
        analysis.left = analysis.left.map(|left| left.saturating_sub(began.elapsed()));
        self.analysis = Some(analysis);
    }

    /// Runs one analyser on all cores. Returns each finding with its document's index in the chunk.
    fn run_analyser(
        &self,
        analyser: &dyn Analyser,
        chunk: &[PendingDoc],
        definitions: &[Definitions],
        until: Option<Instant>,
    ) -> Vec<(usize, Finding)> {
        let is_due = |place: &usize| {
            let PendingDoc { path, findings, .. } = &chunk[*place];
            let waits = definitions[*place].unparsed && self.options.symbols;
            !waits
                && analyser.concerns(path)
                && findings.iter().all(|it| it.analyser != analyser.id())
        };
        let (docs, tables, pool) = (&self.docs, &self.tables, self.pool);
        let file = |place: &usize| {
            let (pending, record) = (&chunk[*place], &docs[chunk[*place].doc as usize]);
            AnalysedFile {
                repo: tables.repos.get(record.repo),
                path: &pending.path,
                language: tables.languages.get(record.language),
                text: &pending.text,
                definitions: in_order(&definitions[*place].symbols),
            }
        };
        let call = |batch: Vec<usize>| {
            pool.give_way();
            let findings = analyser.analyse(&batch.iter().map(file).collect::<Vec<_>>(), until);
            batch.into_iter().zip(findings).filter_map(|(place, found)| Some((place, found?)))
        };
        // Each call covers one repository, so an analyser cannot leak data between repositories.
        let repo = |place: &usize| docs[chunk[*place].doc as usize].repo;
        let mut due: Vec<usize> = (0..chunk.len()).filter(is_due).collect();
        due.sort_by_key(repo);
        let of_repos = due.chunk_by(|a, b| repo(a) == repo(b));
        let batches: Vec<_> = of_repos
            .flat_map(|places| batches(places.iter().copied(), |place| chunk[place].text.len()))
            .collect();
        pool.run(|| batches.into_par_iter().flat_map_iter(call).collect())
    }
}

fn batches(places: impl Iterator<Item = usize>, len: impl Fn(usize) -> usize) -> Vec<Vec<usize>> {
    let (mut batches, mut num_bytes) = (Vec::<Vec<usize>>::new(), 0);
    for place in places {
        num_bytes += len(place);
        match batches.last_mut() {
            Some(last) if last.len() < BATCH_FILES && num_bytes <= BATCH_BYTES => last.push(place),
            _ => {
                batches.push(vec![place]);
                num_bytes = len(place);
            }
        }
    }
    batches
}

fn in_order(symbols: &[SymbolWithKind]) -> Vec<FoundDefinition> {
    let found = |(symbol, kind): &SymbolWithKind| FoundDefinition {
        start: symbol.start,
        end: symbol.start + symbol.name.len() as u32,
        kind: kind.clone(),
    };
    let mut all: Vec<_> = symbols.iter().map(found).collect();
    all.sort_by_key(|it| (it.start, it.end));
    all
}

/// Adds the analysers' definitions to the parser's. A definition that the parser also found is
/// removed from the finding, because merges distinguish the two sources by position.
pub(super) fn add_found(symbols: &mut Vec<SymbolWithKind>, findings: &mut [Finding], text: &[u8]) {
    if findings.iter().all(|it| it.definitions.is_empty()) {
        return;
    }
    let parsed: BTreeSet<u32> = symbols.iter().map(|(symbol, _)| symbol.start).collect();
    let mut added = BTreeSet::new();
    for finding in findings {
        finding.definitions.retain(|it| !parsed.contains(&it.start));
        for FoundDefinition { start, end, kind } in &finding.definitions {
            let name = text.get(*start as usize..*end as usize).filter(|_| added.insert(*start));
            let symbol = |name: &[u8]| NewSymbol {
                name: name.to_vec(),
                start: *start,
                kind: 0,
                container: None,
            };
            symbols.extend(name.map(|name| (symbol(name), kind.clone())));
        }
    }
}
