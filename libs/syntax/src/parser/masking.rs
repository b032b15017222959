//! Finds the bytes that would crash or hang an external scanner. The parser reads [`MASK`] in their
//! place. Such bytes also occur in ordinary strings and comments, so the text is not rejected.

use crate::grammar::Grammar;

pub(super) const MASK: &[u8] = b"_";

/// Returns the ascending offsets to mask. `input` yields the offset and value of each parsed byte.
pub(super) fn offsets(
    grammar: Grammar,
    input: impl DoubleEndedIterator<Item = (usize, u8)>,
) -> Vec<usize> {
    match grammar {
        Grammar::Bash => non_ascii_in_brace_ranges(input),
        Grammar::Kotlin => unfinished_annotations(input),
        _ => Vec::new(),
    }
}

/// To recognise `{1..9}`, Bash's scanner passes code points to `isdigit`, whose table has only 256
/// entries.
fn non_ascii_in_brace_ranges(input: impl Iterator<Item = (usize, u8)>) -> Vec<usize> {
    let (mut found, mut is_in_range) = (Vec::new(), false);
    for (at, byte) in input {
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
fn unfinished_annotations(input: impl DoubleEndedIterator<Item = (usize, u8)>) -> Vec<usize> {
    // Whether the scanner would reach the end from here, outside and inside parentheses.
    let (mut found, mut from_outside, mut from_inside) = (Vec::new(), true, true);
    for (at, byte) in input.rev() {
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
