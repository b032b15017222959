//! Hides repositories from a search, so that the results are the same as if those repositories had
//! never been indexed.
//!
//! A segment holds documents from many repositories. A `Mask` records which of them a caller may
//! read. A masked snapshot treats all other documents as deleted, so they are never matched,
//! counted or listed.
//!
//! Filtering alone would still leak information through the ranking. For example, suppose that a
//! segment has 100 files from `web` and 900 from `payments`, and the caller may only read `web`.
//! The word `refund` occurs in 2 files of `web` and 600 files of `payments`. Segment statistics
//! make it a common word (602 of 1,000 files), so its low score would reveal that hidden files use
//! it heavily. With a mask it is a rare word (2 of 100 files), as it would be in an index of `web`
//! alone.
//!
//! Everything else that depends on the whole segment is replaced in the same way:
//!
//! | without a mask | with a mask |
//! |---|---|
//! | word frequencies and average field lengths | computed over visible documents |
//! | symbol lookups are limited by runs read | limited by visible matching names |
//! | the number of hits ranked depends on false candidates | a fixed number of hits is ranked |
//! | verification counters and explain steps | omitted |
//!
//! `lists.rs` keeps the cost of reading posting lists roughly proportional to the number of visible
//! documents.

mod lists;

use crate::{
    Result, Segment, Snapshot,
    snapshot::LiveSegment,
    util::{bit_set::BitSet, memo_cache::MemoCache},
};
use ax_access::Readable;
use lists::VisibleRuns;
use std::{ops::Range, sync::Arc};
use tantivy::{TantivyError, Term, postings::TermInfo, schema::Field};

/// The part of one segment that a caller may see. A mask does not depend on newer segments, so it
/// stays valid for the lifetime of its segment.
#[derive(Debug)]
pub struct Mask {
    /// Visible repositories, by index into the segment's repository records.
    pub(crate) records: BitSet,
    /// Visible repositories, by the repository number that documents refer to.
    pub(crate) repos: BitSet,
    pub(crate) num_docs: u64,
    /// Visible documents, including deleted ones, in ascending order.
    ranges: Vec<Range<u32>>,
    num_blocks: u64,
    runs: VisibleRuns,
    /// Total length of each field over the visible documents, from the stored (rounded) lengths.
    lengths: Vec<(Field, u64)>,
    /// The number and total size in bytes of the visible files whose symbols have not been extracted yet.
    pub unparsed: (u64, u64),
    pub(crate) kept: MemoCache,
}

impl Segment {
    /// Builds a mask for the `readable` repositories. The cost depends on their number, or on the number of
    /// repositories in the segment if that is lower, and not on the number of documents.
    pub fn mask(&self, readable: &Readable) -> Mask {
        let [repos, records] = self.name_indexes().each_ref().map(|names| {
            let mut visible = BitSet::none(names.num_names() as u32);
            readable.for_each_in(names, |number| visible.insert(number));
            visible
        });
        let mut runs: Vec<_> = repos.iter().flat_map(|repo| self.runs_of(repo)).collect();
        runs.sort_unstable_by_key(|run| run.docs.start);
        let adjacent = runs.chunk_by(|a, b| a.docs.end == b.docs.start);
        let ranges: Vec<_> =
            adjacent.map(|runs| runs[0].docs.start..runs[runs.len() - 1].docs.end).collect();
        let fields = self.words.fields;
        let length =
            |(at, field): (usize, Field)| (field, runs.iter().map(|run| run.lengths[at]).sum());
        let num_docs: u32 = ranges.iter().map(|docs| docs.end - docs.start).sum();
        Mask {
            lengths: [fields.text, fields.path, fields.symbol]
                .into_iter()
                .enumerate()
                .map(length)
                .collect(),
            unparsed: runs
                .iter()
                .fold((0, 0), |(num, bytes), run| (num + run.unparsed.0, bytes + run.unparsed.1)),
            num_docs: num_docs.into(),
            num_blocks: ranges.iter().map(|docs| self.blocks_of_range(docs).len() as u64).sum(),
            ranges,
            runs: VisibleRuns::new(self.symbols.num_units()),
            kept: MemoCache::for_docs(num_docs),
            records,
            repos,
        }
    }
}

impl Snapshot {
    /// Returns a copy of this snapshot that hides everything outside the masks. `mask_of` must
    /// return a [`Segment::mask`] for the segment that it is given.
    pub fn masked(&self, mut mask_of: impl FnMut(&Segment) -> Arc<Mask>) -> Self {
        let mut masked = self.clone();
        for part in &mut masked.parts {
            let mask = mask_of(&part.segment);
            if mask.num_docs < part.segment.num_docs() {
                let mut live = BitSet::none(part.live.len());
                mask.ranges.iter().for_each(|docs| live.insert_from(&part.live, docs.clone()));
                part.live = Arc::new(live);
            }
            part.mask = Some(mask);
        }
        masked
    }

    pub(crate) fn is_masked(&self) -> bool {
        self.parts.first().is_some_and(|part| part.mask.is_some())
    }
}

impl Mask {
    /// Checks whether a document of the mask's segment is visible. It may be deleted.
    pub(crate) fn has(&self, segment: &Segment, doc: u32) -> bool {
        doc < segment.docs.num() && self.repos.has(segment.docs.repo(doc))
    }

    /// Returns the approximate maximum memory usage of the mask.
    pub fn num_bytes(&self) -> u64 {
        let bits = [self.records.len(), self.repos.len(), self.runs.num_all];
        let others = size_of::<Self>() + size_of_val(&self.ranges[..]) + self.kept.max_bytes();
        bits.into_iter().map(|it| u64::from(it / 8)).sum::<u64>() + others as u64
    }
}

/// Ranking statistics for a word in one field of a segment. Includes deleted documents.
pub(crate) struct WordStatistics {
    /// Location of the word's postings.
    pub(crate) info: Option<TermInfo>,
    pub(crate) with_term: u64,
    pub(crate) num_docs: u64,
    pub(crate) num_tokens: u64,
}

impl LiveSegment {
    pub(crate) fn statistics(&self, term: &Term) -> Result<WordStatistics> {
        let index = &self.segment.words.field(term.field()).index;
        let all = self.segment.num_docs();
        let info = match self.mask.as_deref() {
            Some(mask) if mask.num_docs == 0 => None,
            _ => index.get_term_info(term).map_err(TantivyError::from)?,
        };
        let with_term = match (self.mask.as_deref(), &info) {
            (_, None) => Ok(0),
            (Some(mask), Some(info)) if mask.num_docs < all => {
                mask.num_with(&self.segment, term, info)
            }
            (_, Some(info)) => Ok(info.doc_freq),
        };
        let with_term = with_term.map_err(TantivyError::from)?.into();
        let Some(mask) = &self.mask else {
            return Ok(WordStatistics {
                info,
                with_term,
                num_docs: all,
                num_tokens: index.total_num_tokens(),
            });
        };
        let length = mask.lengths.iter().find(|(field, _)| *field == term.field());
        Ok(WordStatistics {
            info,
            with_term,
            num_docs: mask.num_docs,
            num_tokens: length.map_or(0, |it| it.1),
        })
    }
}
