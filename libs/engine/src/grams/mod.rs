//! The trigram index, which maps each case-folded trigram to a **posting list**: the sorted units
//! that contain it. A unit is a block of lines from a document, a path, or a run of symbol names.
//!
//! For example, indexing the units 0 = `Lock`, 1 = `block` and 2 = `local` gives:
//!
//! ```text
//! blo: 1    cal: 2    loc: 0 1 2    oca: 2    ock: 0 1
//! ```
//!
//! A search for `lock` intersects the lists for `loc` and `ock`, and so reads only units 0 and 1.
//!
//! Content postings refer to blocks rather than documents. A large file contains most trigrams and
//! would be a candidate for every query, whereas an 8 KiB block contains few. The rejected
//! alternatives are postings in tantivy (a hash lookup per occurrence; 55 MB/s on two cores),
//! roaring bitmaps (16 bits per sparse posting), and positional postings (1.7 bytes per byte of
//! text).
//!
//! ```text
//! keys    := (gram:u32 count:u32 start:u32)*    ascending; ends with a sentinel whose gram is !0
//!                                               gram = b0 << 16 | b1 << 8 | b2;
//!                                               the top bit of count is set for a bitmap
//! lists   := list*                              sorted by gram
//! list    := bitmap | packed
//! bitmap  := one bit per unit, least significant first, padded to a whole byte
//! packed  := skip{count / 128} group{count / 128} tail
//! skip    := last:u32 width:u8                  the group's last unit, and its bits per delta
//! group   := 128 strictly ascending units, as bit-packed deltas (16 * width bytes)
//! tail    := delta:leb128{count % 128}          gaps between units; the first is relative to the
//!                                               end of the last group, or to zero
//! ```

mod build;
mod evaluate;
mod posting_list;

pub(crate) use build::{GramBuilder, GramSorter};
pub(crate) use evaluate::Units;

use crate::{
    EngineError, Result,
    layout::{
        format::u32_at,
        on_demand::LazyBytes,
        sections::{SectionWriter, Sections},
    },
    util::{bit_set::BitSet, prefetch::prefetch},
};
use ax_query::grams::{Gram, GramQuery};
use posting_list::PostingList;
use std::{iter::successors, ops::Range};
use tantivy::directory::OwnedBytes;

/// The size of one `keys` entry in bytes.
const KEY_BYTES: usize = 12;
/// Fan-out of the sample tree: each level holds every 16th entry. 16 samples fill a cache line.
const KEYS_PER_SAMPLE: usize = 16;
/// Number of trigrams to prefetch at once. If one is absent, the rest need no lookup.
const MAX_ANNOUNCED: usize = 8;
/// Maximum number of posting lists that are requested in advance for one formula.
const MAX_REQUESTED: usize = 256;
/// The bit that is set in a count if the list is a bitmap.
const BITMAP: u32 = 1 << 31;

/// Returns the names of the two sections that hold the index for `field`.
fn section_names(field: &str) -> (String, String) {
    (format!("grams/{field}/keys"), format!("grams/{field}/lists"))
}

/// Converts a trigram to a number that sorts in the same order as its bytes.
fn number(gram: Gram) -> u32 {
    u32::from_be_bytes([0, gram[0], gram[1], gram[2]])
}

/// The trigram index for one field of a memory-mapped segment.
#[derive(Debug)]
pub(crate) struct GramIndex {
    keys: OwnedBytes,
    /// A search tree over `keys`: the first level samples the keys, and each later level samples
    /// the previous one. A plain binary search would miss the cache at every step.
    samples: Vec<Vec<u32>>,
    lists: LazyBytes,
    num_units: u32,
    field: &'static str,
}

impl GramIndex {
    /// Opens the index of `field`, and checks that its keys are in order.
    pub(crate) fn open(sections: &Sections, field: &'static str, num_units: u32) -> Result<Self> {
        let (keys, lists) = section_names(field);
        let (keys, lists) = (sections.get(&keys)?, sections.lazy(&lists)?);
        let of_keys = keys.chunks(KEYS_PER_SAMPLE * KEY_BYTES).map(|it| u32_at(it, 0).unwrap_or(0));
        let samples = successors(Some(of_keys.collect()), |below: &Vec<u32>| {
            let some = below.iter().copied().step_by(KEYS_PER_SAMPLE);
            (some.len() > 1).then(|| some.collect())
        });
        let samples = samples.collect();
        let index = Self { keys, samples, lists, num_units, field };
        if !index.keys.len().is_multiple_of(KEY_BYTES) || index.keys.is_empty() {
            return Err(index.corrupt("keys are truncated"));
        }
        let grams = index.keys.chunks_exact(KEY_BYTES).map(|key| u32_at(key, 0).unwrap_or(0));
        let starts = index.keys.chunks_exact(KEY_BYTES).map(|key| u32_at(key, 8).unwrap_or(0));
        let in_bounds = starts.clone().all(|start| start as usize <= index.lists.len());
        if !grams.is_sorted() || !starts.is_sorted() || !in_bounds {
            return Err(index.corrupt("keys are out of order"));
        }
        Ok(index)
    }

    /// Returns the group of keys that would contain `wanted`, and the index of its first key.
    fn near(&self, wanted: u32) -> (usize, &[[u8; KEY_BYTES]]) {
        let first = self.samples.iter().rev().fold(0, |first, samples| {
            let some = &samples[first..samples.len().min(first + KEYS_PER_SAMPLE)];
            let num_up_to: u32 = some.iter().map(|it| u32::from(*it <= wanted)).sum();
            (first + num_up_to.saturating_sub(1) as usize) * KEYS_PER_SAMPLE
        });
        let keys = self.keys.as_chunks::<KEY_BYTES>().0;
        (first, &keys[first..(first + KEYS_PER_SAMPLE).min(keys.len() - 1)]) // excludes the sentinel
    }

    /// Prefetches the keys of trigrams about to be looked up, so that the cache misses overlap.
    fn prefetch_data(&self, members: &[GramQuery]) {
        for member in members.iter().take(MAX_ANNOUNCED) {
            match member {
                GramQuery::Gram(gram) if gram.is_ascii() => {
                    prefetch(self.near(number(*gram)).1.as_flattened())
                }
                GramQuery::Or(members) => self.prefetch_data(members),
                _ => {}
            }
        }
    }

    /// Starts loading the posting lists of `formula` in parallel, if the segment is read on demand.
    /// Returns true if any of them is not loaded yet.
    pub(crate) fn request(&self, formula: &GramQuery) -> bool {
        if !self.lists.is_on_demand() || matches!(self.estimate(formula), Ok(0)) {
            return false;
        }
        let (mut keys, mut left) = (Vec::new(), vec![formula]);
        while let Some(formula) = left.pop().filter(|_| keys.len() < MAX_REQUESTED) {
            match formula {
                GramQuery::Gram(gram) => keys.extend(self.find_key(*gram)),
                GramQuery::And(members) | GramQuery::Or(members) => left.extend(members),
                GramQuery::All | GramQuery::None => {}
            }
        }
        self.lists.request(keys.into_iter().filter_map(|key| self.list_range(key).ok()))
    }

    /// Returns the index of the key for `gram`, or `None` if no unit contains it.
    fn find_key(&self, gram: Gram) -> Option<usize> {
        let wanted = number(gram);
        let (first, near) = self.near(wanted);
        near.iter().position(|key| key[..4] == wanted.to_le_bytes()).map(|low| first + low)
    }

    /// Returns the posting list for `gram`, or `None` if no unit contains it.
    fn find(&self, gram: Gram) -> Result<Option<PostingList<'_>>> {
        self.find_key(gram).map(|key| self.list_at(key)).transpose()
    }

    /// Returns the number of units that contain `gram`, without loading its posting list.
    fn count(&self, gram: Gram) -> Result<u32> {
        let Some(key) = self.find_key(gram) else { return Ok(0) };
        Ok(u32_at(&self.keys, key * KEY_BYTES + 4)? & !BITMAP)
    }

    fn list_range(&self, key: usize) -> Result<Range<usize>> {
        let start = |key: usize| u32_at(&self.keys, key * KEY_BYTES + 8);
        Ok(start(key)? as usize..start(key + 1)? as usize)
    }

    /// Returns the posting list of the key at index `key`.
    fn list_at(&self, key: usize) -> Result<PostingList<'_>> {
        let bytes = self.lists.pin(self.list_range(key)?)?;
        let count = u32_at(&self.keys, key * KEY_BYTES + 4)?;
        let list = PostingList::new(bytes, count, self.num_units);
        list.ok_or_else(|| self.corrupt("posting list has an invalid length"))
    }

    /// Returns the units that contain a trigram with a non-ASCII byte, or `None` if that would read
    /// more than `max_postings` postings.
    pub(crate) fn units_outside_ascii(&self, max_postings: usize) -> Result<Option<BitSet>> {
        let (mut units, mut num_postings) = (BitSet::none(self.num_units), 0);
        let keys = self.keys.as_chunks::<KEY_BYTES>().0;
        let keys = keys[..keys.len() - 1].iter().enumerate(); // excludes the sentinel
        let keys = keys.filter(|(_, key)| !key[..3].is_ascii()).map(|(index, _)| index);
        self.lists.request(keys.clone().filter_map(|key| self.list_range(key).ok()));
        for key in keys {
            let list = self.list_at(key)?;
            num_postings += list.len();
            if num_postings > max_postings {
                return Ok(None);
            }
            let list = list.decode().ok_or_else(|| self.corrupt("cannot decode posting list"))?;
            list.into_iter().for_each(|unit| units.insert(unit));
        }
        Ok(Some(units))
    }

    /// Returns the indexed trigrams that start or end with `pair`.
    pub(crate) fn grams_with(&self, pair: [u8; 2]) -> Vec<Gram> {
        let grams = self.keys.chunks_exact(KEY_BYTES).map(|key| u32_at(key, 0).unwrap_or(u32::MAX));
        let grams = grams.map(u32::to_be_bytes).filter(|gram| gram[0] == 0); // skips the sentinel
        let grams = grams.map(|[_, a, b, c]| [a, b, c]);
        grams.filter(|gram| gram[..2] == pair || gram[1..] == pair).collect()
    }

    /// Returns the number of units.
    pub(crate) fn num_units(&self) -> u32 {
        self.num_units
    }

    fn corrupt(&self, what: &str) -> EngineError {
        EngineError::corrupt(format!("grams/{}", self.field), what)
    }
}

/// Writes the two sections for one field, one posting list at a time.
struct GramWriter<'a> {
    out: &'a mut SectionWriter,
    keys: Vec<u8>,
    list: Vec<u8>,
    num_units: u32,
    written: u64,
}

impl<'a> GramWriter<'a> {
    fn begin(out: &'a mut SectionWriter, field: &str, num_units: u32) -> Self {
        out.begin(section_names(field).1);
        Self { out, keys: Vec::new(), list: Vec::new(), num_units, written: 0 }
    }

    /// Appends the posting list for a trigram. Trigrams must be pushed in ascending order.
    fn push(&mut self, gram: u32, units: &[u32]) -> Result<()> {
        self.list.clear();
        let count = posting_list::encode(units, self.num_units, &mut self.list);
        self.key(gram, count)?;
        self.written += self.list.len() as u64;
        self.out.write(&self.list)
    }

    fn finish(mut self, field: &str) -> Result<()> {
        self.key(u32::MAX, 0)?;
        self.out.section(section_names(field).0, &self.keys)
    }

    fn key(&mut self, gram: u32, count: u32) -> Result<()> {
        let start = u32::try_from(self.written).map_err(|_| {
            EngineError::SegmentFull("reached the limit of 4 GiB of trigram postings")
        })?;
        for number in [gram, count, start] {
            self.keys.extend_from_slice(&number.to_le_bytes());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::layout::format::FORMAT;
    use ax_proto::manifest::SegmentFooter;

    #[test]
    fn each_trigram_is_found_through_any_number_of_samples() {
        for num in [0, 1, 15, 16, 17, 255, 256, 257, 4_095, 4_096, 4_097] {
            let file = tempfile::NamedTempFile::new().unwrap();
            let mut out = SectionWriter::new(file.reopen().unwrap(), file.path());
            let mut writer = GramWriter::begin(&mut out, "path", num);
            (0..num).for_each(|unit| writer.push(2 * unit + 1, &[unit]).unwrap());
            writer.finish("path").unwrap();
            out.finish(SegmentFooter { format: FORMAT, ..Default::default() }).unwrap();
            let sections =
                Sections::open(crate::util::mmap::map_file(file.path()).unwrap()).unwrap();
            let index = GramIndex::open(&sections, "path", num).unwrap();
            for gram in (0..2 * num + 3).chain([0xff_ffff]) {
                let [_, bytes @ ..] = gram.to_be_bytes();
                let found = index.find(bytes).unwrap().map(|list| list.decode().unwrap());
                let expected = (gram % 2 == 1 && gram < 2 * num).then(|| vec![gram / 2]);
                assert_eq!(found, expected, "{gram} among {num}");
            }
        }
    }
}
