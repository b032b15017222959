//! Matches the lines that an ignored commit changed with the most similar lines before it.
//!
//! The rules follow `git blame --ignore-rev`. Similarity is the number of shared byte pairs. Lines
//! are first matched within their hunk, keeping their order, and then with the whole file.

use crate::{Graph, graph::Result};
use gix::bstr::ByteSlice;
use gix_imara_diff::Hunk;
use std::{
    cmp::{Ordering, Reverse},
    collections::{BTreeMap, BinaryHeap},
};

/// How many lines from its proportional position in the hunk a match may be.
const MAX_DISTANCE: u32 = 10;
/// Minimum similarity of a match outside the hunk.
const MIN_FILE_SIMILARITY: u64 = 10;

/// Maps changed lines of `new` to lines of `old`. Only `wanted` lines are searched for in the whole
/// file, because that is slow.
pub(super) fn match_lines(
    graph: &Graph<'_>,
    old: &[u8],
    new: &[u8],
    wanted: impl Iterator<Item = u32>,
) -> Result<BTreeMap<u32, u32>> {
    let lines = |text: &[u8]| text.lines_with_terminator().map(Pairs::new).collect();
    let mut matcher = Matcher { old: lines(old), new: lines(new), matches: BTreeMap::new() };
    for hunk in graph.diff(old, new)?.hunks.iter().filter(|hunk| !hunk.before.is_empty()) {
        matcher.match_hunk(graph, hunk)?;
    }
    for line in wanted {
        graph.check_deadline()?;
        if !matcher.matches.contains_key(&line) {
            matcher.matches.extend(matcher.best_in_file(line).map(|source| (line, source)));
        }
    }
    Ok(matcher.matches)
}

struct Matcher {
    old: Vec<Pairs>,
    new: Vec<Pairs>,
    matches: BTreeMap<u32, u32>,
}

impl Matcher {
    /// Fixes the most certain match first. Each match narrows the choices of the other lines, so a
    /// line is scored again when it reaches the front of the queue.
    fn match_hunk(&mut self, graph: &Graph<'_>, hunk: &Hunk) -> Result<()> {
        let mut queue: BinaryHeap<_> =
            hunk.after.clone().map(|it| (u64::MAX, Reverse(it))).collect();
        while let Some((expected, Reverse(line))) = queue.pop() {
            graph.check_deadline()?;
            let Some((certainty, source)) = self.best_in_hunk(hunk, line) else { continue };
            if certainty < expected {
                queue.push((certainty, Reverse(line)));
            } else {
                // A line that was split can match again, with the pairs that remain.
                self.old[source as usize].remove(&self.new[line as usize]);
                self.matches.insert(line, source);
            }
        }
        Ok(())
    }

    /// Returns the certainty and the number of the best match. A close runner-up lowers certainty.
    fn best_in_hunk(&self, Hunk { before, after }: &Hunk, line: u32) -> Option<(u64, u32)> {
        let offset = (2 * (line - after.start) as usize + 1) * before.len() / (2 * after.len());
        let centre = before.start + offset as u32;
        let first =
            self.matches.range(after.start..line).next_back().map_or(before.start, |it| *it.1);
        let last = self.matches.range(line..after.end).next().map_or(before.end - 1, |it| *it.1);
        let nearby =
            first.max(centre.saturating_sub(MAX_DISTANCE))..=last.min(centre + MAX_DISTANCE);
        let score =
            |source: u32| self.similarity(source, line) * u64::from(1000 - source.abs_diff(centre));
        let mut scores: BinaryHeap<_> =
            nearby.map(|source| (score(source), Reverse(source))).collect();
        let (best, Reverse(source)) = scores.pop().filter(|(score, _)| *score > 0)?;
        Some((2 * best - scores.pop().map_or(0, |(score, _)| score), source))
    }

    fn best_in_file(&self, line: u32) -> Option<u32> {
        let rank =
            |source: u32| (self.similarity(source, line), Reverse(source.abs_diff(line)), source);
        let (similarity, _, source) = (0..self.old.len() as u32).map(rank).max()?;
        (similarity >= MIN_FILE_SIMILARITY).then_some(source)
    }

    fn similarity(&self, source: u32, line: u32) -> u64 {
        self.old[source as usize].count_shared(&self.new[line as usize])
    }
}

/// The sorted pairs of adjacent bytes in a line, ignoring case and the amount of white space.
struct Pairs(Vec<u16>);

impl Pairs {
    fn new(line: &[u8]) -> Self {
        let fold =
            |byte: &u8| if byte.is_ascii_whitespace() { 0 } else { byte.to_ascii_lowercase() };
        let bytes: Vec<u8> = [0].into_iter().chain(line.iter().map(fold)).chain([0]).collect();
        let pairs = bytes.windows(2).map(|pair| u16::from_be_bytes([pair[0], pair[1]]));
        let mut pairs: Vec<_> = pairs.filter(|pair| *pair != 0).collect();
        pairs.sort_unstable();
        Self(pairs)
    }

    fn count_shared(&self, other: &Self) -> u64 {
        let (mut ours, mut theirs, mut shared) = (0, 0, 0);
        while let (Some(a), Some(b)) = (self.0.get(ours), other.0.get(theirs)) {
            match a.cmp(b) {
                Ordering::Less => ours += 1,
                Ordering::Greater => theirs += 1,
                Ordering::Equal => (ours, theirs, shared) = (ours + 1, theirs + 1, shared + 1),
            }
        }
        shared
    }

    fn remove(&mut self, other: &Self) {
        let mut theirs = other.0.iter().peekable();
        self.0.retain(|pair| {
            while theirs.next_if(|other| *other < pair).is_some() {}
            theirs.next_if(|other| *other == pair).is_none()
        });
    }
}
