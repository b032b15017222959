//! Extracts the added and removed lines of a file, in the form that the history index stores.

use crate::{
    Graph,
    graph::Result,
    line_diff::{self, LineDiff},
};
use ax_proto::changes::FileChange;
use gix::bstr::ByteSlice;
use rustc_hash::FxHashMap;

/// Compares two texts. Sets only the `text` and `runs` of the result.
pub fn changed_lines(old: &[u8], new: &[u8]) -> FileChange {
    let mut lines = Lines::default();
    lines.add(line_diff::compare_small([old, new]), |_, _| true);
    lines.into()
}

/// Like [`changed_lines`], but stops at the deadline of `graph`.
pub fn changed_lines_in_time(graph: &Graph<'_>, old: &[u8], new: &[u8]) -> Result<FileChange> {
    let mut lines = Lines::default();
    lines.add(graph.diff(old, new)?, |_, _| true);
    Ok(lines.into())
}

/// Compares two blobs, but returns the lines of their `converted` texts, which have the same numbers.
pub fn changed_converted_lines(
    graph: &Graph<'_>,
    blobs: [&[u8]; 2],
    converted: [&[u8]; 2],
) -> Result<FileChange> {
    let [old, new] = converted.map(|text| text.lines_with_terminator().collect::<Vec<_>>());
    let mut lines = Lines::default();
    for &[first, num_lines, _] in
        changed_lines_in_time(graph, blobs[0], blobs[1])?.runs.as_chunks().0
    {
        let side = if first % 2 == 1 { &old } else { &new };
        for start in (first..).step_by(2).take(num_lines as usize) {
            lines.push(start, side.get(start as usize / 2 - 1).copied().unwrap_or_default());
        }
    }
    Ok(lines.into())
}

/// Returns the lines that a merge itself added or removed, for example to resolve a conflict or by
/// discarding one side. `first` is the text in its first parent. `others` has the text in each other
/// parent, and in that parent's merge base with the first.
pub fn merge_lines(
    graph: &Graph<'_>,
    first: &[u8],
    others: &[[&[u8]; 2]],
    new: &[u8],
) -> Result<FileChange> {
    let (in_first, mut in_new) = (count_lines(first), count_lines(new));
    let in_others: Vec<_> = others.iter().map(|texts| texts.map(count_lines)).collect();
    let mut lines = Lines::default();
    for old in [first].into_iter().chain(others.iter().map(|[parent, _]| *parent)) {
        lines.add(graph.diff(old, new)?, |is_removed, line| {
            // Compute how often an automatic merge could have the line. If both sides added or
            // removed it, that may be one change or two.
            let count = |lines: &LineCounts<'_>| lines.get(line).copied().unwrap_or_default();
            let (mut min, mut max) = (count(&in_first), count(&in_first));
            for [parent, base] in &in_others {
                let [ours, theirs] = [&in_first, parent].map(|side| count(side) - count(base));
                let only_theirs = theirs - ours.clamp(theirs.min(0), theirs.max(0));
                min += theirs.min(only_theirs);
                max += theirs.max(only_theirs);
            }
            let actual = in_new.entry(line).or_default();
            let is_own = if is_removed { *actual < min } else { *actual > max.max(0) };
            if is_own {
                *actual += if is_removed { 1 } else { -1 };
            }
            is_own
        });
    }
    Ok(lines.into())
}

type LineCounts<'a> = FxHashMap<&'a [u8], i64>;

fn count_lines(text: &[u8]) -> LineCounts<'_> {
    let mut counts = LineCounts::default();
    text.lines_with_terminator().for_each(|line| *counts.entry(line).or_default() += 1);
    counts
}

#[derive(Default)]
struct Lines {
    text: Vec<u8>,
    runs: Vec<[u32; 3]>,
}

impl Lines {
    fn add<'a>(
        &mut self,
        LineDiff { input, hunks }: LineDiff<'a>,
        mut is_wanted: impl FnMut(bool, &'a [u8]) -> bool,
    ) {
        for hunk in hunks {
            for (is_removed, tokens, range) in
                [(true, &input.before, hunk.before), (false, &input.after, hunk.after)]
            {
                let lines = range.map(|index| (index, input.interner[tokens[index as usize]]));
                for (index, line) in lines.filter(|(_, line)| is_wanted(is_removed, line)) {
                    self.push(2 * (index + 1) + u32::from(is_removed), line);
                }
            }
        }
    }

    fn push(&mut self, start: u32, line: &[u8]) {
        let line = line.strip_suffix(b"\n").unwrap_or(line);
        self.text.extend_from_slice(line);
        self.text.push(b'\n');
        let len = line.len() as u32 + 1;
        match self.runs.last_mut() {
            Some([first, num_lines, num_bytes]) if *first + 2 * *num_lines == start => {
                *num_lines += 1;
                *num_bytes += len;
            }
            _ => self.runs.push([start, 1, len]),
        }
    }
}

impl From<Lines> for FileChange {
    fn from(Lines { text, runs }: Lines) -> Self {
        Self { text: text.into(), runs: runs.into_flattened(), ..Self::default() }
    }
}
