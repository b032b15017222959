//! Finds the bytes that would crash or hang an external scanner. The parser reads [`MASK`] in their
//! place. Such bytes also occur in ordinary strings and comments, so the text is not rejected.
//! Each guard returns ascending offsets.

use std::ops::Range;

pub(super) const MASK: &[u8] = b"_";

/// Returns the offset and value of each byte in the ascending `ranges`.
fn bytes(text: &[u8], ranges: &[Range<usize>]) -> impl DoubleEndedIterator<Item = (usize, u8)> {
    ranges.iter().cloned().flatten().filter_map(|at| Some((at, *text.get(at)?)))
}

/// To recognise `{1..9}`, Bash's scanner passes code points to `isdigit`, whose table has only 256
/// entries.
pub(crate) fn non_ascii_in_brace_ranges(text: &[u8], ranges: &[Range<usize>]) -> Vec<usize> {
    let (mut found, mut is_in_range) = (Vec::new(), false);
    for (at, byte) in bytes(text, ranges) {
        match byte {
            b'0'..=b'9' | b'.' => {}
            0x80.. if is_in_range => found.push(at),
            _ => is_in_range = byte == b'{',
        }
    }
    found
}

/// Kotlin's scanner skips an annotation up to a line break, or up to a space outside parentheses.
/// It never returns if the input ends first.
pub(crate) fn unfinished_annotations(text: &[u8], ranges: &[Range<usize>]) -> Vec<usize> {
    // Whether the scanner would reach the end from here, outside and inside parentheses.
    let (mut found, mut from_outside, mut from_inside) = (Vec::new(), true, true);
    for (at, byte) in bytes(text, ranges).rev() {
        match byte {
            b'\n' => break,
            b'(' => from_outside = from_inside,
            b')' => from_inside = from_outside,
            b'@' if from_outside => found.push(at),
            _ => from_outside &= !byte.is_ascii_whitespace(),
        }
    }
    found.reverse();
    found
}
