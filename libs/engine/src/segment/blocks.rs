//! Blocks are runs of whole lines from one document, and are the units of the content trigram
//! index.
//!
//! If a pattern cannot match a newline, each match lies within one block, so a search only reads
//! the blocks that contain the pattern's trigrams. Each block records how many newlines precede it,
//! so computing a line number only requires reading that block.
//!
//! Smaller blocks reduce the text read but enlarge the posting lists, and the whole index should
//! stay at 1.3 bytes per byte of text. Measured on the Linux 6.1 source (1.30 GB):
//!
//! | block | postings, per byte of text | read for `kmalloc` | for `spin_lock` | for `struct` |
//! |-------|----------------------------|--------------------|-----------------|--------------|
//! | 8 KiB | 0.118                      | 40 MB              | 132 MB          | 716 MB       |
//! | 4 KiB | 0.161                      | 23 MB              | 91 MB           | 675 MB       |
//! | 2 KiB | 0.223                      | 12 MB              | 59 MB           | 609 MB       |

use crate::{
    EngineError, Result,
    layout::{
        format::{BLOCK_BYTES, section, u32_at, u64_at},
        sections::{SectionWriter, Sections},
    },
    util::{bit_set::BitSet, prefetch::prefetch},
};
use memchr::{memchr, memchr_iter, memrchr};
use std::ops::Range;
use tantivy::directory::OwnedBytes;

const RECORD_BYTES: usize = 16;

/// Splits `text` into blocks and returns their end offsets. An empty text has no blocks.
pub(crate) fn split(text: &[u8]) -> Vec<usize> {
    let mut ends = Vec::new();
    let mut start = 0;
    while start < text.len() {
        let rest = &text[start..];
        let len = if rest.len() <= BLOCK_BYTES + BLOCK_BYTES / 2 {
            rest.len()
        } else if let Some(at) = memrchr(b'\n', &rest[..BLOCK_BYTES]) {
            at + 1
        } else {
            memchr(b'\n', rest).map_or(rest.len(), |at| at + 1)
        };
        start += len;
        ends.push(start);
    }
    ends
}

/// Counts the line feeds in `text`.
pub(crate) fn count_lines(text: &[u8]) -> u32 {
    u32::try_from(memchr_iter(b'\n', text).count()).unwrap_or(u32::MAX)
}

/// Collects the block records of a segment.
#[derive(Debug, Default)]
pub(crate) struct BlocksBuilder {
    records: Vec<u8>,
    num: u32,
}

impl BlocksBuilder {
    /// Appends a block.
    pub(crate) fn push(&mut self, start: u64, line: u32, doc: u32) {
        self.records.extend_from_slice(&start.to_le_bytes());
        self.records.extend_from_slice(&line.to_le_bytes());
        self.records.extend_from_slice(&doc.to_le_bytes());
        self.num += 1;
    }

    /// Returns the number of blocks.
    pub(crate) fn num(&self) -> u32 {
        self.num
    }

    /// Writes the `blocks` section.
    pub(crate) fn write(mut self, text_len: u64, out: &mut SectionWriter) -> Result<()> {
        self.push(text_len, 0, u32::MAX);
        out.section(section::BLOCKS, &self.records)
    }
}

/// The block table of a memory-mapped segment.
#[derive(Debug)]
pub(crate) struct Blocks {
    records: OwnedBytes,
    /// The document of each block. Stored contiguously, as a search for a common word reads most.
    docs: Vec<u32>,
    /// The last block of each document.
    lasts: BitSet,
    num: u32,
}

impl Blocks {
    /// Opens the table and checks that the blocks are contiguous and end at `text_len`.
    pub(crate) fn open(sections: &Sections, text_len: u64, num_docs: u32) -> Result<Self> {
        let records = sections.get(section::BLOCKS)?;
        let bad = |what: &str| EngineError::corrupt(section::BLOCKS, what);
        if !records.len().is_multiple_of(RECORD_BYTES) || records.is_empty() {
            return Err(bad("records are truncated"));
        }
        let num =
            u32::try_from(records.len() / RECORD_BYTES - 1).map_err(|_| bad("too many blocks"))?;
        let doc_of = |block| u32_at(&records, block * RECORD_BYTES + 12).unwrap_or(u32::MAX);
        let docs: Vec<u32> = (0..num as usize).map(doc_of).collect();
        let is_last = |block: &u32| docs.get(*block as usize + 1) != docs.get(*block as usize);
        let lasts = BitSet::from_ascending(num, (0..num).filter(is_last));
        let blocks = Self { docs, lasts, records, num };
        let docs_are_there = blocks.docs.iter().all(|doc| *doc < num_docs);
        let starts = (0..=num).map(|block| blocks.start(block));
        let fills = num == 0 || blocks.start(0) == 0;
        if !docs_are_there
            || !fills
            || !starts.is_sorted()
            || blocks.start(num) != text_len as usize
        {
            return Err(bad("blocks do not cover the content"));
        }
        Ok(blocks)
    }

    /// Returns the number of blocks.
    pub(crate) fn num(&self) -> u32 {
        self.num
    }

    /// Prefetches the start and end offsets of `blocks`.
    pub(crate) fn prefetch_data(&self, blocks: Range<u32>) {
        let records = self.records.as_chunks::<RECORD_BYTES>().0;
        prefetch(&records[blocks.start as usize..=blocks.end as usize]);
    }

    /// Returns the byte range of a block in the content section.
    #[inline]
    pub(crate) fn range(&self, block: u32) -> Range<usize> {
        self.start(block)..self.start(block + 1)
    }

    /// Returns the number of newlines that precede a block in its document.
    pub(crate) fn line(&self, block: u32) -> u32 {
        u32_at(&self.records, block as usize * RECORD_BYTES + 8).unwrap_or(0)
    }

    /// Returns the document that contains a block.
    #[inline]
    pub(crate) fn doc(&self, block: u32) -> u32 {
        self.docs.get(block as usize).copied().unwrap_or(u32::MAX)
    }

    /// Returns the document of each block. A tight loop lets the CPU overlap the cache misses.
    pub(crate) fn docs_for_blocks(&self, blocks: &[u32]) -> Vec<u32> {
        blocks.iter().map(|block| self.doc(*block)).collect()
    }

    /// Returns the last block of each document that contains one of `blocks`.
    pub(crate) fn last_blocks(&self, blocks: &BitSet) -> Vec<u32> {
        blocks.ends_of_stretches(&self.lasts).to_vec()
    }

    /// Returns a block's offset in the content section. For the sentinel, this is the section's
    /// end.
    #[inline]
    pub(crate) fn start(&self, block: u32) -> usize {
        u64_at(&self.records, block as usize * RECORD_BYTES).unwrap_or(0) as usize
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lens(text: &[u8]) -> Vec<usize> {
        let ends = split(text);
        let starts = std::iter::once(0).chain(ends.iter().copied());
        starts.zip(&ends).map(|(start, end)| end - start).collect()
    }

    #[test]
    fn blocks_are_whole_lines() {
        assert!(split(b"").is_empty());
        assert_eq!(lens(b"a\nb"), [3]);
        let line = [b"x".repeat(99), b"\n".to_vec()].concat();
        let text = line.repeat(400);
        assert_eq!(lens(&text), [8_100, 8_100, 8_100, 8_100, 7_600]);
        let long = [b"y".repeat(50_000), line.repeat(100)].concat();
        assert_eq!(lens(&long), [50_100, 9_900]);
        assert_eq!(lens(&b"z".repeat(60_000)), [60_000]);
    }
}
