//! Converts between byte offsets in a document and line and column numbers.

use crate::Segment;
use memchr::{memchr, memrchr};
use std::ops::Range;

/// Maximum number of bytes displayed per line.
const MAX_SHOWN_BYTES: usize = 400;

/// A line of a document.
pub(super) struct LineAt {
    /// Line number, starting at 1.
    pub(super) number: u64,
    /// Byte range of the line, excluding the line feed.
    pub(super) range: Range<usize>,
}

/// Returns the line that contains byte offset `at`. `text` is the document's text.
pub(super) fn line_at(segment: &Segment, doc: u32, text: &[u8], at: usize) -> LineAt {
    let at = at.min(text.len());
    let start = memrchr(b'\n', &text[..at]).map_or(0, |feed| feed + 1);
    let end = memchr(b'\n', &text[at..]).map_or(text.len(), |len| at + len);
    let (text_start, blocks) = (segment.docs.text(doc).start, segment.blocks_of(doc));
    // Find the last block that starts at or before `at`. It stores the number of preceding lines.
    let (mut low, mut high) = (blocks.start, blocks.end);
    while low + 1 < high {
        let middle = low + (high - low) / 2;
        if segment.blocks.range(middle).start - text_start <= at {
            low = middle
        } else {
            high = middle
        }
    }
    let (block_start, before) = match blocks.is_empty() {
        true => (0, 0),
        false => (segment.blocks.range(low).start - text_start, segment.blocks.line(low)),
    };
    let within = crate::segment::blocks::count_lines(&text[block_start.min(start)..start]);
    LineAt { number: u64::from(before) + u64::from(within) + 1, range: start..end }
}

/// Returns the byte range of line `number`, or `None` if it is past the end of the text.
pub(super) fn line_range(
    segment: &Segment,
    doc: u32,
    text: &[u8],
    number: u64,
) -> Option<Range<usize>> {
    let blocks = segment.blocks_of(doc);
    let text_start = segment.docs.text(doc).start;
    let wanted = number.checked_sub(1)?;
    let (mut low, mut high) = (blocks.start, blocks.end);
    while low + 1 < high {
        let middle = low + (high - low) / 2;
        if u64::from(segment.blocks.line(middle)) <= wanted { low = middle } else { high = middle }
    }
    let (mut start, mut line) = match blocks.is_empty() {
        true => (0, 0),
        false => {
            (segment.blocks.range(low).start - text_start, u64::from(segment.blocks.line(low)))
        }
    };
    while line < wanted {
        start += memchr(b'\n', text.get(start..)?)? + 1;
        line += 1;
    }
    let end = memchr(b'\n', text.get(start..)?).map_or(text.len(), |len| start + len);
    Some(start..end)
}

/// Returns the 1-based character column of byte offset `at`. Each invalid UTF-8 sequence is treated
/// as one character.
pub(super) fn column(line: &[u8], at: usize) -> u32 {
    let before = &line[..at.min(line.len())];
    let chars = before
        .utf8_chunks()
        .map(|chunk| chunk.valid().chars().count() + usize::from(!chunk.invalid().is_empty()));
    u32::try_from(chars.sum::<usize>()).unwrap_or(u32::MAX).saturating_add(1)
}

/// Returns the byte offset of a column. The column just past the last character maps to the end of
/// the line; later columns return `None`.
pub(super) fn column_offset(line: &[u8], column: u32) -> Option<usize> {
    let mut left = column.checked_sub(1)? as usize;
    let mut at = 0;
    for chunk in line.utf8_chunks() {
        for c in chunk.valid().chars() {
            if left == 0 {
                return Some(at);
            }
            (left, at) = (left - 1, at + c.len_utf8());
        }
        if !chunk.invalid().is_empty() {
            if left == 0 {
                return Some(at);
            }
            (left, at) = (left - 1, at + chunk.invalid().len());
        }
    }
    (left == 0).then_some(at)
}

/// Returns a line's display text and the number of leading characters removed. Trims whitespace and
/// truncates very long lines.
pub(super) fn shown(line: &[u8]) -> (String, u32) {
    let text = String::from_utf8_lossy(line);
    let trimmed = text.trim_start();
    let indent = text[..text.len() - trimmed.len()].chars().count();
    let shown = trimmed[..trimmed.floor_char_boundary(MAX_SHOWN_BYTES)].trim_end();
    (shown.to_owned(), u32::try_from(indent).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_count_characters_and_lead_back() {
        let line = "é = \u{1f41f}x".as_bytes();
        for (at, expected) in [(0, 1), (2, 2), (3, 3), (5, 5), (9, 6), (10, 7)] {
            assert_eq!(column(line, at), expected, "byte {at}");
            assert_eq!(column_offset(line, expected), Some(at), "column {expected}");
        }
        assert_eq!((column_offset(line, 0), column_offset(line, 8)), (None, None));
        assert_eq!((column(b"\xffab", 2), column_offset(b"\xffab", 3)), (3, Some(2)));
    }

    #[test]
    fn a_line_is_shown_without_its_ends() {
        assert_eq!(shown(b"\t  fn x() {  \r"), ("fn x() {".to_owned(), 3));
        assert_eq!(shown("é".repeat(500).as_bytes()).0.len(), MAX_SHOWN_BYTES);
    }
}
