//! Maps an identifier between two versions of a file, such as a buffer and the indexed text.

use super::{Span, byte_offset, is_identifier_char};
use gix_imara_diff::{Algorithm, Diff, Hunk, InternedInput};
use std::ops::Range;

/// Maximum number of lines that are searched on each side of an edited line.
const MAX_DISTANCE: usize = 5_000;

/// The line differences between a source text and a target text.
pub struct Edits<'a> {
    source: &'a [&'a str],
    target: &'a [&'a str],
    hunks: Vec<Hunk>,
}

impl<'a> Edits<'a> {
    /// Compares two texts.
    pub fn new(source: &'a [&'a str], target: &'a [&'a str]) -> Self {
        let mut input = InternedInput::<&str>::default();
        input.update_before(source.iter().copied());
        input.update_after(target.iter().copied());
        let hunks = Diff::compute(Algorithm::Histogram, &input).hunks().collect();
        Self { source, target, hunks }
    }

    /// Returns the same occurrence in the target, or `None` if an edit has removed it.
    pub fn same(&self, span: Span) -> Option<Span> {
        match self.map_line(span.line) {
            (line, None) => Some(Span { line, ..span }),
            (line, Some(changed)) => self.nearest(span, line, changed),
        }
    }

    /// Like [`same`](Self::same), but maps a new occurrence to the nearest occurrence that has the
    /// same name and qualifier, and therefore most likely the same meaning.
    pub fn equivalent(&self, span: Span) -> Option<Span> {
        let (line, _) = self.map_line(span.line);
        self.same(span).or_else(|| self.nearest(span, line, 0..self.target.len()))
    }

    /// Returns the corresponding line of the target and, if the line was edited, the lines that
    /// replace its hunk.
    fn map_line(&self, line: usize) -> (usize, Option<Range<usize>>) {
        let num_before = self.hunks.partition_point(|hunk| hunk.before.start as usize <= line);
        let Some(hunk) = self.hunks[..num_before].last() else { return (line, None) };
        let after = hunk.after.start as usize..hunk.after.end as usize;
        match line.checked_sub(hunk.before.end as usize) {
            Some(distance) => (after.end + distance, None),
            None => (after.end.min(after.start + line - hunk.before.start as usize), Some(after)),
        }
    }

    fn nearest(&self, span: Span, around: usize, lines: Range<usize>) -> Option<Span> {
        let text = self.source.get(span.line)?;
        let start = byte_offset(text, span.column);
        let name = &text[start..byte_offset(text, span.column + span.length)];
        let wanted = qualifier(&text[..start]);
        let candidates = (0..MAX_DISTANCE)
            .flat_map(|distance| [around.checked_sub(distance), Some(around + distance + 1)]);
        candidates.flatten().filter(|line| lines.contains(line)).find_map(|line| {
            let columns = occurrences(self.target[line], name, wanted);
            let column = columns.min_by_key(|column| column.abs_diff(span.column))?;
            Some(Span { line, column, ..span })
        })
    }
}

/// Returns the columns at which `name` is a whole word that has the given qualifier.
fn occurrences(line: &str, name: &str, wanted: &str) -> impl Iterator<Item = usize> {
    let (mut column, mut counted) = (0, 0);
    line.match_indices(name).filter_map(move |(offset, _)| {
        column += line[counted..offset].chars().count();
        counted = offset;
        let (before, after) = (&line[..offset], &line[offset + name.len()..]);
        let is_word =
            !before.ends_with(is_identifier_char) && !after.starts_with(is_identifier_char);
        (is_word && qualifier(before) == wanted).then_some(column)
    })
}

/// Returns the qualifier at the end of a text, such as `store.` or `Store::`. It may be empty.
fn qualifier(before: &str) -> &str {
    let owner = [".", "::", "->"].into_iter().find_map(|operator| before.strip_suffix(operator));
    owner.map_or("", |owner| &before[owner.trim_end_matches(is_identifier_char).len()..])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the span of `run` after the `|` in a text, and the text without the marker.
    fn unmark(marked: &str) -> (Option<Span>, String) {
        let span = marked.lines().enumerate().find_map(|(line, text)| {
            Some(Span { line, column: text.chars().position(|c| c == '|')?, length: 3 })
        });
        (span, marked.replace('|', ""))
    }

    fn check(source: &str, target: &str, is_same: bool) {
        let ((span, source), (expected, target)) = (unmark(source), unmark(target));
        let (source, target) = (crate::text::lines(&source), crate::text::lines(&target));
        let edits = Edits::new(&source, &target);
        assert_eq!(edits.equivalent(span.unwrap()), expected, "{source:?}");
        assert_eq!(edits.same(span.unwrap()), expected.filter(|_| is_same), "{source:?}");
    }

    #[test]
    fn unchanged_line_follows_insertions_and_deletions() {
        check("new\nnew\na\nrun()\nb\n|run()", "a\nrun()\nb\n|run()", true);
        check("a\r\n|run()\r\n", "old\na\nold\n|run()\n", true);
    }

    #[test]
    fn edited_line_is_searched_for_the_name() {
        check("a\n    é = x.|run(1)\nb", "a\nrerun(y.run(), x.|run())\nb", true);
    }

    #[test]
    fn new_occurrence_maps_to_the_nearest_with_the_same_qualifier() {
        check("x.run()\ny.run()\nx.|run(2)", "x.|run()\ny.run()", false);
        check("y.run()\nrun()\nx.|run()", "y.run()\nrun()", false);
    }
}
