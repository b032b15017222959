//! Compares two texts line by line.

use crate::line_diff::compare_small;
use ax_proto::search::DiffHunk;
use gix_imara_diff::Hunk;

/// Number of unchanged lines around each change.
const CONTEXT: u32 = 3;

/// Returns the hunks of a unified diff.
pub fn hunks(old: &str, new: &str) -> Vec<DiffHunk> {
    let edits = compare_small([old, new].map(str::as_bytes)).hunks;
    let [old, new] = [old, new].map(|text| text.split_inclusive('\n').collect::<Vec<_>>());
    let groups = edits.chunk_by(|a, b| b.before.start - a.before.end <= 2 * CONTEXT);
    groups.map(|group| with_context(group, &old, &new)).collect()
}

/// Returns the numbers of the added lines, starting at 1.
pub fn added_lines(old: &[u8], new: &[u8]) -> impl Iterator<Item = u32> + use<> {
    compare_small([old, new]).hunks.into_iter().flat_map(|hunk| hunk.after).map(|index| index + 1)
}

fn with_context(group: &[Hunk], old: &[&str], new: &[&str]) -> DiffHunk {
    let (first, last) = (&group[0], &group[group.len() - 1]);
    let leading = first.before.start.min(CONTEXT);
    let trailing = (old.len() as u32 - last.before.end).min(CONTEXT);
    let (old_from, new_from) = (first.before.start - leading, first.after.start - leading);
    let (mut lines, mut at) = (Vec::new(), old_from);
    let mut push = |sign: char, side: &[&str], from: u32, to: u32| {
        for line in &side[from as usize..to as usize] {
            lines.push(format!("{sign}{}", line.trim_end_matches('\n')));
            if !line.ends_with('\n') {
                lines.push("\\ No newline at end of file".to_owned());
            }
        }
    };
    for Hunk { before, after } in group {
        push(' ', old, at, before.start);
        push('-', old, before.start, before.end);
        push('+', new, after.start, after.end);
        at = before.end;
    }
    push(' ', old, at, at + trailing);
    let (old_lines, new_lines) = (at + trailing - old_from, last.after.end + trailing - new_from);
    // In a unified diff, an empty range names the line before it.
    let old_start = old_from + u32::from(old_lines > 0);
    DiffHunk {
        old_start,
        old_lines,
        new_start: new_from + u32::from(new_lines > 0),
        new_lines,
        lines,
    }
}
