//! Collects the matches of one pattern in a text, and the lines that they are on.
//!
//! A line ends with its line feed. Text after the last line feed is a line only if it is not empty.
//! A line is identified by its end offset: the offset of its line feed, or the length of the text.

use super::finder::{Finder, FinderCache};
use crate::{
    scan::{literal::Match, stop_poller::StopPoller},
    util::prefetch::prefetch,
};
use memchr::{memchr, memrchr};
use std::ops::Range;

/// Maximum number of matches recorded per line. More would be unreadable, and would use a lot of
/// memory on long lines.
const MAX_SPANS_PER_LINE: usize = 1000;

/// The inner literal prefilter is abandoned after `FAILED_LINES` false positives, plus one more for
/// every `BYTES_PER_FAILED_LINE` bytes scanned.
const FAILED_LINES: usize = 8;
const BYTES_PER_FAILED_LINE: usize = 1024;

/// Units of work charged per match, in addition to the cost of finding it.
const WORK_PER_MATCH: u64 = 16;

/// Number of lines per pattern whose matches affect the score, regardless of how many are shown.
pub(super) const RANKED_LINES: usize = 100;

/// All matching lines, and the match ranges on the earliest of them.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub(super) struct Collected {
    /// End offsets of the matching lines, in ascending order.
    pub(super) lines: Vec<u32>,
    /// Byte ranges of the matches on the earliest lines, in ascending order.
    pub(super) spans: Vec<(u32, u32)>,
    /// Number of matches recorded for the last line.
    on_line: usize,
}

impl Collected {
    /// Returns the matches that affect the score: those on the first `RANKED_LINES` lines.
    pub(super) fn ranked(&self) -> &[(u32, u32)] {
        let num = match self.lines.get(RANKED_LINES - 1) {
            Some(last) => self.spans.partition_point(|(start, _)| start <= last),
            None => self.spans.len(),
        };
        &self.spans[..num]
    }

    /// Removes all lines and matches, but keeps the allocated memory.
    pub(super) fn clear(&mut self) {
        self.lines.clear();
        self.spans.clear();
        self.on_line = 0;
    }

    /// Adds a single-line match, which must come after all existing matches.
    pub(super) fn push(&mut self, text: &[u8], start: usize, end: usize) {
        // Find the end of each line only once, since a long line may have many matches.
        if self.lines.last().is_none_or(|last| (*last as usize) < end) {
            self.add_line(line_end(text, end, text.len()));
        }
        self.add_span(start, end, usize::MAX);
    }

    /// Adds the lines and matches of another pattern.
    pub(super) fn merge(&mut self, other: &Self) {
        self.lines = union(&self.lines, &other.lines);
        self.merge_spans(&other.spans);
    }

    /// Adds match ranges, but not their lines.
    pub(super) fn merge_spans(&mut self, spans: &[(u32, u32)]) {
        self.spans.extend_from_slice(spans);
        // The stable sort merges the presorted runs. The closure gives this crate its own copy of
        // the sort; without one, rustc may reuse the copy of an unoptimised dependency.
        self.spans.sort_by_key(|(start, end)| u64::from(*start) << 32 | u64::from(*end));
        self.spans.dedup();
    }

    #[inline]
    fn add_line(&mut self, end: usize) {
        if self.lines.last().is_none_or(|last| (*last as usize) < end) {
            self.lines.push(end as u32);
            self.on_line = 0;
        }
    }

    /// Adds a match. Returns false if the rest of its line need not be searched.
    #[inline]
    fn add_span(&mut self, start: usize, end: usize, max_lines: usize) -> bool {
        if self.lines.len() > max_lines || self.on_line == MAX_SPANS_PER_LINE {
            return false;
        }
        self.on_line += 1;
        self.spans.push((start as u32, end as u32));
        true
    }
}

/// Merges two ascending lists, without duplicates.
fn union(a: &[u32], b: &[u32]) -> Vec<u32> {
    let mut all = Vec::with_capacity(a.len().max(b.len()));
    let (mut a, mut b) = (a.iter().peekable(), b.iter().peekable());
    while let Some(next) = match (a.peek(), b.peek()) {
        (Some(x), Some(y)) if y < x => b.next(),
        (Some(_), _) => a.next(),
        (None, _) => b.next(),
    } {
        if all.last() != Some(next) {
            all.push(*next);
        }
    }
    all
}

/// Limits on how many matches are collected.
#[derive(Debug, Clone, Copy)]
pub(super) struct CollectLimits {
    /// Maximum number of lines for which match ranges are recorded. All lines are still counted.
    pub(super) max_lines: usize,
    /// Whether to stop at the first match.
    pub(super) first_only: bool,
}

/// A range of whole lines in a text.
pub(super) struct LineRange<'a> {
    pub(super) text: &'a [u8],
    pub(super) range: Range<usize>,
    /// The text that will be read next, for prefetching; empty if unknown.
    pub(super) following: &'a [u8],
}

/// Collects the matches of a single-line pattern.
pub(super) fn collect_lines(
    finder: &Finder,
    cache: &mut FinderCache,
    LineRange { text, range, following }: LineRange<'_>,
    limits: CollectLimits,
    poller: &StopPoller<'_>,
    found: &mut Collected,
) {
    let (from, lines) = (range.start, &text[range.clone()]);
    if let Finder::Ascii(literal) = finder {
        return literal.each::<true>(lines, following, poller, |Match { start, end, line_end }| {
            found.add_line(from + line_end);
            let has_room = || found.add_span(from + start, from + end, limits.max_lines);
            (!limits.first_only)
                .then(has_room)
                .map(|has_room| if has_room { end } else { line_end + 1 })
        });
    }
    let mut rest = Some(range.clone());
    if let Some(literal) = finder.inner_literal() {
        rest = None;
        let mut num_failed = 0;
        literal.each::<true>(lines, following, poller, |Match { start, line_end, .. }| {
            let line_start = from + memrchr(b'\n', &lines[..start]).map_or(0, |at| at + 1);
            if num_failed >= FAILED_LINES + start / BYTES_PER_FAILED_LINE {
                rest = Some(line_start..range.end);
                return None;
            }
            let (line, num_before) =
                (line_start..range.end.min(from + line_end + 1), found.lines.len());
            search_lines(finder, cache, text, line, limits, poller, found);
            num_failed += usize::from(found.lines.len() == num_before);
            (!limits.first_only || found.lines.is_empty()).then_some(line_end + 1)
        });
    }
    let Some(rest) = rest else { return };
    #[cfg(target_arch = "x86_64")]
    if let Some(streams) = finder.bit_streams() {
        use super::bit_streams::{Finding, line_ending_at};
        let (from, lines) = (rest.start, &text[rest]);
        return streams.each(lines, following, poller, |finding| {
            let mut search = |lines: Range<usize>, found: &mut Collected| {
                let lines = from + lines.start..from + lines.end;
                search_lines(finder, cache, text, lines, limits, poller, found);
            };
            match finding {
                Finding::Line(end) if found.lines.len() >= limits.max_lines => {
                    found.add_line(from + end)
                }
                Finding::Line(end) => search(line_ending_at(lines, end), found),
                Finding::Doubt(lines) => search(lines, found),
            }
            !limits.first_only || found.lines.is_empty()
        });
    }
    prefetch(following);
    search_lines(finder, cache, text, rest, limits, poller, found);
}

fn search_lines(
    finder: &Finder,
    cache: &mut FinderCache,
    text: &[u8],
    range: Range<usize>,
    limits: CollectLimits,
    poller: &StopPoller<'_>,
    found: &mut Collected,
) {
    if !finder.may_be_in(&text[range.clone()]) {
        return;
    }
    if limits.max_lines == 0 {
        return count_lines(finder, cache, text, range, limits, poller, found);
    }
    let mut at = range.start;
    let (mut last_end, mut line) = (None, None);
    while at <= range.end {
        let Some((start, end)) = finder.find(cache, text, at, range.end, poller) else {
            return;
        };
        if start == range.end && is_line_start(text, start) {
            return; // this position is on the next line, or past the last one
        }
        if start == end && last_end == Some(end) {
            at = end + 1; // ignore an empty match directly after another match
            continue;
        }
        last_end = Some(end);
        if line.is_none_or(|line| line < end) {
            line = Some(line_end(text, end, range.end)); // once per line, as lines may be long
        }
        let line = line.unwrap_or(end);
        found.add_line(line);
        if limits.first_only {
            return;
        }
        at = if found.add_span(start, end, limits.max_lines) { end } else { line + 1 };
    }
}

/// Collects the matching lines without recording match ranges.
fn count_lines(
    finder: &Finder,
    cache: &mut FinderCache,
    text: &[u8],
    range: Range<usize>,
    limits: CollectLimits,
    poller: &StopPoller<'_>,
    found: &mut Collected,
) {
    let mut at = range.start;
    while at <= range.end {
        let Some(end) = finder.find_on_line(cache, text, at, range.end, poller) else {
            return;
        };
        if end == range.end && is_line_start(text, end) {
            return; // an empty match on the next line, or past the last one
        }
        let line = line_end(text, end, range.end);
        found.add_line(line);
        if limits.first_only {
            return;
        }
        at = line + 1;
    }
}

/// Collects the matches of a pattern that can span lines.
pub(super) fn collect_text(
    finder: &Finder,
    cache: &mut FinderCache,
    text: &[u8],
    limits: CollectLimits,
    poller: &StopPoller<'_>,
    found: &mut Collected,
) {
    let (mut at, mut last_end) = (0, None);
    while at <= text.len() {
        let Some((start, end)) = finder.find(cache, text, at, text.len(), poller) else {
            return;
        };
        if start == text.len() && is_line_start(text, start) || !poller.may_continue(WORK_PER_MATCH)
        {
            return;
        }
        at = end;
        if start == end && last_end == Some(end) {
            at = end + 1;
            continue;
        }
        last_end = Some(end);
        add_lines(text, start, end, found);
        if limits.first_only {
            return;
        }
        found.add_span(start, end, limits.max_lines);
    }
}

/// Adds every line that a match touches.
fn add_lines(text: &[u8], start: usize, end: usize, found: &mut Collected) {
    let last = end.saturating_sub(1).max(start);
    if found.lines.last().is_some_and(|line| last <= *line as usize) {
        return; // same line as the previous match
    }
    let mut at = start;
    loop {
        let line = line_end(text, at, text.len());
        found.add_line(line);
        if line >= last {
            return;
        }
        at = line + 1;
    }
}

/// Checks whether `at` is at the start of a line.
fn is_line_start(text: &[u8], at: usize) -> bool {
    at == 0 || text[at - 1] == b'\n'
}

/// Returns the end offset of the line that contains `at`.
fn line_end(text: &[u8], at: usize, end: usize) -> usize {
    memchr(b'\n', &text[at..end]).map_or(end, |len| at + len)
}
