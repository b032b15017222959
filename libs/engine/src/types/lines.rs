//! The result lines of one file, stored contiguously in two buffers.
//!
//! Lines make up nearly all of a response, and giving each its own string and range list would cost
//! two allocations per line. The layout matches the [`PackedLines`] message, so lines can be sent
//! without conversion.

use ax_proto::search::{Line, PackedLines};

/// Matched lines and context lines, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Lines {
    packed: PackedLines,
    num: usize,
    num_matched: usize,
}

/// A line of a file, without its line feed. A preceding carriage return is part of the line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LineHit<'a> {
    /// The 1-based line number.
    pub number: u64,
    /// The line's text, with invalid UTF-8 replaced by U+FFFD.
    pub text: &'a str,
    /// The matches, as ordered `[start, end)` byte ranges in `text`. Empty for a context line. An
    /// empty match is `[p, p)`.
    pub ranges: &'a [[u32; 2]],
    /// Whether the text was truncated.
    pub cut: bool,
}

/// Iterates over the lines in a message. Stops early if the layout does not match the text.
#[inline]
pub fn unpack_lines(packed: &PackedLines) -> impl Iterator<Item = LineHit<'_>> {
    let (mut texts, mut layout) = (packed.text.as_str(), packed.layout.as_slice());
    std::iter::from_fn(move || {
        let (&[number, len, ends_and_cut], rest) = layout.split_first_chunk()?;
        let (ranges, text);
        (ranges, layout) = rest.split_at_checked(ends_and_cut as usize & !1)?;
        (text, texts) = texts.split_at_checked(len as usize)?;
        let (ranges, cut) = (ranges.as_chunks().0, ends_and_cut & 1 == 1);
        Some(LineHit { number: number.into(), text, ranges, cut })
    })
}

impl Lines {
    /// Iterates over the lines.
    pub fn iter(&self) -> impl Iterator<Item = LineHit<'_>> {
        unpack_lines(&self.packed)
    }

    /// Collects the lines into a vector.
    pub fn to_vec(&self) -> Vec<LineHit<'_>> {
        self.iter().collect()
    }

    /// Returns the number of lines.
    pub fn len(&self) -> usize {
        self.num
    }

    /// Checks whether there are no lines.
    pub fn is_empty(&self) -> bool {
        self.num == 0
    }

    /// Returns the number of matched lines, excluding context.
    pub fn num_matched(&self) -> usize {
        self.num_matched
    }

    /// Converts the lines to their wire format.
    pub fn into_packed(self) -> PackedLines {
        self.packed
    }

    /// Returns the memory that the lines occupy once a caller has unpacked them.
    pub(crate) fn memory_bytes(&self) -> usize {
        let of_ranges = size_of::<u32>() * (self.packed.layout.len() - 3 * self.num);
        self.num * size_of::<Line>() + self.packed.text.len() + of_ranges
    }

    /// Truncates after `num` matched lines, keeping the context before and between them.
    pub(crate) fn keep(&mut self, num: usize) {
        let mut kept = LinesWriter::default();
        for LineHit { number, text, ranges, cut } in self.iter() {
            if kept.num_matched < num {
                kept.push(number, text.as_bytes(), ranges, cut);
            }
        }
        *self = kept.take();
    }
}

/// Collects the lines of one file at a time, reusing its buffers.
pub(crate) struct LinesWriter {
    text: Vec<u8>,
    layout: Vec<u32>,
    num: usize,
    num_matched: usize,
}

impl Default for LinesWriter {
    /// Preallocates about 100 lines. Growing from empty would reallocate each buffer ten times per
    /// search.
    fn default() -> Self {
        let (text, layout) = (Vec::with_capacity(8 << 10), Vec::with_capacity(512));
        Self { text, layout, num: 0, num_matched: 0 }
    }
}

impl LinesWriter {
    /// Appends a line. `text` must be valid UTF-8.
    #[inline(always)]
    pub(crate) fn push(&mut self, number: u64, text: &[u8], ranges: &[[u32; 2]], cut: bool) {
        // The number of range endpoints is always even, so bit 0 is free to hold `cut`.
        let ends_and_cut = 2 * ranges.len() as u32 + u32::from(cut);
        self.layout.extend_from_slice(&[number as u32, text.len() as u32, ends_and_cut]);
        ranges.iter().for_each(|range| self.layout.extend_from_slice(range));
        self.text.extend_from_slice(text);
        self.num += 1;
        self.num_matched += usize::from(!ranges.is_empty());
    }

    /// Returns the lines added since the last call.
    pub(crate) fn take(&mut self) -> Lines {
        let text = str::from_utf8(&self.text).expect("each line is UTF-8").to_owned();
        let packed = PackedLines { text, layout: self.layout.clone() };
        self.text.clear();
        self.layout.clear();
        Lines {
            packed,
            num: std::mem::take(&mut self.num),
            num_matched: std::mem::take(&mut self.num_matched),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINES: [LineHit<'_>; 4] = [
        LineHit { number: 1, text: "", ranges: &[], cut: false },
        LineHit { number: 2, text: "é b", ranges: &[[0, 2], [3, 4]], cut: true },
        LineHit { number: 3, text: "c", ranges: &[], cut: true },
        LineHit { number: 9, text: "d", ranges: &[[1, 1]], cut: false },
    ];

    fn written() -> Lines {
        let mut writer = LinesWriter::default();
        LINES.iter().for_each(|it| writer.push(it.number, it.text.as_bytes(), it.ranges, it.cut));
        writer.take()
    }

    #[test]
    fn lines_are_read_again_and_cut_after_a_matched_one() {
        for (num, len) in [(0, 0), (1, 2), (2, 4), (3, 4)] {
            let mut lines = written();
            lines.keep(num);
            assert_eq!((&lines.to_vec()[..], lines.num_matched()), (&LINES[..len], num.min(2)));
        }
    }

    #[test]
    fn a_layout_that_does_not_fit_ends_the_lines() {
        for (place, wrong) in [(4, 1), (4, 99), (5, u32::MAX)] {
            let mut packed = written().into_packed();
            packed.layout[place] = wrong;
            assert_eq!(unpack_lines(&packed).collect::<Vec<_>>(), LINES[..1]);
        }
    }
}
