//! Finds definitions in linear time, for languages whose grammars would take too long to build.

pub(crate) mod perl;
mod perl_tokens;
pub(crate) mod sql;
mod sql_tokens;

use std::ops::Range;

/// The approximate cost of scanning.
pub(crate) const NANOS_PER_BYTE: u64 = 10;

/// A token other than a comment.
#[derive(Debug, Clone)]
struct Token {
    kind: TokenKind,
    /// The token's bytes, without any quotes.
    range: Range<usize>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TokenKind {
    /// A keyword, name or number.
    Word,
    /// A quoted name in SQL, or a variable without its sigil in Perl.
    Name,
    String,
    Punctuation(u8),
}

fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_' || !byte.is_ascii()
}

/// Returns the offset of the first byte from `at` that does not satisfy `is_skipped`.
fn skip(text: &[u8], at: usize, is_skipped: impl Fn(u8) -> bool) -> usize {
    at + text.get(at..).unwrap_or_default().iter().take_while(|byte| is_skipped(**byte)).count()
}

fn line_end(text: &[u8], at: usize) -> usize {
    memchr::memchr(b'\n', &text[at..]).map_or(text.len(), |len| at + len)
}

fn is_line_start(text: &[u8], at: usize) -> bool {
    at == 0 || text[at - 1] == b'\n'
}

/// Returns the offset after the byte order mark, if there is one.
fn text_start(text: &[u8]) -> usize {
    if text.starts_with(b"\xef\xbb\xbf") { 3 } else { 0 }
}
