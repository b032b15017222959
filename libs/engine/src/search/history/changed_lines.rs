//! Finds a pattern in the lines that a commit changed in one file, and numbers the matching lines.

use crate::{
    LineHit, SearchOptions,
    search::{
        collect::{CollectLimits, Collected},
        evaluator::Evaluator,
        snippets::show_text,
    },
};
use ax_proto::{
    changes::FileChange,
    search::{ChangedLine, Line, Span},
};
use ax_query::HistoryScope;
use std::ops::Range;

/// Adjacent lines that were all added or all removed.
struct Run {
    is_removed: bool,
    /// The number of the first line in its version of the file.
    first_line: u64,
    /// The run's 1-based line numbers and its bytes in the stored text.
    lines: Range<u64>,
    bytes: Range<usize>,
}

fn runs(file: &FileChange) -> impl Iterator<Item = Run> + '_ {
    let (mut line, mut byte) = (1, 0);
    file.runs.as_chunks().0.iter().map(move |&[start, num_lines, num_bytes]| {
        let lines = line..line + u64::from(num_lines);
        let bytes = byte..file.text.len().min(byte + num_bytes as usize);
        (line, byte) = (lines.end, bytes.end);
        Run { is_removed: start % 2 == 1, first_line: (start / 2).into(), lines, bytes }
    })
}

/// Finds text pattern `i` in the lines in `scope`. A match never extends from one run into the next.
pub(super) fn find_in_file(
    i: usize,
    file: &FileChange,
    scope: HistoryScope,
    mut limits: CollectLimits,
    evaluator: &mut Evaluator<'_>,
) -> Collected {
    if scope == HistoryScope::Diff && !evaluator.plan.texts[i].multi_line {
        return evaluator.scan(i, &file.text, limits);
    }
    let mut all = Collected::default();
    for run in runs(file).filter(|run| is_in_scope(run, scope)) {
        let offset = run.bytes.start as u32;
        let found = evaluator.scan(i, &file.text[run.bytes], limits);
        limits.max_lines = limits.max_lines.saturating_sub(found.lines.len());
        all.lines.extend(found.lines.iter().map(|end| end + offset));
        all.spans.extend(found.spans.iter().map(|(start, end)| (start + offset, end + offset)));
        if limits.first_only && !all.lines.is_empty() {
            break;
        }
    }
    all
}

fn is_in_scope(run: &Run, scope: HistoryScope) -> bool {
    scope != if run.is_removed { HistoryScope::Added } else { HistoryScope::Removed }
}

/// Checks whether a file can match. A search of one side ignores files without such lines.
pub(super) fn is_searched(file: &FileChange, scope: HistoryScope) -> bool {
    matches!(scope, HistoryScope::Diff | HistoryScope::Message)
        || runs(file).any(|run| is_in_scope(&run, scope))
}

/// Counts the matching lines that were removed.
pub(super) fn count_removed(file: &FileChange, found: &Collected) -> u64 {
    let before = |offset: usize| found.lines.partition_point(|end| (*end as usize) < offset) as u64;
    let removed = runs(file).filter(|run| run.is_removed);
    removed.map(|run| before(run.bytes.end) - before(run.bytes.start)).sum()
}

/// Returns the first `max_lines` matching lines of a file, with their numbers in that file.
pub(super) fn show_changes(
    file: &FileChange,
    found: &Collected,
    max_lines: usize,
) -> Vec<ChangedLine> {
    let mut runs = runs(file).peekable();
    let numbered = |line: Line| {
        while runs.next_if(|run| run.lines.end <= line.number).is_some() {}
        let run = runs.peek()?;
        let number = run.first_line + line.number - run.lines.start;
        Some(ChangedLine { line: Some(Line { number, ..line }), removed: run.is_removed })
    };
    show_lines(&file.text, found, max_lines).into_iter().filter_map(numbered).collect()
}

/// Returns the first `max_lines` matching lines of a text.
pub(super) fn show_lines(text: &[u8], found: &Collected, max_lines: usize) -> Vec<Line> {
    let line = |hit: LineHit<'_>| {
        let ranges = hit.ranges.iter().map(|&[start, end]| Span { start, end }).collect();
        Line { number: hit.number, text: hit.text.to_owned(), ranges, cut: hit.cut }
    };
    let options = SearchOptions { max_lines_per_file: max_lines, ..SearchOptions::default() };
    show_text(text, found, &options).iter().map(line).collect()
}
