//! Builds the lines to show of a document: numbers, text, matched ranges, context.

use super::collect::Collected;
use crate::{LineHit, SearchOptions, Segment};
use memchr::{memchr, memchr_iter, memrchr};
use std::ops::Range;

/// A line of a text. `range` is without its line feed, and `number` counts from 1.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Line {
    range: Range<usize>,
    number: u64,
}

/// Builds the lines to show of a document: the first of `found`.
pub(super) fn show(
    segment: &Segment,
    doc: u32,
    found: &Collected,
    options: &SearchOptions,
) -> Vec<LineHit> {
    let text = segment.text(doc);
    let mut numbers = LineNumbers::new(segment, doc);
    let ends = found.lines.iter().take(options.max_lines_per_file);
    let (mut shown, mut spans) = (Vec::with_capacity(ends.len()), found.spans.as_slice());
    let mut matched = ends.map(|end| numbers.line_ending_at(text, *end as usize)).peekable();
    while let Some(line) = matched.next() {
        spans = from_line(&line, spans);
        if options.context_lines > 0 {
            add_before(text, &line, options, &mut shown);
        }
        shown.push(line_hit(text, &line, ranges_on(&line, spans), options.max_line_bytes));
        if options.context_lines > 0 {
            let next = matched.peek().map_or(u64::MAX, |next| next.number);
            add_after(text, &line, next, options, &mut shown);
        }
    }
    shown
}

/// Builds every matched line of a text, without context.
pub(super) fn show_all(text: &[u8], found: &Collected, max_line_bytes: usize) -> Vec<LineHit> {
    let (mut line, mut spans) = (Line { range: 0..0, number: 1 }, found.spans.as_slice());
    let show = |end: usize| {
        line.number += memchr_iter(b'\n', &text[line.range.end..end]).count() as u64;
        line.range = memrchr(b'\n', &text[..end]).map_or(0, |at| at + 1)..end;
        spans = from_line(&line, spans);
        line_hit(text, &line, ranges_on(&line, spans), max_line_bytes)
    };
    found.lines.iter().map(|end| *end as usize).map(show).collect()
}

/// `spans` from the first one that reaches a line.
fn from_line<'a>(line: &Line, spans: &'a [(u32, u32)]) -> &'a [(u32, u32)] {
    &spans[spans.iter().take_while(|(_, end)| (*end as usize) < line.range.start).count()..]
}

/// The parts of `spans` on a line, relative to its start. Overlapping ones are merged.
fn ranges_on(line: &Line, spans: &[(u32, u32)]) -> Vec<(u32, u32)> {
    let (start, end) = (line.range.start as u32, line.range.end as u32);
    let mut ranges: Vec<(u32, u32)> = Vec::with_capacity(1);
    for (from, to) in spans.iter().copied() {
        if from > end {
            break;
        }
        // a match that ends with the line feed before this line does not touch it
        if to < start || (to == start && from < start) {
            continue;
        }
        let (from, to) = (from.max(start) - start, to.min(end).max(start) - start);
        match ranges.last_mut() {
            Some(last) if from < last.1 || (from, to) == *last => last.1 = last.1.max(to),
            _ => ranges.push((from.min(to), to)),
        }
    }
    ranges
}

fn add_before(text: &[u8], line: &Line, options: &SearchOptions, shown: &mut Vec<LineHit>) {
    let after = shown.last().map_or(0, |last| last.number);
    let mut before = Vec::new();
    let mut first = line.clone();
    while before.len() < options.context_lines && first.number > after + 1 {
        let end = first.range.start - 1;
        let start = memrchr(b'\n', &text[..end]).map_or(0, |at| at + 1);
        first = Line { range: start..end, number: first.number - 1 };
        before.push(line_hit(text, &first, Vec::new(), options.max_line_bytes));
    }
    shown.extend(before.into_iter().rev());
}

/// Context after a line, up to the next matched line.
fn add_after(
    text: &[u8],
    line: &Line,
    next: u64,
    options: &SearchOptions,
    shown: &mut Vec<LineHit>,
) {
    let mut last = line.clone();
    for _ in 0..options.context_lines {
        let start = last.range.end + 1;
        if start >= text.len() || last.number + 1 >= next {
            return;
        }
        let end = memchr(b'\n', &text[start..]).map_or(text.len(), |len| start + len);
        last = Line { range: start..end, number: last.number + 1 };
        shown.push(line_hit(text, &last, Vec::new(), options.max_line_bytes));
    }
}

fn line_hit(text: &[u8], line: &Line, ranges: Vec<(u32, u32)>, max_bytes: usize) -> LineHit {
    let bytes = &text[line.range.clone()];
    if bytes.len() <= max_bytes
        && let Ok(text) = str::from_utf8(bytes)
        && ranges.iter().all(|(from, to)| text.get(*from as usize..*to as usize).is_some())
    {
        return LineHit { number: line.number, text: text.to_owned(), ranges, cut: false };
    }
    let ranges = ranges.iter().map(|(from, to)| (*from as usize, *to as usize));
    let window = window(bytes, ranges.clone().next(), max_bytes);
    let cut = window != (0..bytes.len());
    let within = ranges.filter(|(from, to)| *from <= window.end && *to >= window.start);
    let ranges: Vec<(usize, usize)> = within
        .map(|(from, to)| {
            let clip = |at: usize| at.clamp(window.start, window.end) - window.start;
            (clip(from), clip(to))
        })
        .collect();
    let (text, ranges) = to_text(&bytes[window], &ranges);
    LineHit { number: line.number, text, ranges, cut }
}

/// The part of a line to show. In a long line, it is around the first match, and cuts no character.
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

/// Converts bytes to text, and ranges in them to ranges in the text, widened to whole characters.
fn to_text(bytes: &[u8], ranges: &[(usize, usize)]) -> (String, Vec<(u32, u32)>) {
    let mut text = String::with_capacity(bytes.len());
    // for each chunk: the start of its bytes, the start of its text, and its number of valid bytes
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
        // a match that ends inside of invalid bytes ends after their replacement character
        let end = if is_valid_end(*to) { moved(*to) } else { ends(*to).unwrap_or(text.len()) };
        (start as u32, ceil(end.max(start)) as u32)
    });
    let ranges = ranges.collect();
    (text, ranges)
}

/// The number of the line that a place of a document's text is on; 0 behind the text.
pub(super) fn line_at(segment: &Segment, doc: u32, place: u32) -> u64 {
    let (text, place) = (segment.text(doc), place as usize);
    if place > text.len() {
        0
    } else {
        LineNumbers::new(segment, doc).line_ending_at(text, place).number
    }
}

/// Finds the numbers of ascending lines. Reads only the blocks that they are in.
struct LineNumbers<'a> {
    segment: &'a Segment,
    /// From the one behind that of the last line.
    blocks: Range<u32>,
    text_start: usize,
    /// The end of the last line, and the number of line feeds before it.
    known: (usize, u64),
}

impl<'a> LineNumbers<'a> {
    fn new(segment: &'a Segment, doc: u32) -> Self {
        let text_start = segment.docs.text(doc).start;
        Self { segment, blocks: segment.blocks_of(doc), text_start, known: (0, 0) }
    }

    fn line_ending_at(&mut self, text: &[u8], end: usize) -> Line {
        let start = memrchr(b'\n', &text[..end]).map_or(0, |at| at + 1);
        let (blocks, mut entered) = (&self.segment.blocks, None);
        while !self.blocks.is_empty() && blocks.start(self.blocks.start) <= self.text_start + start
        {
            entered = self.blocks.next();
        }
        if let Some(block) = entered {
            self.known = (blocks.start(block) - self.text_start, blocks.line(block).into());
        }
        let feeds = memchr_iter(b'\n', &text[self.known.0.min(start)..start]).count() as u64;
        self.known = (end, self.known.1 + feeds);
        Line { range: start..end, number: self.known.1 + 1 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(bytes: &[u8], ranges: &[(usize, usize)], text: &str, expected: &[(u32, u32)]) {
        let (shown, moved) = to_text(bytes, ranges);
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
