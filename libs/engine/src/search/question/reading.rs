//! Scores the text of a shortlisted file, and chooses its best block.

use super::{
    blocks::{Block, Layout},
    words::{MAX_WORDS, Occurrence, Question},
};
use crate::{Signal, search::collect::Collected};
use std::ops::Range;

/// The rest of a larger file affects only its score from the index.
const MAX_READ_BYTES: usize = 1 << 20;
const AVERAGE_BLOCK_BYTES: f32 = 700.0;
const MAX_NAME_BYTES: usize = 100;
/// A question usually starts with its subject, so its first words matter most in a file name.
const FIRST_WORDS: [f32; 3] = [0.6, 0.3, 0.1];

pub(super) struct Reading<'a> {
    question: &'a Question,
    /// Each word's share of the question.
    shares: &'a [f32],
    text: &'a [u8],
    extents: &'a [Range<u32>],
    layout: Layout<'a>,
    found: Vec<Occurrence>,
    /// The blocks with their scores, best first.
    blocks: Vec<(f32, Block)>,
}

impl<'a> Reading<'a> {
    pub fn new(
        question: &'a Question,
        shares: &'a [f32],
        mut text: &'a [u8],
        extents: &'a [Range<u32>],
    ) -> Self {
        if let Some(start) = text.get(..MAX_READ_BYTES) {
            text = &start[..memchr::memrchr(b'\n', start).map_or(0, |at| at + 1)];
        }
        let (layout, found) = (Layout::new(text), question.occurrences(text));
        let mut this = Self { question, shares, text, extents, layout, found, blocks: Vec::new() };
        this.blocks =
            this.layout.blocks(extents).into_iter().map(|it| (this.block_score(&it), it)).collect();
        this.blocks.sort_by(|a, b| b.0.total_cmp(&a.0));
        this
    }

    /// Returns the parts of the score that depend on the text and the path.
    pub fn signals(&self, path: &str) -> Vec<Signal> {
        let (folders, name) = path.rsplit_once('/').unwrap_or(("", path));
        let folder = folders.rsplit('/').next().unwrap_or_default();
        let name = match name.rsplit_once('.').map_or(name, |(stem, _)| stem) {
            "mod" | "index" | "init" | "__init__" => folder,
            stem => stem,
        };
        let (first_words, covered) = self.question.overlap(name, &FIRST_WORDS);
        let best =
            |num: usize| self.blocks.iter().take(num).map(|it| it.0).sum::<f32>() / num as f32;
        let signals = [
            ("best_block", 2.3 * best(1)),
            ("good_blocks", 4.6 * best(5)),
            ("file_name", covered * (1.85 * covered + 1.35 * first_words)),
            ("path", 1.1 * self.question.overlap(path, self.shares).0),
        ];
        signals.map(|(name, value)| Signal { name, value }).into()
    }

    /// Returns the lines of the best block, with at most `max_lines` that have a word. Also returns
    /// the number of such lines in the block, and the line number of its definition.
    pub fn best_block(&self, max_lines: usize) -> (Collected, u64, u64) {
        let mut shown = Collected::default();
        let Some((_, block)) = self.blocks.first() else { return (shown, 0, 0) };
        let found = self.within(self.layout.bytes(&block.lines));
        let mut matching: Vec<_> = found.iter().map(|it| self.layout.line_at(it.start)).collect();
        matching.dedup();
        let definition = block.name.map(|name| self.layout.line_at(name));
        if max_lines > 0 {
            let lines =
                block.lines.start..matching.get(max_lines).copied().unwrap_or(block.lines.end);
            shown.spans = self
                .within(self.layout.bytes(&lines))
                .iter()
                .map(|it| (it.start, it.end))
                .collect();
            shown.lines = lines.chain(definition).map(|line| self.layout.line_ends[line]).collect();
            shown.lines.sort_unstable();
            shown.lines.dedup();
        }
        (shown, matching.len() as u64, definition.map_or(0, |line| line as u64 + 1))
    }

    /// Scores a block with BM25, from 0 to 1. A word in the definition's name counts three times.
    fn block_score(&self, block: &Block) -> f32 {
        let (bytes, mut counts) = (self.layout.bytes(&block.lines), [0f32; MAX_WORDS]);
        let saturation = 1.2 * (0.6 + 0.4 * bytes.len() as f32 / AVERAGE_BLOCK_BYTES);
        let in_name = block.name.map_or(&[][..], |start| self.within(self.name_at(start)));
        [self.within(bytes), in_name, in_name]
            .into_iter()
            .flatten()
            .for_each(|it| counts[it.word] += it.weight);
        let score: f32 = counts
            .iter()
            .zip(self.shares)
            .map(|(count, share)| share * count / (count + saturation))
            .sum();
        // Imports repeat the words of the code that uses them.
        if block.name.is_none() && !self.extents.is_empty() { 0.85 * score } else { score }
    }

    fn name_at(&self, start: u32) -> Range<u32> {
        let rest = self.text.iter().skip(start as usize).take(MAX_NAME_BYTES);
        start
            ..start
                + rest
                    .take_while(|it| it.is_ascii_alphanumeric() || **it == b'_' || !it.is_ascii())
                    .count() as u32
    }

    fn within(&self, bytes: Range<u32>) -> &[Occurrence] {
        let [first, end] =
            [bytes.start, bytes.end].map(|at| self.found.partition_point(|it| it.start < at));
        &self.found[first..end]
    }
}
