//! Selects the best matches of a file for the web UI and for agents, which have room for only a few
//! lines.

use ax_proto::search::{FileMatch, Line, Span};
use ax_syntax::{SnippetLexer, Token, TokenKind};
use std::{cmp::Reverse, collections::BTreeSet, ops::Range};

const ELLIPSIS: &str = "…";

/// Number of matched lines to request per file, as candidates for the excerpt.
pub const CANDIDATE_LINES: u32 = 12;

/// Prefixes of comment and import lines, which are rarely informative matches.
const ASIDES: [&str; 8] = ["//", "/*", "* ", "# ", "#include", "import ", "from ", "use "];

/// Selects the best `num` matched lines, with `context` lines around each. Returns them as runs of
/// consecutive lines, best run first.
pub fn best_runs(file: &FileMatch, num: usize, context: u64) -> Vec<Vec<&Line>> {
    let mut best: Vec<&Line> = file.lines.iter().filter(|line| !line.ranges.is_empty()).collect();
    best.sort_by_cached_key(|line| Reverse((line.number == file.definition_line, worth(line))));
    best.truncate(num);
    let is_near = |line: &&Line| best.iter().any(|it| it.number.abs_diff(line.number) <= context);
    let near: Vec<&Line> = file.lines.iter().filter(is_near).collect();
    let mut runs = runs(&near);
    runs.sort_by_cached_key(|run| {
        best.iter().position(|it| run.iter().any(|line| line.number == it.number))
    });
    runs
}

/// Returns the `num` adjacent lines of a question's block that have the most matches, and the line of
/// its definition.
pub fn block_runs(file: &FileMatch, num: usize) -> Vec<Vec<&Line>> {
    let num_matches = |lines: &[Line]| lines.iter().map(|line| line.ranges.len()).sum::<usize>();
    let best = file
        .lines
        .windows(num.max(1))
        .min_by_key(|it| Reverse(num_matches(it)))
        .unwrap_or(&file.lines);
    let is_shown = |line: &&Line| {
        line.number == file.definition_line || best.iter().any(|it| it.number == line.number)
    };
    runs(&file.lines.iter().filter(is_shown).collect::<Vec<_>>())
}

/// Groups lines into runs of consecutive line numbers.
pub fn runs<'a>(lines: &[&'a Line]) -> Vec<Vec<&'a Line>> {
    lines.chunk_by(|a, b| a.number + 1 == b.number).map(<[_]>::to_vec).collect()
}

/// Returns the number of matched lines in the file that are not in `runs`.
pub fn num_left(file: &FileMatch, runs: &[Vec<&Line>]) -> u64 {
    let shown = runs.iter().flatten().filter(|line| !line.ranges.is_empty()).count();
    file.num_matched_lines.saturating_sub(shown as u64)
}

/// Truncates a line to about `max_bytes` around its first match, marking omitted text with `…`.
pub fn shortened(line: &Line, max_bytes: usize) -> Line {
    let text = line.text.as_str();
    let Range { start, end } = window(line, max_bytes);
    let before = if start > 0 { ELLIPSIS } else { "" };
    let after = if end < text.len() || line.cut { ELLIPSIS } else { "" };
    let moved = |at: u32| ((at as usize).clamp(start, end) - start + before.len()) as u32;
    let ranges = line.ranges.iter().take_while(|span| span.start as usize <= end);
    Line {
        text: format!("{before}{}{after}", &text[start..end]),
        ranges: ranges
            .map(|span| Span { start: moved(span.start), end: moved(span.end) })
            .collect(),
        ..*line
    }
}

/// Returns the syntax tokens of `lines`, and the offset among them at which each [`shortened`] line begins. Returns
/// `None` if the file has no `prose`.
pub fn highlight(
    file: &FileMatch,
    lines: &[&Line],
    max_bytes: usize,
) -> Option<(Vec<Token>, Vec<usize>)> {
    let parts = file.prose.as_ref()?.parts.as_chunks::<4>().0;
    let lexer = SnippetLexer::new(ax_syntax::find_language(&file.language)?)?;
    let (mut tokens, mut starts, mut offset) = (Vec::new(), Vec::new(), ELLIPSIS.len());
    for line in lines {
        let (text, mut at) = (line.text.as_str(), 0);
        let first = parts.partition_point(|[number, ..]| u64::from(*number) < line.number);
        for [_, start, end, kind] in
            parts[first..].iter().take_while(|[number, ..]| u64::from(*number) == line.number)
        {
            let [start, end] = [start, end].map(|place| (*place as usize).clamp(at, text.len()));
            lexer.add_words(text, at..start, offset, &mut tokens);
            let kind = [None, Some(TokenKind::Comment), Some(TokenKind::String)]
                .get(*kind as usize)
                .copied()
                .flatten();
            tokens.extend(kind.map(|kind| (offset + start..offset + end, kind)));
            at = end;
        }
        lexer.add_words(text, at..text.len(), offset, &mut tokens);
        let start = window(line, max_bytes).start;
        starts.push(offset + start - if start > 0 { ELLIPSIS.len() } else { 0 });
        offset += text.len() + 2 * ELLIPSIS.len();
    }
    Some((tokens, starts))
}

/// Returns the part of a line that [`shortened`] keeps.
fn window(line: &Line, max_bytes: usize) -> Range<usize> {
    let (text, first) = (&line.text, line.ranges.first().map_or(0, |span| span.start as usize));
    let start = first.saturating_sub(max_bytes / 3).min(text.len().saturating_sub(max_bytes));
    text.floor_char_boundary(start)..text.ceil_char_boundary(start + max_bytes)
}

/// Returns a line's sort key: the number of distinct matched words, whether the line is code, and
/// whether any match is a whole word.
fn worth(line: &Line) -> (usize, bool, bool) {
    let text = line.text.as_str();
    let spans = || line.ranges.iter().map(|span| (span.start as usize, span.end as usize));
    let words: BTreeSet<_> =
        spans().filter_map(|(a, b)| text.get(a..b)).map(str::to_lowercase).collect();
    let is_word = |at: usize| {
        text.as_bytes().get(at).is_some_and(|c| c.is_ascii_alphanumeric() || *c == b'_')
    };
    let is_code = !ASIDES.iter().any(|start| text.trim_start().starts_with(start));
    (words.len(), is_code, spans().any(|(a, b)| !is_word(a.wrapping_sub(1)) && !is_word(b)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(number: u64, text: &str) -> Line {
        let ranges =
            text.match_indices("lock").map(|(at, _)| Span { start: at as u32, end: at as u32 + 4 });
        Line { number, text: text.into(), ranges: ranges.collect(), cut: false }
    }

    #[test]
    fn best_runs_prefer_definition_then_whole_words_in_code() {
        let texts = [(1, "use lock;"), (3, "clock()"), (5, "lock()"), (8, "fn lock() {"), (9, "}")];
        let lines = texts.map(|(number, text)| line(number, text)).to_vec();
        let file =
            FileMatch { lines, definition_line: 8, num_matched_lines: 4, ..Default::default() };
        let runs = best_runs(&file, 3, 1);
        assert_eq!(runs.iter().flatten().map(|it| it.number).collect::<Vec<_>>(), [8, 9, 5, 3]);
        assert_eq!(num_left(&file, &runs), 1);
    }

    #[test]
    fn long_line_is_truncated_around_its_match() {
        let long = line(1, &format!("{0}lock{0}lock", "é".repeat(100)));
        assert_eq!(shortened(&long, 12), line(1, "…éélockéé…"));
        assert_eq!(shortened(&line(1, "a long lock"), 12), line(1, "a long lock"));
    }
}
