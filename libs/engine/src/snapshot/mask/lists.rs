//! Reads a segment's posting lists through a mask, skipping entries that belong only to hidden
//! documents. This is an optimisation and never changes the results.
//!
//! | list | optimisation |
//! |---|---|
//! | content and path trigrams | start from the mask's blocks or keys if that is the shorter list |
//! | word postings | count by seeking to the boundaries of the mask's ranges |
//! | runs of symbol names | skip runs that have no visible definition |

use super::Mask;
use crate::{
    Result, Segment,
    grams::Units,
    snapshot::LiveSegment,
    util::{bit_set::BitSet, memo_cache::Memoised},
};
use ax_query::grams::GramQuery;
use std::{
    ops::Range,
    sync::{
        Mutex, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
};
use tantivy::{Term, postings::TermInfo, schema::IndexRecordOption};

/// Minimum posting list length for which a count is cached. Few words are this frequent.
const WORTH_KEEPING: u32 = 512;
/// Number of postings that can be scanned in the time it takes to count one range.
const DOCS_PER_RANGE: usize = 64;
/// A mask is narrow if it covers at most `1 / NARROW` of the documents, blocks or keys. Wider masks
/// skip too little to be worth using.
const NARROW: u64 = 4;
/// Maximum number of symbol runs that one search checks for visibility. This takes about a
/// millisecond, so the search can still meet its deadline.
const RUNS_PER_SEARCH: u32 = 1024;

/// The symbol runs that contain a visible definition. Building this set requires reading every run,
/// so it starts only after searches have read that many runs anyway. Each later search then builds
/// part of the set.
#[derive(Debug)]
pub(super) struct VisibleRuns {
    pub(super) num_all: u32,
    num_read: AtomicU64,
    /// The next run to check, and the visible runs found so far.
    so_far: Mutex<(u32, BitSet)>,
    seen: OnceLock<BitSet>,
}

impl VisibleRuns {
    pub(super) fn new(num_all: u32) -> Self {
        let so_far = Mutex::new((0, BitSet::none(num_all)));
        Self { num_all, num_read: AtomicU64::new(0), so_far, seen: OnceLock::new() }
    }
}

impl Segment {
    pub(super) fn blocks_of_range(&self, docs: &Range<u32>) -> Range<u32> {
        self.blocks_of(docs.start).start..self.blocks_of(docs.end - 1).end
    }
}

impl Mask {
    /// Returns the number of visible documents that contain `term`.
    pub(super) fn num_with(
        &self,
        segment: &Segment,
        term: &Term,
        info: &TermInfo,
    ) -> std::io::Result<u32> {
        let key = [&[term.field().field_id() as u8], term.serialized_value_bytes()].concat();
        if let Some(Memoised::Frequency(known)) = self.kept.get(&key) {
            return Ok(known);
        }
        let index = &segment.words.field(term.field()).index;
        let mut blocks = index.read_block_postings_from_terminfo(info, IndexRecordOption::Basic)?;
        let (num_all, mut num) = (blocks.doc_freq(), 0);
        if self.ranges.len() * DOCS_PER_RANGE < num_all as usize {
            for range in &self.ranges {
                let before = blocks.rank(range.start);
                num += blocks.rank(range.end).saturating_sub(before);
            }
            return Ok(num);
        }
        while !blocks.docs().is_empty() {
            num += blocks.docs().iter().filter(|doc| self.has(segment, **doc)).count() as u32;
            blocks.advance();
        }
        if num_all >= WORTH_KEEPING {
            self.kept.insert(&key, Memoised::Frequency(num));
        }
        Ok(num)
    }
}

impl LiveSegment {
    /// Returns the blocks that satisfy a trigram query. Hidden blocks may be omitted.
    pub(crate) fn blocks_with(&self, formula: &GramQuery) -> Result<Units> {
        let grams = &self.segment.content_grams;
        let among = match self.mask {
            Some(_) => self.blocks_if_few(grams.estimate(formula)?),
            None => None,
        };
        grams.evaluate_among(formula, among.as_deref())
    }

    /// Returns the documents whose blocks together satisfy a trigram query. Hidden documents may be
    /// omitted.
    pub(crate) fn docs_with(&self, formula: &GramQuery) -> Result<Units> {
        let Segment { content_grams, blocks, .. } = &*self.segment;
        let among = self.blocks_if_few(blocks.num().into());
        content_grams.evaluate_by_owner(formula, among.as_deref(), &|block| blocks.doc(block))
    }

    /// Returns the keys whose paths satisfy a trigram query. Hidden keys may be omitted.
    pub(crate) fn keys_with(&self, formula: &GramQuery) -> Result<Units> {
        let Segment { path_grams, docs, .. } = &*self.segment;
        match self.mask.as_deref() {
            Some(mask) if mask.num_docs * NARROW < path_grams.estimate(formula)? => {
                let visible = mask.ranges.iter().cloned().flatten();
                let mut keys: Vec<u32> = visible.map(|doc| docs.key(doc)).collect();
                keys.sort_unstable();
                keys.dedup();
                path_grams.evaluate_among(formula, Some(&keys))
            }
            _ => path_grams.evaluate(formula),
        }
    }

    /// Filters the symbol runs that a search is about to read. Runs with no visible definition may
    /// be omitted.
    pub(crate) fn visible_runs(&self, mut runs: Vec<u32>) -> Result<Vec<u32>> {
        let is_narrow = |mask: &&Mask| mask.num_docs * NARROW <= self.segment.num_docs();
        let Some(mask) = self.mask.as_deref().filter(is_narrow) else { return Ok(runs) };
        let VisibleRuns { num_all, num_read, seen, .. } = &mask.runs;
        let before = num_read.fetch_add(runs.len() as u64, Ordering::Relaxed);
        if seen.get().is_none() && before + runs.len() as u64 > u64::from(*num_all) {
            self.find_more_runs(mask)?;
        }
        if let Some(seen) = seen.get() {
            runs.retain(|run| seen.has(*run));
        }
        Ok(runs)
    }

    fn find_more_runs(&self, mask: &Mask) -> Result<()> {
        let Ok(mut so_far) = mask.runs.so_far.try_lock() else { return Ok(()) };
        let ((next, seen), symbols) = (&mut *so_far, &self.segment.symbols);
        let end = symbols.num_units().min(*next + RUNS_PER_SEARCH);
        let numbers: Vec<u32> = (*next..end).collect();
        symbols.request_ahead(&numbers, 0);
        for number in numbers {
            let stored = symbols.run(number)?;
            let (mut run, mut is_seen) = (stored.names(), false);
            while !is_seen && let Some(named) = run.next_name()? {
                named.each_place(|place| is_seen |= mask.has(&self.segment, place.doc))?;
            }
            if is_seen {
                seen.insert(number);
            }
        }
        *next = end;
        if end == symbols.num_units() {
            let _ = mask.runs.seen.set(seen.clone());
        }
        Ok(())
    }

    fn blocks_if_few(&self, of: u64) -> Option<Vec<u32>> {
        let mask = self.mask.as_deref().filter(|mask| mask.num_blocks * NARROW < of)?;
        Some(mask.ranges.iter().flat_map(|docs| self.segment.blocks_of_range(docs)).collect())
    }
}
