//! Finds the comments and strings in a file's result lines, from the ranges that the segment stores.

use super::{document::Document, snippets::ShownLine};
use crate::Result;
use ax_proto::search::Prose;
use ax_syntax::{SnippetLexer, Token, TokenKind};

/// Returns `None` if the document has not been parsed.
pub(super) fn in_lines(document: &Document<'_, '_>, lines: &[ShownLine]) -> Result<Option<Prose>> {
    let (docs, text) = (&document.segment.docs, document.text);
    let language = ax_syntax::find_language(docs.strings.language(docs.language(document.doc)));
    let (Some(lexer), Some(last)) = (language.and_then(SnippetLexer::new), lines.last()) else {
        return Ok(None);
    };
    let Some(marks) = document.segment.marks.of(document.doc)? else { return Ok(None) };
    let (mut ranges, mut tokens, mut parts) = (marks.prose(), Vec::<Token>::new(), Vec::new());
    for ShownLine { number, range: line, is_verbatim } in lines {
        if !is_verbatim {
            parts.extend([*number, 0, u32::MAX, 0]);
            continue;
        }
        ranges = &ranges[ranges.partition_point(|range| range.end as usize <= line.start)..];
        while let Some((range, rest)) =
            ranges.split_first().filter(|(range, _)| (range.start as usize) < line.end)
        {
            lexer.split_prose(
                text,
                range.start as usize..range.end as usize,
                last.range.end,
                &mut tokens,
            );
            ranges = rest;
        }
        let first = tokens.partition_point(|(range, _)| range.end <= line.start);
        for (range, kind) in tokens[first..].iter().take_while(|(range, _)| range.start < line.end)
        {
            let [start, end] = [range.start, range.end]
                .map(|at| (at.clamp(line.start, line.end) - line.start) as u32);
            parts.extend([*number, start, end, if *kind == TokenKind::Comment { 1 } else { 2 }]);
        }
    }
    Ok(Some(Prose { parts }))
}
