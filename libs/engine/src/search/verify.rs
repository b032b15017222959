//! Verifies whether a document matches by reading its text.

use super::{
    Candidate, Search,
    collect::{CollectLimits, Collected, LineRange, RANKED_LINES, collect_lines, collect_text},
    compile::Condition,
    document::Document,
    evaluator::{Evaluator, Matchable},
    hit::Hit,
    properties,
    scratch::Scratch,
    structure,
};
use crate::{
    EngineError, Result, Segment,
    layout::on_demand::Pinned,
    scan::stop_poller::StopPoller,
    util::prefetch::{prefetch, prefetch_pages},
};
use ax_syntax::{OutlineError, StructuralPattern};
use std::sync::PoisonError;

impl Search<'_> {
    /// Returns the first block to read for each candidate; empty if unknown. As with paths, the
    /// lookups are batched table by table, so that their cache misses overlap.
    pub(super) fn first_blocks(&self, candidates: &[Candidate]) -> Vec<&[u8]> {
        let Some(i) = self.plan.first_text() else { return Vec::new() };
        self.in_segments(candidates).for_each(|(segment, doc)| segment.docs.prefetch_data(doc));
        let firsts =
            self.in_segments(candidates).zip(candidates).map(|((segment, doc), candidate)| {
                let (text, blocks) =
                    (&self.parts[candidate.part as usize].texts[i], segment.blocks_of(doc));
                let first = text.runs(blocks.clone(), 1).next()?.start;
                segment.blocks.prefetch_data(first..blocks.end);
                Some((segment, first))
            });
        let firsts: Vec<_> = firsts.collect();
        firsts
            .iter()
            .map(|first| {
                first.map_or(&[][..], |(segment, block)| segment.block_for_prefetch(block))
            })
            .collect()
    }

    /// Prefetches the paths of the candidates.
    pub(super) fn prefetch_paths(&self, candidates: &[Candidate]) {
        let docs = || self.in_segments(candidates);
        docs().for_each(|(segment, doc)| segment.docs.prefetch_data(doc));
        docs().for_each(|(segment, doc)| segment.keys.prefetch_data(segment.docs.key(doc)));
        docs().for_each(|(segment, doc)| prefetch(segment.keys.bytes(segment.docs.key(doc))));
    }

    /// Returns the segment and document number of each candidate.
    fn in_segments(&self, candidates: &[Candidate]) -> impl Iterator<Item = (&Segment, u32)> {
        candidates
            .iter()
            .map(|&Candidate { part, doc, .. }| (&*self.snapshot.parts[part as usize].segment, doc))
    }

    /// Verifies one candidate. Returns `None` if it does not match or the search is interrupted.
    pub(super) fn evaluate(
        &self,
        candidate: &Candidate,
        following: &[u8],
        scratch: &mut Scratch,
    ) -> Result<Option<Hit>> {
        if self.is_cut() {
            return Ok(None);
        }
        let (part, doc) = (candidate.part as usize, candidate.doc);
        let segment = &*self.snapshot.parts[part].segment;
        let text = if self.plan.reads_text() { segment.text(doc)? } else { Pinned::default() };
        let document = Document {
            search: self,
            segment,
            plan: &self.parts[part],
            doc,
            text: &text,
            following,
            bytes_before: scratch.tally.num_bytes,
            max_lines: match self.options.count_only {
                true => 0,
                false => self.options.max_lines_per_file.max(RANKED_LINES),
            },
        };
        let has_mode = self.plan.has_mode();
        let is_cut = || self.is_cut();
        let (poller, max_lines) = (&StopPoller::new(&is_cut), document.max_lines);
        let mut evaluator = Evaluator { plan: self.plan, scratch, poller, max_lines };
        let mut holds = evaluator.matches(&document, !has_mode)?;
        scratch.tally.num_bytes += if holds && has_mode { text.len() as u64 } else { 0 };
        if let Some(pattern) = self.plan.structure.as_ref().filter(|_| holds) {
            let place = scratch.found.len() - 1;
            scratch.found[place] = self.structural_matches(pattern, &document);
            holds = !scratch.found[place].lines.is_empty();
            scratch.shown.push(place);
        }
        scratch.tally.num_candidates += u64::from(scratch.tally.num_bytes > document.bytes_before);
        if !holds || self.was_cut() {
            return Ok(None);
        }
        if let Some(question) = &self.plan.question {
            return self.answer(question, candidate, &document).map(Some);
        }
        if self.snapshot.is_masked() {
            scratch.shown.sort_unstable(); // hidden files can influence the order of the patterns
        }
        self.hit(candidate, &document, scratch)
    }

    /// Matches a document, and records it if it cannot be parsed.
    fn structural_matches(
        &self,
        pattern: &StructuralPattern,
        document: &Document<'_, '_>,
    ) -> Collected {
        let (docs, doc) = (&document.segment.docs, document.doc);
        let language = docs.strings.language(docs.language(doc));
        structure::collect(pattern, language, document.text, &|| self.is_cut()).unwrap_or_else(
            |error| {
                if error != OutlineError::TooSlow {
                    let repo = &docs.strings.repos[docs.repo(doc) as usize];
                    let name = format!("{repo}:{}", String::from_utf8_lossy(document.path_bytes()));
                    self.unparsed.lock().unwrap_or_else(PoisonError::into_inner).insert(name);
                }
                Collected::default()
            },
        )
    }
}

impl Matchable for Document<'_, '_> {
    type Error = EngineError;
    const IS_RANKED: bool = true;

    fn path(&self) -> Option<&[u8]> {
        Some(self.path_bytes())
    }

    fn may_be_in_path(&self, i: usize) -> bool {
        self.plan.texts[i].may_be_in_path(self.doc)
    }

    fn find_text(&self, i: usize, limits: CollectLimits, evaluator: &mut Evaluator<'_>) {
        let Evaluator { plan, scratch, poller, .. } = evaluator;
        let (atom, cache, found) =
            (&plan.texts[i], &mut scratch.text_caches[i], &mut scratch.found[i]);
        if atom.multi_line {
            if self.plan.texts[i].may_hold(self.doc) && !self.search.is_cut() {
                scratch.tally.num_bytes += self.text.len() as u64;
                collect_text(&atom.finder, cache, self.text, limits, poller, found);
            }
            return;
        }
        let blocks = self.segment.blocks_of(self.doc);
        let mut runs = self.plan.texts[i].runs(blocks, atom.finder.blocks_at_once()).peekable();
        let text_start = self.segment.docs.text(self.doc).start;
        while let Some(run) = runs.next() {
            let has_read = scratch.tally.num_bytes > self.bytes_before; // if not, the deadline was just checked
            if has_read && self.search.is_cut() || (limits.first_only && !found.lines.is_empty()) {
                return;
            }
            let following = runs
                .peek()
                .map_or(self.following, |next| self.segment.block_for_prefetch(next.start));
            prefetch_pages(following);
            let start_of = |block: u32| self.segment.blocks.start(block) - text_start;
            let range = start_of(run.start)..start_of(run.end);
            scratch.tally.num_bytes += range.len() as u64;
            let lines = LineRange { text: self.text, range, following };
            collect_lines(&atom.finder, cache, lines, limits, poller, found);
        }
    }

    fn passes(
        &self,
        condition: &Condition,
        highlight: bool,
        evaluator: &mut Evaluator<'_>,
    ) -> Result<bool> {
        let (docs, doc) = (&self.segment.docs, self.doc);
        Ok(match condition {
            Condition::Symbol(i) => {
                let (hits, place) = (self.plan.symbol_hits(*i, doc), self.plan.texts.len() + i);
                if highlight && !hits.is_empty() {
                    let found = &mut evaluator.scratch.found[place];
                    for hit in hits {
                        let end = (hit.end as usize).min(self.text.len());
                        found.push(self.text, (hit.start as usize).min(end), end);
                    }
                    evaluator.scratch.shown.push(place);
                }
                !hits.is_empty()
            }
            Condition::Repo(i) => self.plan.repos[*i].has(docs.repo(doc)),
            Condition::Branch(i) => self.plan.branches[*i].has(doc),
            Condition::Language(i) => self.plan.languages[*i][docs.language(doc) as usize],
            Condition::Notebook => docs.is_notebook(doc),
            Condition::Property(filter) => properties::in_index(filter, self.segment, doc)?,
            Condition::Commit(_) => false, // only history queries have these filters
        })
    }
}
