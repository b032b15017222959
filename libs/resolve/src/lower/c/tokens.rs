//! Splits C and C++ into the tokens that are needed to find directives and macros.

use crate::model::Span;

/// An identifier, a literal or one byte of punctuation.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Token<'s> {
    pub text: &'s str,
    pub span: Span,
    /// No other token precedes it on its line. A backslash joins lines.
    pub starts_line: bool,
}

impl Token<'_> {
    pub(super) fn is_word(self) -> bool {
        self.text.bytes().next().is_some_and(|byte| is_word_byte(byte) && !byte.is_ascii_digit())
    }
}

fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_' || byte >= 0x80
}

pub(super) fn tokens(text: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let (mut at, mut starts_line) = (text.len() - text.trim_start_matches('\u{feff}').len(), true);
    while at < text.len() {
        let rest = &text[at..];
        let through = |end: &str, from: usize| {
            rest[from..].find(end).map_or(rest.len(), |found| from + found + end.len())
        };
        let (len, is_token) = match rest.as_bytes() {
            [b'/', b'/', ..] => (rest.find('\n').unwrap_or(rest.len()), false),
            [b'/', b'*', ..] => (through("*/", 2), false),
            [b'\\', b'\n', ..] => (2, false),
            [b'\\', b'\r', b'\n', ..] => (3, false),
            [b'R', b'"', ..] => {
                let delimiter = rest[2..].bytes().take(16).position(|byte| byte == b'(');
                (through(&format!("){}\"", &rest[2..2 + delimiter.unwrap_or(0)]), 2), true)
            }
            [b'"' | b'\'', ..] => (quoted_len(rest.as_bytes()), true),
            [byte, ..] if is_word_byte(*byte) => {
                let is_part =
                    |next: &u8| is_word_byte(*next) || byte.is_ascii_digit() && *next == b'\'';
                (rest.bytes().take_while(is_part).count(), true)
            }
            bytes => (1, !bytes[0].is_ascii_whitespace()),
        };
        if is_token {
            tokens.push(Token { text: &rest[..len], span: Span::new(at..at + len), starts_line });
        }
        starts_line = !is_token && (starts_line || rest.starts_with('\n'));
        at += len;
    }
    tokens
}

/// Returns the length of a string or character literal, which ends with its line at the latest.
fn quoted_len(text: &[u8]) -> usize {
    let mut at = 1;
    while at < text.len() && text[at] != b'\n' {
        if text[at] == text[0] {
            return at + 1;
        }
        at += if text[at] == b'\\' { 2 } else { 1 };
    }
    at.min(text.len())
}
