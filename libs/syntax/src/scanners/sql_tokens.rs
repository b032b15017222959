//! Splits SQL of any common dialect into tokens.

use memchr::memmem;

use super::{Token, TokenKind, is_line_start, is_word_byte, line_end, skip, text_start};
use crate::comments_and_strings::Mark;

/// Returns the tokens, and the comments and strings. PostgreSQL's `$tag$` becomes the token `$`, and
/// the text that it encloses is read as code, because it is usually the body of a function.
pub(super) fn tokenise(text: &[u8]) -> (Vec<Token>, Vec<Mark>) {
    // Only MySQL quotes names with backticks, and only MySQL has escapes in every string.
    let is_mysql = memmem::find(text, b" `").is_some();
    let (mut tokens, mut marks) = (Vec::new(), Vec::new());
    // The end of the current dollar-quoted body, which no token may cross, and of its closing tag.
    let mut body: Option<(usize, usize)> = None;
    let (mut at, mut are_tags_closed) = (text_start(text), true);
    while at < text.len() {
        if let Some((end, after)) = body.take_if(|(end, _)| at >= *end) {
            tokens.push(Token { kind: TokenKind::Punctuation(b'$'), range: end..after });
            at = after;
            continue;
        }
        let (start, code) = (at, &text[..body.map_or(text.len(), |(end, _)| end)]);
        let (kind, end) = read(code, start, is_mysql);
        at = end;
        if code[start] == b'$' && body.is_none() && are_tags_closed {
            let tag = &text[start..text.len().min(skip(text, start + 1, is_word_byte) + 1)];
            if tag.len() > 1 && tag.ends_with(b"$") && !is_delimiter(text, start, &tokens) {
                at = start + tag.len();
                body = memmem::find(&text[at..], tag).map(|len| (at + len, at + len + tag.len()));
                are_tags_closed = body.is_some();
            }
        }
        match kind {
            None if code[start].is_ascii_whitespace() => {}
            None | Some(TokenKind::String) => marks.push(Mark { range: start..at, is_text: true }),
            Some(_) => {}
        }
        let range = if kind == Some(TokenKind::Name) { start + 1..at - 1 } else { start..at };
        tokens.extend(kind.map(|kind| Token { kind, range }));
    }
    (tokens, marks)
}

/// Checks whether a `$$` ends a statement, as it does after MySQL's `DELIMITER $$`.
fn is_delimiter(text: &[u8], at: usize, tokens: &[Token]) -> bool {
    let before = tokens.last().map_or(&[][..], |token| &text[token.range.clone()]);
    let is_after = |word: &[u8]| before.eq_ignore_ascii_case(word);
    text[at..].starts_with(b"$$") && (is_after(b"delimiter") || is_after(b"end") || is_after(b";"))
}

/// Returns the kind and the end of the token at `at`. White space and comments have no kind.
fn read(text: &[u8], at: usize, is_mysql: bool) -> (Option<TokenKind>, usize) {
    match text[at..] {
        [b'-', b'-', ..] => (None, line_end(text, at)),
        [b'#', b' ' | b'#', ..] if is_mysql || is_line_start(text, at) => {
            (None, line_end(text, at))
        }
        [b'/', b'*', ..] => (None, closed_by(text, at + 2, b"*/", false)),
        [b'\'', ..] => {
            let has_escapes =
                is_mysql || text[..at].ends_with(b" E") || text[..at].ends_with(b"(E");
            (Some(TokenKind::String), closed_by(text, at + 1, b"'", has_escapes))
        }
        [open @ (b'"' | b'`' | b'['), ..] => {
            let close = if open == b'[' { b']' } else { open };
            let end = skip(text, at + 1, |byte| ![open, close, b'\n'].contains(&byte));
            if text.get(end) == Some(&close) && end > at + 1 {
                (Some(TokenKind::Name), end + 1)
            } else {
                (Some(TokenKind::Punctuation(open)), at + 1)
            }
        }
        [first, ..] if is_word_byte(first) => {
            let mut end = skip(text, at, is_word_byte);
            while matches!(text[end..], [b'$' | b'#', next, ..] if is_word_byte(next)) {
                end = skip(text, end + 1, is_word_byte);
            }
            (Some(TokenKind::Word), end)
        }
        [first, ..] if !first.is_ascii_whitespace() => {
            (Some(TokenKind::Punctuation(first)), at + 1)
        }
        _ => (None, skip(text, at, |byte| byte.is_ascii_whitespace())),
    }
}

/// Returns the offset after `close`. A string also ends before a line that starts with `CREATE`, so
/// that a missing quote does not hide the statements after it.
fn closed_by(text: &[u8], mut at: usize, close: &[u8], has_escapes: bool) -> usize {
    while at < text.len() {
        if text[at..].starts_with(close) {
            return at + close.len();
        }
        let is_create = |next: &[u8]| next.eq_ignore_ascii_case(b"\ncreate ");
        if close == b"'" && text.get(at..at + 8).is_some_and(is_create) {
            return at;
        }
        at += if has_escapes && text[at] == b'\\' { 2 } else { 1 };
    }
    text.len()
}
