//! The segment file format, version 1. Numbers are little-endian.
//!
//! ```text
//! segment  := section* footer trailer
//! section  := bytes                     the footer holds its name, start, length and CRC-32 (IEEE)
//! footer   := ax.manifest.v1.SegmentFooter (protobuf)
//! trailer  := footer_len:u32 footer_crc:u32 format:u32 magic:[8]
//!
//! content            := the unmodified texts of all documents, concatenated
//! blocks             := block* sentinel              sorted by start; never empty
//! block              := start:u64 line:u32 doc:u32   about 8 KiB of whole lines from one document,
//!                                                    or one long line; `line`: preceding newlines
//! filters/starts, filters/bits                       optional; see `block_filters`
//! docs               := doc*                         see `docs`
//! strings            := table{5}                     repositories, languages, encodings,
//!                                                    branch sets, symbol kinds
//! table              := count:u32 (len:u32 bytes)*   a branch set is names joined by NUL
//! keys               := key* sentinel                sorted by encoded key; see `keys`
//! keytext            := the encoded keys, concatenated
//! dead               := doc:u32*                     superseded within this segment, ascending
//! repositories       := (len:u32 ax.search.v1.Repository)*
//! symbols/units      := (text_start:u32 places_start:u32)* sentinel   runs of 32 names
//! symbols/text       := the distinct symbol names, sorted; see `symbols`
//! symbols/places     := the locations of their definitions; see `symbols`
//! marks/starts       := start:u32* sentinel          offsets in marks/data; see `syntax_ranges`
//! marks/data         := each document's ranges of definitions, comments and strings; segments
//!                       from older releases have neither marks section
//! findings           := ax.manifest.v1.Findings      omitted if no document has been analysed
//! grams/F/keys       := (gram:u32 count:u32 start:u32)*  ascending; F: content, path, symbol
//! grams/F/lists      := see `grams`; units are blocks, keys, and runs of 32 names
//! index/NAME         := file NAME of a tantivy index with the same documents as `docs`
//! ```
//!
//! Opening a segment verifies every section except `content`. That section has no internal
//! structure, so corruption in it cannot mislead a reader. `Segment::verify` checks it too. A
//! segment that is read on demand relies on its pager's checksums instead.

use crate::{EngineError, Result};
use ax_model::{ContentHash, Offset, OffsetRange, SegmentEntry, SegmentId, Stored};
use ax_proto::manifest::SegmentFooter;
use prost::Message;

/// The format version that this code reads and writes.
pub(crate) const FORMAT: u32 = ax_model::SEGMENT_FORMAT;
/// The last eight bytes of every segment.
pub(crate) const MAGIC: [u8; 8] = *b"ax-segm\n";
/// The size of the trailer in bytes.
pub(crate) const TRAILER_BYTES: usize = 20;
/// The target size of a block of lines.
pub(crate) const BLOCK_BYTES: usize = 8 << 10;
/// Number of symbol names per unit of the trigram index.
pub(crate) const NAMES_PER_UNIT: usize = 32;
/// The name prefix of the sections that hold inverted index files.
pub(crate) const INDEX_PREFIX: &str = "index/";

/// Section names.
pub(crate) mod section {
    pub(crate) const CONTENT: &str = "content";
    pub(crate) const BLOCKS: &str = "blocks";
    pub(crate) const FILTER_STARTS: &str = "filters/starts";
    pub(crate) const FILTER_BITS: &str = "filters/bits";
    pub(crate) const DOCS: &str = "docs";
    pub(crate) const STRINGS: &str = "strings";
    pub(crate) const KEYS: &str = "keys";
    pub(crate) const KEYTEXT: &str = "keytext";
    pub(crate) const DEAD: &str = "dead";
    pub(crate) const REPOSITORIES: &str = "repositories";
    pub(crate) const SYMBOL_TEXT: &str = "symbols/text";
    pub(crate) const SYMBOL_UNITS: &str = "symbols/units";
    pub(crate) const SYMBOL_PLACES: &str = "symbols/places";
    pub(crate) const MARK_STARTS: &str = "marks/starts";
    pub(crate) const MARK_DATA: &str = "marks/data";
    pub(crate) const FINDINGS: &str = "findings";
}

/// Checks whether a search reads only small parts of a section. In a partial file, these sections
/// are loaded on demand, and all others are loaded when the segment is opened.
pub(crate) fn is_read_in_parts(name: &str) -> bool {
    use section::{CONTENT, MARK_DATA, SYMBOL_PLACES, SYMBOL_TEXT};
    let is_postings = name.ends_with("/lists") || name.ends_with(".idx");
    is_postings || [CONTENT, SYMBOL_TEXT, SYMBOL_PLACES, MARK_DATA].contains(&name)
}

/// Encodes the footer and trailer.
pub(crate) fn encode_tail(footer: &SegmentFooter) -> Vec<u8> {
    let mut bytes = footer.encode_to_vec();
    let len = u32::try_from(bytes.len()).expect("a footer lists only a few dozen sections");
    let crc = crc32fast::hash(&bytes);
    bytes.extend_from_slice(&len.to_le_bytes());
    bytes.extend_from_slice(&crc.to_le_bytes());
    bytes.extend_from_slice(&FORMAT.to_le_bytes());
    bytes.extend_from_slice(&MAGIC);
    bytes
}

/// Reads the footer from the end of a segment, and checks that every section ends before it.
pub(crate) fn decode_tail(segment: &[u8]) -> Result<SegmentFooter> {
    let bad = |what: &str| EngineError::corrupt("trailer", what);
    let at = segment.len().checked_sub(TRAILER_BYTES).ok_or_else(|| bad("file is too short"))?;
    let (rest, trailer) = segment.split_at(at);
    if trailer[12..] != MAGIC {
        return Err(bad("magic bytes are missing"));
    }
    let format = u32_at(trailer, 8)?;
    if format != FORMAT {
        return Err(bad(&format!(
            "unsupported format {format}; this binary reads format {FORMAT}"
        )));
    }
    let start = rest.len().checked_sub(u32_at(trailer, 0)? as usize);
    let start = start.ok_or_else(|| bad("footer is longer than the file"))?;
    let footer = &rest[start..];
    if crc32fast::hash(footer) != u32_at(trailer, 4)? {
        return Err(bad("footer does not match its checksum"));
    }
    let footer = SegmentFooter::decode(footer)
        .map_err(|error| EngineError::corrupt("footer", error.to_string()))?;
    for section in &footer.sections {
        let end = section.start.checked_add(section.num_bytes);
        if end.is_none_or(|end| end > start as u64) {
            return Err(EngineError::corrupt(
                &section.name,
                "section extends past the end of the data",
            ));
        }
    }
    Ok(footer)
}

/// Builds the manifest entry for a segment from its footer. The caller must set the size and
/// checksum, which the footer does not contain.
pub(crate) fn manifest_entry(footer: &SegmentFooter) -> SegmentEntry {
    SegmentEntry {
        id: SegmentId(footer.id.clone()),
        num_bytes: 0,
        checksum: ContentHash::default(),
        stored: Stored::Raw,
        num_docs: footer.num_docs,
        text_bytes: footer.text_bytes,
        num_tombstones: footer.num_tombstones,
        num_unparsed: footer.num_unparsed,
        unparsed_bytes: footer.unparsed_bytes,
        range: OffsetRange { from: Offset(footer.range_from), to: Offset(footer.range_to) },
        expunged_to: Offset(footer.range_to),
        removed_to: Offset(0),
        analysed: 0,
        is_provisional: false,
        rules: footer.rules,
        is_history: footer.is_history,
    }
}

/// Reads the `u32` at byte offset `at`.
#[inline]
pub(crate) fn u32_at(bytes: &[u8], at: usize) -> Result<u32> {
    let bytes = bytes.get(at..).and_then(|rest| rest.first_chunk::<4>());
    bytes.map(|b| u32::from_le_bytes(*b)).ok_or_else(too_short)
}

/// Reads the `u64` at byte offset `at`.
#[inline]
pub(crate) fn u64_at(bytes: &[u8], at: usize) -> Result<u64> {
    let bytes = bytes.get(at..).and_then(|rest| rest.first_chunk::<8>());
    bytes.map(|b| u64::from_le_bytes(*b)).ok_or_else(too_short)
}

fn too_short() -> EngineError {
    EngineError::corrupt("section", "unexpected end of data")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tail_survives_and_its_damage_is_found() {
        let footer = SegmentFooter { id: "s".into(), format: FORMAT, ..Default::default() };
        let bytes = encode_tail(&footer);
        assert_eq!(decode_tail(&bytes).unwrap(), footer);
        for at in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 0x10;
            assert!(decode_tail(&damaged).is_err(), "byte {at}");
            assert!(decode_tail(&bytes[..at]).is_err(), "cut at {at}");
        }
    }
}
