//! Builds the lines to display for a document: line numbers, text, match ranges and context.

use super::{collect::Collected, document::Document};
use crate::{
    Lines, SearchOptions, Segment,
    scan::probes::{Portable, Vectors},
    types::lines::LinesWriter,
};
use memchr::{memchr, memchr_iter, memrchr};
use std::ops::Range;

/// A line of text. `range` excludes the line feed, and `number` starts at 1.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Line {
    range: Range<usize>,
    number: u64,
}

/// The place of a result line in its document.
pub(super) struct ShownLine {
    pub(super) number: u32,
    pub(super) range: Range<usize>,
    /// False if the line was truncated or is not UTF-8, so that its offsets differ from the document's.
    pub(super) is_verbatim: bool,
}

/// A snippet builder that is reused between documents.
#[derive(Default)]
pub(super) struct Snippets {
    lines: LinesWriter,
    /// Match ranges for the next line to be added, relative to the start of that line.
    ranges: Vec<[u32; 2]>,
    /// The lines of the latest document, if the search needs its prose.
    pub(super) shown: Option<Vec<ShownLine>>,
}

impl Snippets {
    /// Builds the lines to display for a document from the first lines in `found`.
    pub(super) fn show(
        &mut self,
        document: &Document<'_, '_>,
        found: &Collected,
        options: &SearchOptions,
    ) -> Lines {
        let numbers = LineNumbers::new(document);
        self.shown = options.prose.then(Vec::new);
        #[cfg(target_arch = "x86_64")]
        if let Some(avx2) = pulp::x86::V3::try_new() {
            return avx2.vectorize(
                #[inline(always)]
                || self.show_by(avx2, numbers, found, options),
            );
        }
        self.show_by(Portable, numbers, found, options)
    }

    #[inline(always)]
    fn show_by(
        &mut self,
        vectors: impl Vectors,
        mut numbers: LineNumbers<'_>,
        found: &Collected,
        options: &SearchOptions,
    ) -> Lines {
        let (text, mut spans, mut last) = (numbers.text, found.spans.as_slice(), None);
        for end in found.lines.iter().take(options.max_lines_per_file) {
            let line = numbers.line_ending_at(vectors, *end as usize);
            if options.context_lines > 0 {
                let last = last.replace(line.clone());
                let shown = last.map_or(0, |it| self.add_after(text, it, line.number, options));
                self.add_before(text, &line, shown, options);
            }
            self.mark(&line, &mut spans);
            self.add(text, &line, options.max_line_bytes);
        }
        if let Some(last) = last {
            self.add_after(text, last, u64::MAX, options);
        }
        self.lines.take()
    }

    /// Records the parts of `spans` that fall on `line`, merging overlaps. Advances `spans` past
    /// the matches before the line.
    #[inline(always)]
    fn mark(&mut self, line: &Line, spans: &mut &[(u32, u32)]) {
        let (start, end) = (line.range.start as u32, line.range.end as u32);
        *spans = &spans[spans.iter().take_while(|(_, to)| *to < start).count()..];
        for (from, to) in spans.iter().copied() {
            if from > end {
                break;
            }
            // A match that ends with the previous line feed does not touch this line.
            if to < start || (to == start && from < start) {
                continue;
            }
            let (from, to) = (from.max(start) - start, to.min(end).max(start) - start);
            match self.ranges.last_mut() {
                Some(last) if from < last[1] || [from, to] == *last => last[1] = last[1].max(to),
                _ => self.ranges.push([from.min(to), to]),
            }
        }
    }

    /// Adds the context lines before `line` that come after line number `shown`.
    fn add_before(&mut self, text: &[u8], line: &Line, shown: u64, options: &SearchOptions) {
        let (mut before, mut first) = (Vec::new(), line.clone());
        while before.len() < options.context_lines && first.number > shown + 1 {
            let end = first.range.start - 1;
            let start = memrchr(b'\n', &text[..end]).map_or(0, |at| at + 1);
            first = Line { range: start..end, number: first.number - 1 };
            before.push(first.clone());
        }
        before.iter().rev().for_each(|line| self.add(text, line, options.max_line_bytes));
    }

    /// Adds the context lines after `last`, stopping before line `next`. Returns the number of the
    /// last line shown.
    fn add_after(
        &mut self,
        text: &[u8],
        mut last: Line,
        next: u64,
        options: &SearchOptions,
    ) -> u64 {
        for _ in 0..options.context_lines {
            let start = last.range.end + 1;
            if start >= text.len() || last.number + 1 >= next {
                break;
            }
            let end = memchr(b'\n', &text[start..]).map_or(text.len(), |len| start + len);
            last = Line { range: start..end, number: last.number + 1 };
            self.add(text, &last, options.max_line_bytes);
        }
        last.number
    }

    #[inline(always)]
    fn add(&mut self, text: &[u8], line: &Line, max_bytes: usize) {
        let bytes = &text[line.range.clone()];
        if let Some(shown) = &mut self.shown {
            let is_verbatim = bytes.len() <= max_bytes && str::from_utf8(bytes).is_ok();
            shown.push(ShownLine {
                number: line.number as u32,
                range: line.range.clone(),
                is_verbatim,
            });
        }
        // Check a fixed length that covers most lines, which avoids branches.
        let with_more = text[line.range.start..].first_chunk::<128>();
        let is_ascii = with_more.is_some_and(|it| {
            bytes.len() <= it.len() && it.iter().fold(0, |all, byte| all | byte) < 0x80
        });
        if bytes.len() <= max_bytes && (is_ascii || bytes.is_ascii()) {
            self.lines.push(line.number, bytes, &self.ranges, false);
        } else {
            self.add_unusual(bytes, line.number, max_bytes);
        }
        self.ranges.clear();
    }

    /// Adds a line that is too long or is not ASCII.
    fn add_unusual(&mut self, bytes: &[u8], number: u64, max_bytes: usize) {
        let ranges = self.ranges.iter().map(|[from, to]| (*from as usize, *to as usize));
        if bytes.len() <= max_bytes
            && let Ok(text) = str::from_utf8(bytes)
            && ranges.clone().all(|(from, to)| text.get(from..to).is_some())
        {
            return self.lines.push(number, bytes, &self.ranges, false);
        }
        let window = window(bytes, ranges.clone().next(), max_bytes);
        let within = ranges.filter(|(from, to)| *from <= window.end && *to >= window.start);
        let clip = |at: usize| at.clamp(window.start, window.end) - window.start;
        let ranges: Vec<_> = within.map(|(from, to)| (clip(from), clip(to))).collect();
        let (text, ranges) = to_text(&bytes[window.clone()], &ranges);
        self.lines.push(number, text.as_bytes(), &ranges, window != (0..bytes.len()));
    }
}

/// Builds the lines to display for a text that is not in a segment.
pub(super) fn show_text(text: &[u8], found: &Collected, options: &SearchOptions) -> Lines {
    let (mut line, mut spans) = (Line { range: 0..0, number: 1 }, found.spans.as_slice());
    let (mut snippets, mut last) = (Snippets::default(), None);
    for end in found.lines.iter().take(options.max_lines_per_file).map(|end| *end as usize) {
        line.number += memchr_iter(b'\n', &text[line.range.end..end]).count() as u64;
        line.range = memrchr(b'\n', &text[..end]).map_or(0, |at| at + 1)..end;
        let before = last.replace(line.clone());
        let shown = before.map_or(0, |it| snippets.add_after(text, it, line.number, options));
        snippets.add_before(text, &line, shown, options);
        snippets.mark(&line, &mut spans);
        snippets.add(text, &line, options.max_line_bytes);
    }
    if let Some(last) = last {
        snippets.add_after(text, last, u64::MAX, options);
    }
    snippets.lines.take()
}

/// Returns the part of a line to display. For a long line, this is a window around the first match
/// that does not split a character.
fn window(bytes: &[u8], first: Option<(usize, usize)>, max_bytes: usize) -> Range<usize> {
    if bytes.len() <= max_bytes {
        return 0..bytes.len();
    }
    let wanted = first.map_or(0, |(from, _)| from.saturating_sub(max_bytes / 4));
    let start = wanted.min(bytes.len() - max_bytes);
    let is_inside = |at: usize| at < bytes.len() && bytes[at] & 0xc0 == 0x80;
    let start = (start..start + 4).find(|at| !is_inside(*at)).unwrap_or(start);
    let end = (start + max_bytes).min(bytes.len());
    let end = (end.saturating_sub(3)..=end).rev().find(|at| !is_inside(*at)).unwrap_or(end);
    start..end.max(start)
}

/// Converts bytes to a string, and maps byte ranges to ranges of whole characters in that string.
fn to_text(bytes: &[u8], ranges: &[(usize, usize)]) -> (String, Vec<[u32; 2]>) {
    let mut text = String::with_capacity(bytes.len());
    // For each chunk: its offset in `bytes`, its offset in `text`, and its number of valid bytes.
    let mut chunks = Vec::new();
    let mut at = 0;
    for chunk in bytes.utf8_chunks() {
        chunks.push((at, text.len(), chunk.valid().len()));
        text.push_str(chunk.valid());
        at += chunk.valid().len();
        if !chunk.invalid().is_empty() {
            chunks.push((at, text.len(), 0));
            text.push(char::REPLACEMENT_CHARACTER);
            at += chunk.invalid().len();
        }
    }
    chunks.push((at, text.len(), 0));
    let moved = |place: usize| {
        let i = chunks.partition_point(|(start, _, _)| *start <= place).saturating_sub(1);
        let (start, to, valid) = chunks[i];
        to + (place - start).min(valid)
    };
    let floor = |mut place: usize| {
        while !text.is_char_boundary(place) {
            place -= 1;
        }
        place
    };
    let ceil = |mut place: usize| {
        while !text.is_char_boundary(place) {
            place += 1;
        }
        place
    };
    let ends = |to: usize| chunks.iter().find(|(start, _, _)| *start >= to).map(|(_, at, _)| *at);
    let is_valid_end = |to: usize| {
        let i = chunks.partition_point(|(start, _, _)| *start < to).saturating_sub(1);
        to <= chunks[i].0 + chunks[i].2
    };
    let ranges = ranges.iter().map(|(from, to)| {
        let start = floor(moved(*from));
        // A match that ends inside invalid bytes is extended past their replacement character.
        let end = if is_valid_end(*to) { moved(*to) } else { ends(*to).unwrap_or(text.len()) };
        [start as u32, ceil(end.max(start)) as u32]
    });
    let ranges = ranges.collect();
    (text, ranges)
}

/// Returns the number of the line that contains offset `place`, or 0 if it is past the end.
pub(super) fn line_at(document: &Document<'_, '_>, place: u32) -> u64 {
    let (text, place) = (document.text, place as usize);
    if place > text.len() {
        0
    } else {
        LineNumbers::new(document).line_ending_at(Portable, place).number
    }
}

/// Computes line numbers for ascending offsets, reading only the blocks that contain them.
struct LineNumbers<'a> {
    segment: &'a Segment,
    text: &'a [u8],
    /// The blocks after the one that contains the previous line.
    blocks: Range<u32>,
    text_start: usize,
    /// End offset of the previous line, and the number of line feeds before that offset.
    known: (usize, u64),
}

impl<'a> LineNumbers<'a> {
    fn new(document: &Document<'a, '_>) -> Self {
        let Document { segment, doc, text, .. } = *document;
        let text_start = segment.docs.text(doc).start;
        Self { segment, text, blocks: segment.blocks_of(doc), text_start, known: (0, 0) }
    }

    #[inline(always)]
    fn line_ending_at(&mut self, vectors: impl Vectors, end: usize) -> Line {
        let (blocks, mut entered) = (&self.segment.blocks, None);
        while !self.blocks.is_empty() && blocks.start(self.blocks.start) <= self.text_start + end {
            entered = self.blocks.next();
        }
        if let Some(block) = entered {
            self.known = (blocks.start(block) - self.text_start, blocks.line(block).into());
        }
        let from = self.known.0.min(end);
        let (num_feeds, start) = vectors.line_feeds(self.text, from..end);
        self.known = (end, self.known.1 + num_feeds as u64);
        Line { range: start.unwrap_or(from)..end, number: self.known.1 + 1 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(bytes: &[u8], ranges: &[(usize, usize)], text: &str, expected: &[(u32, u32)]) {
        let (shown, moved) = to_text(bytes, ranges);
        let moved: Vec<(u32, u32)> = moved.into_iter().map(Into::into).collect();
        assert_eq!((shown.as_str(), moved.as_slice()), (text, expected));
    }

    #[test]
    fn ranges_move_with_the_bytes_that_are_not_text() {
        check(b"abc", &[(1, 2), (3, 3)], "abc", &[(1, 2), (3, 3)]);
        check(b"a\xffb", &[(0, 1), (1, 2), (2, 3)], "a\u{fffd}b", &[(0, 1), (1, 4), (4, 5)]);
        check(b"\xf0\x9f\x92", &[(1, 2)], "\u{fffd}", &[(0, 3)]);
        check("aéb".as_bytes(), &[(2, 3)], "aéb", &[(1, 3)]);
        check("aéb".as_bytes(), &[(2, 2)], "aéb", &[(1, 3)]);
    }

    #[test]
    fn a_long_line_is_shown_around_its_match() {
        let line = [b"x".repeat(10_000), "né".into(), b"y".repeat(10_000)].concat();
        let shown = window(&line, Some((10_000, 10_003)), 100);
        assert_eq!(shown, 9_975..10_075);
        assert_eq!(window(&line, Some((20_000, 20_001)), 100), 19_903..20_003);
        assert_eq!(window("ééé".as_bytes(), None, 3), 0..2);
        assert_eq!(window(b"short", None, 5), 0..5);
    }
}
