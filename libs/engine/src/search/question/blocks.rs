//! Divides a file into functions and other blocks. The segment stores the extents of definitions,
//! so nothing is parsed.

use std::ops::Range;

/// A longer definition is divided like the code between definitions.
const MAX_DEFINITION_LINES: usize = 60;
const WINDOW_LINES: usize = 25;

pub(super) struct Layout<'a> {
    text: &'a [u8],
    /// The offset of each line's line feed, or of the end of the text.
    pub line_ends: Vec<u32>,
}

/// Adjacent lines, counted from 0.
pub(super) struct Block {
    pub lines: Range<usize>,
    /// The offset of the name of the definition that the lines belong to.
    pub name: Option<u32>,
}

impl<'a> Layout<'a> {
    pub fn new(text: &'a [u8]) -> Self {
        let last = text.last().is_some_and(|byte| *byte != b'\n').then_some(text.len());
        Self {
            text,
            line_ends: memchr::memchr_iter(b'\n', text).chain(last).map(|at| at as u32).collect(),
        }
    }

    pub fn line_at(&self, offset: u32) -> usize {
        self.line_ends.partition_point(|end| *end < offset)
    }

    pub fn bytes(&self, lines: &Range<usize>) -> Range<u32> {
        lines.start.checked_sub(1).map_or(0, |before| self.line_ends[before] + 1)
            ..self.line_ends[lines.end - 1]
    }

    /// Returns the innermost definitions of several lines, and windows over the remaining lines.
    pub fn blocks(&self, extents: &[Range<u32>]) -> Vec<Block> {
        let num_lines = self.line_ends.len();
        let lines = |it: &Range<u32>| {
            self.line_at(it.start)..num_lines.min(self.line_at(it.end.saturating_sub(1)) + 1)
        };
        let mut definitions = extents
            .iter()
            .map(|it| (it.start, lines(it)))
            .filter(|(_, it)| it.len() > 1)
            .peekable();
        let (mut blocks, mut done) = (Vec::new(), 0);
        while let Some((name, own)) = definitions.next() {
            if own.start < done {
                continue;
            }
            let start = self.with_comments(own.start, done);
            // The block of a class ends at its first method.
            let inner = definitions.peek().map(|(_, next)| next.start).filter(|at| *at < own.end);
            let end = inner.map_or(own.end, |at| self.with_comments(at, own.start + 1));
            self.add_windows(done..start, None, &mut blocks);
            if (1..=MAX_DEFINITION_LINES).contains(&(end - start)) {
                blocks.push(Block { lines: start..end, name: Some(name) });
            } else {
                self.add_windows(start..end, Some(name), &mut blocks);
            }
            done = end;
        }
        self.add_windows(done..num_lines, None, &mut blocks);
        blocks
    }

    /// Moves up from a definition over its comments and attributes, but not above `limit`.
    fn with_comments(&self, line: usize, limit: usize) -> usize {
        let is_attached =
            |line: &usize| self.first_byte(*line).is_some_and(|it| b"/#*@-[%".contains(&it));
        (limit..line).rev().take_while(is_attached).last().unwrap_or(line)
    }

    /// Divides lines into windows, preferably at blank lines.
    fn add_windows(&self, mut rest: Range<usize>, name: Option<u32>, blocks: &mut Vec<Block>) {
        while let Some(start) = rest.find(|line| self.first_byte(*line).is_some()) {
            let limit = rest.end.min(start + WINDOW_LINES);
            let blank =
                (start + WINDOW_LINES / 2..limit).rfind(|line| self.first_byte(*line).is_none());
            rest.start = blank.filter(|_| limit < rest.end).unwrap_or(limit);
            blocks.push(Block { lines: start..rest.start, name });
        }
    }

    fn first_byte(&self, line: usize) -> Option<u8> {
        let Range { start, end } = self.bytes(&(line..line + 1));
        self.text[start as usize..end as usize].trim_ascii_start().first().copied()
    }
}
