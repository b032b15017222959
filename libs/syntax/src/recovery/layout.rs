//! Splits a text into declarations by its indentation, without a grammar.

use std::ops::Range;

/// Words that continue or close the declaration of an earlier line.
const CONTINUATIONS: &[&str] = &[
    "after",
    "catch",
    "constructor",
    "do",
    "done",
    "elif",
    "else",
    "elseif",
    "elsif",
    "end",
    "ensure",
    "esac",
    "except",
    "extends",
    "fi",
    "finally",
    "implements",
    "permits",
    "rescue",
    "then",
    "throws",
    "until",
    "when",
    "where",
    "with",
];

/// A line that is not blank.
#[derive(Debug)]
pub(super) struct Line {
    /// The line's bytes, including the line feed.
    range: Range<usize>,
    /// `None` if the indentation means nothing, as in a comment, a string or a directive.
    indent: Option<usize>,
    can_begin: bool,
    /// Whether the line starts with `)`, and so may end a list of parameters.
    ends_parameters: bool,
}

/// Returns the lines of a text. `is_prose` checks whether an offset is in a comment or a string.
pub(super) fn lines(text: &[u8], is_prose: impl Fn(usize) -> bool) -> Vec<Line> {
    let (mut lines, mut start) = (Vec::new(), 0);
    for line in text.split_inclusive(|byte| *byte == b'\n') {
        let range = start..start + line.len();
        start = range.end;
        let code = line.trim_ascii_start();
        let Some(first) = code.first() else { continue };
        let indent = line.len() - code.len();
        let word = code.split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_').next();
        let is_continuation = b")]}{>.,|&=:?+*".contains(first)
            || (CONTINUATIONS.iter().any(|known| word == Some(known.as_bytes()))
                && !code.starts_with(b"constructor("));
        // After a missing quote, the parser does not recognise comments.
        let is_comment = matches!(code, [b'#', ..] | [b'/', b'/' | b'*', ..]);
        let indent = (!is_comment && !is_prose(range.start + indent)).then_some(indent);
        let (can_begin, ends_parameters) = (!is_continuation, *first == b')');
        lines.push(Line { range, indent, can_begin, ends_parameters });
    }
    lines
}

/// Returns the byte range from the first to the last of `lines`.
pub(super) fn span(lines: &[Line]) -> Range<usize> {
    lines.first().zip(lines.last()).map_or(0..0, |(first, last)| first.range.start..last.range.end)
}

/// Returns the byte range of `lines`, without the comments at their end.
pub(super) fn code_span(lines: &[Line]) -> Range<usize> {
    span(&lines[..lines.iter().rposition(|line| line.indent.is_some()).map_or(0, |last| last + 1)])
}

/// Splits lines at each declaration that has the least indentation. Also returns the number of
/// lines before the first declaration.
pub(super) fn declarations<'a>(lines: &'a [Line], text: &[u8]) -> (usize, Vec<&'a [Line]>) {
    let least = lines.iter().filter(|line| line.can_begin).filter_map(|line| line.indent).min();
    let (mut starts, mut is_annotated) = (Vec::new(), false);
    for (number, line) in lines.iter().enumerate() {
        if let Some(indent) = line.indent.filter(|_| line.can_begin && line.indent == least) {
            starts.extend((!is_annotated).then_some(number));
            is_annotated = matches!(text[line.range.start + indent], b'@' | b'[');
        }
    }
    let ends = starts.iter().copied().skip(1).chain([lines.len()]);
    let each = starts.iter().zip(ends).map(|(start, end)| &lines[*start..end]).collect();
    (starts.first().copied().unwrap_or(lines.len()), each)
}

/// Returns the position of a declaration's body: its longest run of indented lines, preferably one
/// that is not a list of parameters.
pub(super) fn body(lines: &[Line]) -> Option<Range<usize>> {
    let outer = lines.first()?.indent;
    let edges =
        (0..lines.len()).filter(|at| lines[*at].indent.is_some() && lines[*at].indent <= outer);
    let edges: Vec<usize> = edges.chain([lines.len()]).collect();
    let runs = edges.windows(2).map(|pair| pair[0] + 1..pair[1]);
    runs.filter(|run| lines[run.clone()].iter().any(|line| line.indent.is_some()))
        .max_by_key(|run| (lines.get(run.end).is_none_or(|end| !end.ends_parameters), run.len()))
}
