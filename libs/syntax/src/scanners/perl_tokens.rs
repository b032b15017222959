//! Splits Perl into tokens. Only Perl can tell a regex from a division in every case, so this guesses
//! from the previous token, and limits the effect of a wrong guess to one subroutine.

use std::ops::Range;

use super::TokenKind::{Name, Punctuation, String, Word};
use super::{Token, TokenKind, is_line_start, is_word_byte, line_end, skip, text_start};
use crate::comments_and_strings::Mark;

/// Words after which `/` begins a regex.
const BEFORE_TERM: &[&[u8]] = &[
    b"and", b"grep", b"if", b"map", b"not", b"or", b"return", b"split", b"unless", b"until",
    b"when", b"while",
];

/// Returns the tokens, and the comments, documentation and strings.
pub(super) fn tokenise(text: &[u8]) -> (Vec<Token>, Vec<Mark>) {
    let (tokens, marks, heredocs) = (Vec::new(), Vec::new(), Vec::new());
    let mut lexer = Lexer { text, at: text_start(text), tokens, marks, heredocs };
    while lexer.at < text.len() {
        lexer.step();
    }
    (lexer.tokens, lexer.marks)
}

struct Lexer<'a> {
    text: &'a [u8],
    at: usize,
    tokens: Vec<Token>,
    marks: Vec<Mark>,
    /// The terminators of the here-documents that begin after the current line.
    heredocs: Vec<Range<usize>>,
}

impl Lexer<'_> {
    fn step(&mut self) {
        let (text, at) = (self.text, self.at);
        match text[at..] {
            [b'\n', ..] => {
                self.at += 1;
                for name in std::mem::take(&mut self.heredocs) {
                    self.skip_lines(|line| line.trim_ascii() == text[name.clone()].trim_ascii());
                }
            }
            [b'=', b'a'..=b'z', ..] if is_line_start(text, at) => {
                self.skip_lines(|line| line.starts_with(b"=cut"));
            }
            [b'#', ..] => self.skip_text(line_end(text, at)),
            [b'"' | b'\'' | b'`', ..] => self.quoted(1, text[at] != b'\''),
            [b'/', ..] if self.expects_term() => self.regex(1),
            [b'/', b'/', ..] => self.push(Punctuation(b'/'), at..at + 2),
            [b'<', b'<', ..] if self.heredoc() => {}
            [b'$', b'#', next, ..] if is_word_byte(next) => {
                self.push(Name, at + 2..self.name_end(at + 2))
            }
            [b'$' | b'@' | b'%', next, ..] if is_word_byte(next) => {
                self.push(Name, at + 1..self.name_end(at + 1))
            }
            [b'$', b'#' | b'"' | b'\'' | b'`' | b'/', ..] | [b'*', b'"', ..] => {
                self.push(Name, at + 1..at + 2)
            }
            [first, ..] if is_word_byte(first) => self.word(),
            [first, ..] if !first.is_ascii_whitespace() => {
                self.push(Punctuation(first), at..at + 1)
            }
            _ => self.at += 1,
        }
    }

    fn word(&mut self) {
        let (text, range) = (self.text, self.at..self.name_end(self.at));
        let (num_parts, interpolates) = match &text[range.clone()] {
            b"__END__" | b"__DATA__" if is_line_start(text, range.start) => {
                return self.skip_text(text.len());
            }
            b"q" | b"qw" => (1, false),
            b"qq" | b"qx" | b"qr" | b"m" => (1, true),
            b"s" | b"tr" | b"y" => (2, true),
            _ => return self.push(Word, range),
        };
        let open = skip(text, range.end, |byte| byte.is_ascii_whitespace());
        let is_name = matches!(text[open..], [] | [b'=', b'>', ..] | [b';' | b')' | b'}', ..])
            || is_word_byte(text[open])
            || (matches!(text[open], b'#' | b',') && open > range.end)
            || matches!(text[..range.start], [.., b'-', b'>'] | [.., b'-' | b'&' | b'*'])
            || self.tokens.last().is_some_and(|last| &text[last.range.clone()] == b"sub");
        let is_regex = interpolates && !matches!(&text[range.clone()], b"qq" | b"qx");
        self.push(Word, range);
        if !is_name {
            self.at = open;
            if is_regex { self.regex(num_parts) } else { self.quoted(num_parts, interpolates) }
        }
    }

    fn regex(&mut self, num_parts: usize) {
        self.quoted(num_parts, true);
        self.at = skip(self.text, self.at, |flag| flag.is_ascii_lowercase());
    }

    /// Reads the quoted parts that begin at the current byte, such as the two in `s{a}{b}`.
    fn quoted(&mut self, num_parts: usize, interpolates: bool) {
        let (text, start) = (self.text, self.at);
        let mut end = closing_quote(text, start);
        if num_parts == 2 && end < text.len() && text[end] != b'\n' {
            let is_paired = text[end] != text[start];
            let next = skip(text, end + 1, |byte| byte.is_ascii_whitespace());
            end = closing_quote(text, if is_paired { next } else { end });
        }
        self.tokens.push(Token { kind: String, range: start + 1..end });
        self.skip_text(text.len().min(end + 1));
        for at in (start + 1..end).filter(|_| interpolates) {
            if matches!(text[at], b'$' | b'@') && text[at - 1] != b'\\' {
                let name = at + 1 + usize::from(text.get(at + 1) == Some(&b'{'));
                let range = name..self.name_end(name).min(end);
                self.marks.extend((!range.is_empty()).then_some(Mark { range, is_text: false }));
            }
        }
    }

    /// Reads `<<END` or `<<~"END"`. Returns false for a shift operator.
    fn heredoc(&mut self) -> bool {
        let text = self.text;
        let start = self.at + 2 + usize::from(text.get(self.at + 2) == Some(&b'~'));
        let quote = skip(text, start, |byte| byte == b' ');
        let (name, end) = match (text.get(start), text.get(quote)) {
            (_, Some(&open @ (b'"' | b'\''))) => {
                let end = skip(text, quote + 1, |byte| byte != open && byte != b'\n');
                (quote + 1..end, text.len().min(end + 1))
            }
            (Some(b'A'..=b'Z' | b'a'..=b'z' | b'_'), _) => {
                let end = skip(text, start, is_word_byte);
                (start..end, end)
            }
            _ => return false,
        };
        self.heredocs.push(name);
        self.push(String, end..end);
        true
    }

    fn expects_term(&self) -> bool {
        self.tokens.last().is_none_or(|last| match last.kind {
            Word => BEFORE_TERM.contains(&&self.text[last.range.clone()]),
            Punctuation(byte) => !b")]}<".contains(&byte),
            Name | String => false,
        })
    }

    /// Returns the end of a name, which may be qualified.
    fn name_end(&self, start: usize) -> usize {
        let mut end = skip(self.text, start, is_word_byte);
        while matches!(self.text.get(end..), Some([b':', b':', next, ..]) if is_word_byte(*next)) {
            end = skip(self.text, end + 2, is_word_byte);
        }
        end
    }

    /// Marks lines as text, up to and including the one that satisfies `is_last`.
    fn skip_lines(&mut self, is_last: impl Fn(&[u8]) -> bool) {
        let mut end = self.at;
        for line in self.text[self.at..].split_inclusive(|byte| *byte == b'\n') {
            end += line.len();
            if is_last(line) {
                break;
            }
        }
        self.skip_text(end);
    }

    fn skip_text(&mut self, end: usize) {
        self.marks.push(Mark { range: self.at..end, is_text: true });
        self.at = end;
    }

    fn push(&mut self, kind: TokenKind, range: Range<usize>) {
        self.at = range.end;
        self.tokens.push(Token { kind, range });
    }
}

/// Returns the offset of the quote that closes the one at `start`. The text also ends before a line
/// that starts with `sub`, so that a missing quote does not hide the subroutines after it.
fn closing_quote(text: &[u8], start: usize) -> usize {
    let Some(&open) = text.get(start) else { return text.len() };
    let close = b"([{<".iter().position(|byte| *byte == open).map_or(open, |at| b")]}>"[at]);
    let (mut at, mut depth) = (start + 1, 0usize);
    while let Some(&byte) = text.get(at) {
        match byte {
            b'\\' => at += 1,
            b'\n' if text[at..].starts_with(b"\nsub ") => return at,
            _ if byte == close && depth == 0 => return at,
            _ if byte == close => depth -= 1,
            _ if byte == open => depth += 1,
            _ => {}
        }
        at += 1;
    }
    text.len()
}
