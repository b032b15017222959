//! A small Bloom filter for each block, which rejects candidates that the trigram index cannot.
//!
//! Trigrams select too many blocks in two cases. A block of prose has all trigrams of a phrase of
//! frequent words, such as `for this are that`. A very long line, as in a minified file, is a single
//! block that has nearly every trigram, so nearly every search would read it.
//!
//! A filter records **windows**: runs of seven letters, underscores or spaces, in lower case. A long
//! block records all its windows. Other blocks record only the windows that have a single space in
//! the middle, such as `for thi`, which keeps the filters at about 1% of the text. A literal can
//! only occur in a block whose filter has all corresponding windows of the literal.
//!
//! ```text
//! filters/starts := start:u32* sentinel   one for each block; offsets in filters/bits
//! filters/bits   := filter*               each is empty, or a power of two bytes long
//! ```
//!
//! A window sets bit `hash % (8 * length)`. An empty filter rejects nothing. The hash function and
//! the constants in this file are part of the format.

use super::blocks::Blocks;
use crate::{
    EngineError, Result,
    layout::{
        format::{section, u32_at},
        sections::{SectionWriter, Sections},
    },
    util::bit_set::BitSet,
};
use memchr::memmem;
use tantivy::directory::OwnedBytes;

const WINDOW_BYTES: u32 = 7;
/// Blocks of at least this size record all their windows.
const LONG_BLOCK_BYTES: usize = 32 << 10;
/// A filter is halved for as long as at most this percentage of its bits is then set.
const MAX_FILL_PERCENT: u64 = 55;
/// Maximum number of windows that a search checks in each block.
const MAX_CHECKED: usize = 16;
/// The non-ASCII letters that a case-insensitive `k` or `s` also matches.
const CASE_VARIANTS: [&str; 2] = ["\u{212a}", "\u{17f}"];

/// Maps the bytes that a window can contain to lower case, and all others to zero.
const FOLDED: [u8; 256] = {
    let (mut table, mut byte) = ([0; 256], 0u8);
    while byte < 128 {
        if byte.is_ascii_alphabetic() || byte == b'_' || byte == b' ' {
            table[byte as usize] = byte.to_ascii_lowercase();
        }
        byte += 1;
    }
    table
};

/// Calls `found` with the hash of every window, or only of those that have a single space in the
/// middle.
fn for_each_window(text: &[u8], is_all: bool, mut found: impl FnMut(u32)) {
    let (mut recent, mut run) = (0u64, 0u32);
    for byte in text {
        let folded = FOLDED[usize::from(*byte)];
        recent = recent << 8 | u64::from(folded);
        run = if folded == 0 { 0 } else { run + 1 };
        let is_space = |age: u32| (recent >> (8 * age)) as u8 == b' ';
        // `&` rather than `&&`: the processor cannot predict the separate conditions.
        if (run >= WINDOW_BYTES) & (is_all | (is_space(3) & !is_space(2) & !is_space(4))) {
            let window = recent & ((1 << (8 * WINDOW_BYTES)) - 1);
            let product = u128::from(window) * 0x9e37_79b9_7f4a_7c15;
            found(((product >> 64) as u32) ^ (product >> 32) as u32);
        }
    }
}

/// Returns the filter for the text of one block.
pub(crate) fn build(text: &[u8]) -> Vec<u8> {
    if !text.is_ascii()
        && CASE_VARIANTS.iter().any(|it| memmem::find(text, it.as_bytes()).is_some())
    {
        return Vec::new();
    }
    let mut words = vec![0u64; (text.len() / 40).next_power_of_two()];
    let mask = words.len() * 64 - 1;
    for_each_window(text, text.len() >= LONG_BLOCK_BYTES, |hash| {
        let bit = hash as usize & mask;
        words[bit / 64] |= 1 << (bit % 64);
    });
    // Combining the two halves gives the same bits as hashing into half the length.
    while words.len() > 1 {
        let half = words.len() / 2;
        let (low, high) = words.split_at_mut(half);
        let num_set: u64 =
            low.iter().zip(&*high).map(|(a, b)| u64::from((a | b).count_ones())).sum();
        if 100 * num_set > MAX_FILL_PERCENT * 64 * half as u64 {
            break;
        }
        low.iter_mut().zip(&*high).for_each(|(a, b)| *a |= b);
        words.truncate(half);
    }
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

/// The windows that every occurrence of a literal contains.
#[derive(Debug, Default)]
pub(crate) struct Windows {
    in_long_block: Vec<u32>,
    in_other_block: Vec<u32>,
}

impl Windows {
    /// Collects the windows of a literal. They apply whether or not the search ignores case.
    pub(crate) fn of(literal: &[u8]) -> Self {
        let hashes = |is_all| {
            let mut hashes = Vec::new();
            for_each_window(literal, is_all, |hash| hashes.push(hash));
            hashes.truncate(MAX_CHECKED);
            hashes
        };
        Self { in_long_block: hashes(true), in_other_block: hashes(false) }
    }

    fn may_be_in(&self, filter: &[u8], is_long: bool) -> bool {
        let Some(mask) = (8 * filter.len()).checked_sub(1) else { return true };
        let hashes = if is_long { &self.in_long_block } else { &self.in_other_block };
        let mut bits = hashes.iter().map(|hash| *hash as usize & mask);
        bits.all(|bit| filter[bit / 8] >> (bit % 8) & 1 == 1)
    }
}

/// Collects the filters of a segment, in block order.
#[derive(Debug, Default)]
pub(crate) struct BlockFiltersBuilder {
    starts: Vec<u8>,
    bits: Vec<u8>,
}

impl BlockFiltersBuilder {
    /// Appends the filter of the next block. If the offsets would overflow, appends an empty one.
    pub(crate) fn push(&mut self, filter: &[u8]) {
        self.starts.extend_from_slice(&(self.bits.len() as u32).to_le_bytes());
        if u32::try_from(self.bits.len() + filter.len()).is_ok() {
            self.bits.extend_from_slice(filter);
        }
    }

    /// Writes both sections, unless all filters are empty.
    pub(crate) fn write(mut self, out: &mut SectionWriter) -> Result<()> {
        if self.bits.is_empty() {
            return Ok(());
        }
        self.push(&[]);
        out.section(section::FILTER_STARTS, &self.starts)?;
        out.section(section::FILTER_BITS, &self.bits)
    }
}

/// The filters of a memory-mapped segment.
#[derive(Debug)]
pub(crate) struct BlockFilters {
    starts: OwnedBytes,
    bits: OwnedBytes,
    long_blocks: BitSet,
}

impl BlockFilters {
    /// Opens the filters. Provisional segments and those of older releases have none.
    pub(crate) fn open(sections: &Sections, blocks: &Blocks) -> Result<Option<Self>> {
        if !sections.has(section::FILTER_STARTS) {
            return Ok(None);
        }
        let starts = sections.get(section::FILTER_STARTS)?;
        if starts.len() != 4 * (blocks.num() as usize + 1) {
            return Err(EngineError::corrupt(section::FILTER_STARTS, "wrong number of offsets"));
        }
        let long = (0..blocks.num()).filter(|block| blocks.range(*block).len() >= LONG_BLOCK_BYTES);
        let long_blocks = BitSet::from_ascending(blocks.num(), long);
        Ok(Some(Self { starts, bits: sections.get(section::FILTER_BITS)?, long_blocks }))
    }

    /// Removes the blocks that cannot contain the literal from a list.
    pub(crate) fn narrow_list(&self, windows: &Windows, blocks: &mut Vec<u32>) {
        if !windows.in_long_block.is_empty() {
            blocks.retain(|block| self.may_contain(*block, windows));
        }
    }

    /// Removes the blocks that cannot contain the literal from a set.
    pub(crate) fn narrow_set(&self, windows: &Windows, blocks: &mut BitSet) {
        if !windows.in_other_block.is_empty() {
            blocks.retain(|block| self.may_contain(block, windows));
        } else if !windows.in_long_block.is_empty() {
            let rejected = self.long_blocks.iter().filter(|it| !self.may_contain(*it, windows));
            rejected.for_each(|block| blocks.remove(block));
        }
    }

    fn may_contain(&self, block: u32, windows: &Windows) -> bool {
        let is_long = self.long_blocks.has(block);
        if !is_long && windows.in_other_block.is_empty() {
            return true;
        }
        let start = |block: usize| u32_at(&self.starts, 4 * block).unwrap_or(0) as usize;
        let filter = self.bits.get(start(block as usize)..start(block as usize + 1));
        windows.may_be_in(filter.unwrap_or_default(), is_long)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns at least `len` bytes of pseudo-random words.
    fn words(len: usize, mut seed: u32) -> String {
        let mut text = String::new();
        while text.len() < len {
            seed = seed.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            let alphabet = b"abcdeFGHIJklmnopqrstuvwxyz_.    ";
            text.push(char::from(alphabet[(seed >> 27) as usize]));
        }
        text
    }

    fn may_contain(text: &str, literal: &str) -> bool {
        let is_long = text.len() >= LONG_BLOCK_BYTES;
        Windows::of(literal.as_bytes()).may_be_in(&build(text.as_bytes()), is_long)
    }

    #[test]
    fn every_substring_passes_in_either_case() {
        for len in [7, 40, 300, 8_000, LONG_BLOCK_BYTES - 1, LONG_BLOCK_BYTES] {
            let text = words(len, 1);
            let (filter, is_long) = (build(text.as_bytes()), len >= LONG_BLOCK_BYTES);
            for literal in text.to_uppercase().as_bytes().windows(len.min(20)) {
                assert!(Windows::of(literal).may_be_in(&filter, is_long), "{len} bytes");
            }
        }
    }

    #[test]
    fn absent_name_is_rejected_only_by_a_long_block() {
        let name = "ClipboardReadRequestParent";
        assert!(!may_contain(&words(100_000, 2), name));
        assert!(may_contain(&words(8_000, 2), name));
    }

    #[test]
    fn phrase_is_rejected_although_its_trigrams_occur() {
        let text = "for them, this area, are they, that";
        assert!(!may_contain(text, "for this are that"));
        assert!(may_contain(text, "this area"));
    }

    #[test]
    fn block_with_a_non_ascii_case_variant_rejects_nothing() {
        assert!(may_contain("the \u{212a}elvin \u{17f}cale", "the kelvin scale"));
    }

    /// Stored filters must stay readable, so the hash function must never change.
    #[test]
    fn filter_bytes_are_stable() {
        assert_eq!(build(b"For this are that"), [0, 0, 0, 0, 0, 0, 12, 128]);
    }
}
