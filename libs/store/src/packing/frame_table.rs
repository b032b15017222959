//! The frame table, which lets a reader fetch and verify any part of a large segment.
//!
//! ```text
//! object := frame* table                  each frame holds 128 KiB; the last holds the remainder
//! table  := 0x184d2a5a:u32 len:u32 entry* checksum:[32] magic:[8]
//! entry  := stored_len:u32 hash:[16]      hash: the start of the BLAKE3 of the uncompressed frame
//! ```
//!
//! The table is a skippable zstd frame, so releases that do not know it still read the object.
//! `checksum` is the BLAKE3 of the segment's own checksum followed by the entries. It ties the
//! table to the manifest entry. The table's length follows from the segment's size, so one request
//! reads it.

use crate::StoreError;
use ax_model::{ContentHash, SegmentEntry, Stored};
use std::ops::Range;
use zstd::bulk::{Compressor, Decompressor};

/// Uncompressed size of a frame that is listed in a table: the unit of on-demand reads.
pub const SMALL_FRAME_BYTES: usize = 128 << 10;
/// Smaller segments have no table. Downloading them takes no longer than opening them in parts.
pub(crate) const MIN_SEGMENT_BYTES: u64 = 8 << 20;

const SKIPPABLE_FRAME: u32 = 0x184d_2a5a;
const MAGIC: [u8; 8] = *b"ax-frms\n";
const HEADER_BYTES: usize = 8;
const HASH_BYTES: usize = 16;
const ENTRY_BYTES: usize = 4 + HASH_BYTES;
const TRAILER_BYTES: usize = blake3::OUT_LEN + MAGIC.len();

/// Checks whether a segment is of a kind that is stored with a frame table. Older releases stored
/// such segments without one.
pub fn may_have_frame_table(entry: &SegmentEntry) -> bool {
    entry.num_bytes >= MIN_SEGMENT_BYTES && entry.stored != Stored::Raw
}

/// Compresses `bytes` into small frames. Returns the frames and their table entries. CPU-intensive.
pub(crate) fn pack(bytes: &[u8], level: i32) -> std::io::Result<(Vec<u8>, Vec<u8>)> {
    let mut compressor = Compressor::new(level)?;
    let (mut frames, mut entries) = (Vec::new(), Vec::new());
    for chunk in bytes.chunks(SMALL_FRAME_BYTES) {
        let frame = compressor.compress(chunk)?;
        entries.extend_from_slice(&(frame.len() as u32).to_le_bytes());
        entries.extend_from_slice(&hash(chunk));
        frames.extend_from_slice(&frame);
    }
    Ok((frames, entries))
}

/// Encodes the table of the segment that has `checksum`.
pub(crate) fn encode(entries: &[u8], checksum: &ContentHash) -> Vec<u8> {
    [&header(entries.len())[..], entries, seal(entries, checksum).as_bytes(), &MAGIC].concat()
}

/// Returns the range of the object that would hold the table, or `None` if there can be none.
pub(crate) fn position(entry: &SegmentEntry) -> Option<Range<u64>> {
    let entries = entry.num_bytes.div_ceil(SMALL_FRAME_BYTES as u64) * ENTRY_BYTES as u64;
    let start =
        entry.stored_bytes().checked_sub(entries + (HEADER_BYTES + TRAILER_BYTES) as u64)?;
    may_have_frame_table(entry).then_some(start..entry.stored_bytes())
}

/// The decoded table of one segment.
#[derive(Debug)]
pub(crate) struct FrameTable {
    /// The offset of each frame in the object, followed by the end of the last.
    starts: Vec<u64>,
    hashes: Vec<[u8; HASH_BYTES]>,
    num_bytes: usize,
}

impl FrameTable {
    /// Decodes the bytes at [`position`]. Returns `None` if the object was stored without a table.
    pub(crate) fn decode(
        name: &str,
        bytes: &[u8],
        entry: &SegmentEntry,
    ) -> Result<Option<Self>, StoreError> {
        let damaged = || corrupt(name, "the frame table does not match its checksum".to_owned());
        let end = bytes.len().checked_sub(TRAILER_BYTES).ok_or_else(damaged)?;
        let entries = bytes.get(HEADER_BYTES..end).ok_or_else(damaged)?;
        // Damage to one end must not make a table look absent.
        if !bytes.starts_with(&header(entries.len())) && !bytes.ends_with(&MAGIC) {
            return Ok(None);
        }
        if bytes != encode(entries, &entry.checksum) {
            return Err(damaged());
        }
        let (mut starts, mut hashes, mut end) = (vec![0], Vec::new(), 0);
        for [a, b, c, d, hash @ ..] in entries.as_chunks::<ENTRY_BYTES>().0 {
            end += u64::from(u32::from_le_bytes([*a, *b, *c, *d]));
            starts.push(end);
            hashes.push(*hash);
        }
        if position(entry) != Some(end..end + bytes.len() as u64) {
            return Err(corrupt(name, "the frame table does not cover the object".to_owned()));
        }
        Ok(Some(Self { starts, hashes, num_bytes: entry.num_bytes as usize }))
    }

    pub(crate) fn num_frames(&self) -> usize {
        self.hashes.len()
    }

    /// Returns the range of the object that holds `frames`.
    pub(crate) fn stored_range(&self, frames: &Range<usize>) -> Range<u64> {
        self.starts[frames.start]..self.starts[frames.end]
    }

    /// Returns the range of the segment that `frames` decompress to.
    pub(crate) fn byte_range(&self, frames: &Range<usize>) -> Range<usize> {
        frames.start * SMALL_FRAME_BYTES..self.num_bytes.min(frames.end * SMALL_FRAME_BYTES)
    }

    /// Checks the uncompressed bytes of a frame against its hash.
    pub(crate) fn matches(&self, frame: usize, bytes: &[u8]) -> bool {
        hash(bytes) == self.hashes[frame]
    }

    /// Decompresses and verifies `frames`, given the bytes at their stored range. CPU-intensive.
    pub(crate) fn unpack(
        &self,
        name: &str,
        frames: Range<usize>,
        mut stored: &[u8],
    ) -> Result<Vec<u8>, StoreError> {
        let mut decompressor = Decompressor::new()
            .map_err(|error| StoreError::Unavailable { path: name.into(), source: error.into() })?;
        let mut bytes = vec![0; self.byte_range(&frames).len()];
        for (frame, output) in frames.zip(bytes.chunks_mut(SMALL_FRAME_BYTES)) {
            let len = (self.starts[frame + 1] - self.starts[frame]) as usize;
            let input = stored.split_off(..len).unwrap_or_default();
            let written = decompressor.decompress_to_buffer(input, output).ok();
            if written != Some(output.len()) || !self.matches(frame, output) {
                return Err(corrupt(name, format!("frame {frame} does not match its checksum")));
            }
        }
        Ok(bytes)
    }
}

fn header(entries_len: usize) -> Vec<u8> {
    [SKIPPABLE_FRAME.to_le_bytes(), ((entries_len + TRAILER_BYTES) as u32).to_le_bytes()].concat()
}

fn seal(entries: &[u8], checksum: &ContentHash) -> blake3::Hash {
    blake3::Hasher::new().update(&checksum.0).update(entries).finalize()
}

fn hash(bytes: &[u8]) -> [u8; HASH_BYTES] {
    let whole = blake3::hash(bytes);
    std::array::from_fn(|at| whole.as_bytes()[at])
}

fn corrupt(name: &str, reason: String) -> StoreError {
    StoreError::SegmentCorrupt { path: name.to_owned(), reason }
}
