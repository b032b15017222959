//! Hides repositories from a search, so that its answer is the one of an index without them.
//!
//! A masked snapshot has only the live documents of its masks, and so nothing else is matched, counted or listed. What
//! else depends on a whole segment is replaced:
//!
//! | of the whole segment | with a mask |
//! |---|---|
//! | frequencies of words, and average lengths | counted in the mask |
//! | the number of runs of names that the ranking reads | the number of matching names in the mask |
//! | which candidates turn out not to match, and so how many hits the ranking sees | a fixed number of hits |
//! | how much was verified, and the steps of an explanation | left out |
//!
//! `lists.rs` keeps the work on the segment's lists near that of the visible documents.

mod lists;

use crate::{
    Result, Segment, Snapshot, bit_set::BitSet, docs::flag, kept::KeptResults,
    snapshot::LiveSegment,
};
use lists::SeenRuns;
use std::{ops::Range, sync::Arc};
use tantivy::{TantivyError, Term, postings::TermInfo, schema::Field};

/// What somebody may see of one segment. It does not depend on newer segments, and so lasts as long as its own.
#[derive(Debug)]
pub struct Mask {
    /// Live or dead.
    pub(crate) docs: BitSet,
    /// By their places among the segment's records of repositories.
    pub(crate) records: BitSet,
    /// By their numbers among the documents' repositories.
    pub(crate) repos: BitSet,
    pub(crate) num_docs: u64,
    /// The documents again. Those of a repository follow one another.
    ranges: Vec<Range<u32>>,
    num_blocks: u64,
    runs: SeenRuns,
    /// For each field the sum of the documents' lengths, as they are stored: rounded.
    lengths: Vec<(Field, u64)>,
    unparsed: (u64, u64),
    pub(crate) kept: KeptResults,
}

impl Segment {
    /// The mask of the repositories that `is_visible` accepts. Reads a few bytes of each document.
    pub fn mask(&self, is_visible: impl Fn(&str) -> bool) -> Result<Mask> {
        let names = &self.docs.strings.repos;
        let mut repos = BitSet::all(names.len() as u32);
        repos.retain(|at| is_visible(&names[at as usize]));
        let mut docs = BitSet::all(self.docs.num());
        docs.retain(|doc| repos.has(self.docs.repo(doc)));
        let ranges = lists::ranges_of(&docs);
        let mut records = BitSet::all(self.repositories.len() as u32);
        records.retain(|at| is_visible(self.repositories[at as usize].name.as_str()));
        let length_of = |field| {
            let lengths = &self.words.field(field).lengths;
            (field, docs.iter().map(|doc| u64::from(lengths.fieldnorm(doc))).sum())
        };
        let fields = self.words.fields;
        let lengths = [fields.text, fields.path, fields.symbol].map(length_of);
        let unparsed =
            docs.iter().filter(|doc| self.docs.prior_facts(*doc).0 & flag::UNPARSED != 0);
        Ok(Mask {
            lengths: lengths.into(),
            unparsed: unparsed
                .fold((0, 0), |(num, bytes), doc| (num + 1, bytes + self.text(doc).len() as u64)),
            num_docs: docs.count(),
            num_blocks: ranges.iter().map(|it| self.blocks_of_range(it).len() as u64).sum(),
            ranges,
            runs: SeenRuns::new(self.symbols.num_units()),
            kept: KeptResults::for_docs(docs.len()),
            docs,
            records,
            repos,
        })
    }
}

impl Snapshot {
    /// The same without all that is outside the masks. `mask_of` returns a [`Segment::mask`] of its argument.
    pub fn masked(&self, mut mask_of: impl FnMut(&Segment) -> Result<Arc<Mask>>) -> Result<Self> {
        let mut masked = self.clone();
        for part in &mut masked.parts {
            let mask = mask_of(&part.segment)?;
            if mask.num_docs < part.segment.num_docs() {
                Arc::make_mut(&mut part.live).intersect(&mask.docs);
            }
            part.mask = Some(mask);
        }
        Ok(masked)
    }

    /// Of the files within the masks, the number of those whose definitions are not extracted yet, and their bytes.
    pub fn unparsed_in_masks(&self) -> (u64, u64) {
        let masks = self.parts.iter().filter_map(|part| part.mask.as_ref());
        masks.fold((0, 0), |(num, bytes), it| (num + it.unparsed.0, bytes + it.unparsed.1))
    }

    pub(crate) fn is_masked(&self) -> bool {
        self.parts.first().is_some_and(|part| part.mask.is_some())
    }
}

impl Mask {
    /// The most memory that it takes, about.
    pub fn num_bytes(&self) -> u64 {
        let bits = [self.docs.len(), self.records.len(), self.repos.len(), self.runs.num_all];
        let others = size_of::<Self>() + size_of_val(&self.ranges[..]) + self.kept.max_bytes();
        bits.into_iter().map(|it| u64::from(it / 8)).sum::<u64>() + others as u64
    }
}

/// What the ranking knows of a word in one field of a segment. Dead documents count.
pub(crate) struct WordStatistics {
    /// Where its postings are.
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
            (Some(mask), Some(info)) if mask.num_docs < all => mask.num_with(index, term, info),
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
