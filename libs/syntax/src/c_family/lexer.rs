//! Splits a text into tokens, and finds its macros, comments and strings.

use std::ops::Range;

use memchr::{memchr, memchr_iter, memmem};

use super::conditionals::Conditionals;
use super::tokens::{ARROW, NUMBER, OPERATOR, SCOPE, STRING, Token, WORD};
use super::words::is_word_byte;
use crate::comments_and_strings::Mark;

const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// The limit that C++ sets for the delimiter of a raw string.
const MAX_DELIMITER_BYTES: usize = 16;

#[derive(Default)]
pub(super) struct Lexed {
    /// The tokens outside directives.
    pub tokens: Vec<Token>,
    /// The name of each macro, and the offset at which its definition ends.
    pub macros: Vec<(Range<usize>, usize)>,
    pub marks: Vec<Mark>,
}

pub(super) fn lex(text: &[u8]) -> Lexed {
    let (mut lexer, mut at) = Lexer::start(text);
    while let Some(&byte) = text.get(at) {
        if byte <= b' ' || byte == b'\\' {
            at += 1;
        } else if byte == b'#' {
            at = lexer.directive(at);
        } else if let Some(end) = lexer.comment(at) {
            at = end;
        } else {
            let (kind, end) = lexer.token(at);
            lexer.found.tokens.push(Token { kind, start: at as u32, end: end as u32, span: 0 });
            at = end;
        }
    }
    lexer.found
}

/// Splits C or C++ into identifiers, literals and single bytes of punctuation, including those in
/// directives and in every branch of a conditional.
///
/// Calls `report` with the range of each token, and with whether it is the first on its line. A
/// backslash joins lines.
pub fn for_each_c_token(text: &[u8], report: &mut dyn FnMut(Range<usize>, bool)) {
    let (mut lexer, mut at) = Lexer::start(text);
    let mut starts_line = true;
    loop {
        let start = lexer.blanks(at);
        let Some(byte) = text.get(start) else { return };
        at = match lexer.token(start) {
            (WORD | NUMBER | STRING, end) => end,
            _ => start + 1,
        };
        if byte.is_ascii_whitespace() {
            starts_line |= *byte == b'\n';
        } else {
            report(start..at, std::mem::take(&mut starts_line));
        }
    }
}

/// Its methods take the offset at which something starts, and return the offset of its end.
struct Lexer<'a> {
    text: &'a [u8],
    found: Lexed,
    conditionals: Conditionals,
}

impl<'a> Lexer<'a> {
    /// Returns a lexer, and the offset after the byte order mark.
    fn start(text: &'a [u8]) -> (Self, usize) {
        let at = if text.starts_with(BYTE_ORDER_MARK) { BYTE_ORDER_MARK.len() } else { 0 };
        (Self { text, found: Lexed::default(), conditionals: Conditionals::default() }, at)
    }

    /// Returns the kind and the end of a token.
    #[inline(always)]
    fn token(&mut self, start: usize) -> (u8, usize) {
        let byte = self.text[start];
        if byte.is_ascii_digit() {
            return (NUMBER, self.number(start));
        }
        if is_word_byte(byte) {
            let end = self.word(start);
            let is_before_quote = matches!(self.text.get(end), Some(b'"' | b'\''));
            return if is_before_quote { self.prefixed(start, end) } else { (WORD, end) };
        }
        match (byte, self.text.get(start + 1)) {
            (b'"' | b'\'', _) => (STRING, self.mark(start, self.quoted(start, byte))),
            (b':', Some(b':')) => (SCOPE, start + 2),
            (b'-', Some(b'>')) => (ARROW, start + 2),
            (b'<', Some(b'<')) | (b'<' | b'>' | b'=' | b'!', Some(b'=')) => (OPERATOR, start + 2),
            _ => (byte, start + 1),
        }
    }

    fn word(&self, start: usize) -> usize {
        let rest = &self.text[start..];
        start + rest.iter().position(|byte| !is_word_byte(*byte)).unwrap_or(rest.len())
    }

    /// Reads a number, including digit separators as in `1'000`.
    fn number(&self, start: usize) -> usize {
        let mut end = self.word(start);
        while matches!(self.text[end..], [b'\'', digit, ..] if digit.is_ascii_hexdigit()) {
            end = self.word(end + 1);
        }
        end
    }

    /// Reads a word that ends at a quote. It may be the prefix of a literal, as in `L"a"`.
    fn prefixed(&mut self, start: usize, quote: usize) -> (u8, usize) {
        let raw_end = match &self.text[start..quote] {
            b"L" | b"u" | b"U" | b"u8" => None,
            b"R" | b"LR" | b"uR" | b"UR" | b"u8R" => self.raw_string(quote),
            _ => return (WORD, quote),
        };
        let end = raw_end.unwrap_or_else(|| self.quoted(quote, self.text[quote]));
        (STRING, self.mark(start, end))
    }

    fn raw_string(&self, quote: usize) -> Option<usize> {
        let rest = self.text[quote..].strip_prefix(b"\"")?;
        let is_end = |byte: &u8| matches!(byte, b'(' | b'"' | ..=b' ');
        let len = rest.iter().take(MAX_DELIMITER_BYTES + 1).position(is_end)?;
        let closing = (rest[len] == b'(').then(|| [b")", &rest[..len], b"\""].concat())?;
        Some(quote + 1 + memmem::find(rest, &closing).map_or(rest.len(), |at| at + closing.len()))
    }

    /// Reads up to the `closing` quote, or to the end of the line if that comes first.
    fn quoted(&self, start: usize, closing: u8) -> usize {
        let mut at = start + 1;
        loop {
            match self.text[at..] {
                [] | [b'\n', ..] => return at,
                [b'\\', b'\r', b'\n', ..] => at += 3,
                [b'\\', _, ..] => at += 2,
                [byte, ..] if byte == closing => return at + 1,
                _ => at += 1,
            }
        }
    }

    /// Reads a comment, if one starts here.
    #[inline(always)]
    fn comment(&mut self, start: usize) -> Option<usize> {
        let end = match &self.text[start..] {
            [b'/', b'*', rest @ ..] => {
                let slash = memchr_iter(b'/', rest).find(|at| rest[..*at].ends_with(b"*"));
                start + 2 + slash.map_or(rest.len(), |at| at + 1)
            }
            [b'/', b'/', ..] => self.line(start),
            _ => return None,
        };
        Some(self.mark(start, end))
    }

    /// Reads up to the first line break that does not follow a backslash.
    fn line(&self, mut at: usize) -> usize {
        while let Some(len) = memchr(b'\n', &self.text[at..]) {
            if !matches!(self.text[at..at + len], [.., b'\\'] | [.., b'\\', b'\r']) {
                return at + len;
            }
            at += len + 1;
        }
        self.text.len()
    }

    fn directive(&mut self, start: usize) -> usize {
        let text = self.text;
        let command = self.next_word(start + 1);
        let mut at = self.blanks(command.end);
        let (command, argument) = (&text[command], at..self.word(at));
        if matches!(command, b"include" | b"include_next" | b"import")
            && text[at..].starts_with(b"<")
        {
            at = self.mark(at, self.quoted(at, b'>'));
        } else if command == b"define" {
            at = argument.end;
        }
        at = self.blanks(at);
        while text.get(at).is_some_and(|byte| *byte != b'\n') {
            let (_, end) = self.token(at);
            at = self.blanks(end);
        }
        if command == b"define" {
            self.found.macros.push((argument, text.len().min(at + 1)));
        } else {
            self.conditionals.directive(command, &text[argument], &mut self.found.tokens);
        }
        at
    }

    fn next_word(&mut self, at: usize) -> Range<usize> {
        let start = self.blanks(at);
        start..self.word(start)
    }

    /// Reads the white space, line continuations and comments within a directive.
    fn blanks(&mut self, mut at: usize) -> usize {
        loop {
            at = match self.text[at..] {
                [b' ' | b'\t' | b'\r', ..] => at + 1,
                [b'\\', b'\n', ..] => at + 2,
                [b'\\', b'\r', b'\n', ..] => at + 3,
                _ => match self.comment(at) {
                    Some(end) => end,
                    None => return at,
                },
            };
        }
    }

    /// Records a comment or string, and returns its end.
    fn mark(&mut self, start: usize, end: usize) -> usize {
        self.found.marks.push(Mark { range: start..end, is_text: true });
        end
    }
}
