//! Strips the parts of a C file that the parser does not need: comments, macros, simple statements,
//! and function bodies and initialisers that define nothing. These make up most of the text, and
//! finding them is twenty times faster than parsing them.

mod statement;
#[cfg(test)]
mod tests;

use crate::{Kind, comments_and_strings::Mark};
use statement::{Statement, Token};
use std::ops::Range;

/// The stripped text, and the definitions and marks found while stripping it.
#[derive(Debug, Default)]
pub(crate) struct Skeleton {
    /// The remaining text, with one space in place of each removed part.
    pub text: Vec<u8>,
    /// The offset just after each removed part, in the skeleton and in the original text.
    resumptions: Vec<(usize, usize)>,
    /// The removed definitions, with byte ranges in the original text.
    pub plain: Vec<Plain>,
    /// All comments and strings, with byte ranges in the original text.
    pub marks: Vec<Mark>,
}

/// A definition simple enough to recognise without the parser.
#[derive(Debug)]
pub(crate) struct Plain {
    pub kind: Kind,
    pub name: Range<usize>,
    pub whole: Range<usize>,
}

impl Skeleton {
    pub(crate) fn of(text: &[u8]) -> Self {
        let mut reader = Reader { text, may_be_plain: true, ..Reader::default() };
        reader.read();
        let Reader { mut found, cuts, .. } = reader;
        let mut at = 0;
        for cut in cuts {
            found.text.extend_from_slice(&text[at..cut.start]);
            found.text.push(b' ');
            found.resumptions.push((found.text.len(), cut.end));
            at = cut.end;
        }
        found.text.extend_from_slice(&text[at..]);
        found
    }

    /// Maps a byte range in the skeleton to the original text.
    pub(crate) fn in_whole(&self, bytes: &Range<usize>) -> Range<usize> {
        let place = |at: usize| {
            let before = &self.resumptions[..self.resumptions.partition_point(|it| it.0 <= at)];
            before.last().map_or(at, |(here, there)| there + (at - here))
        };
        let start = place(bytes.start);
        start..if bytes.is_empty() { start } else { place(bytes.end - 1) + 1 }
    }
}

#[derive(Default)]
struct Reader<'a> {
    text: &'a [u8],
    at: usize,
    found: Skeleton,
    /// The ranges to remove, in ascending order.
    cuts: Vec<Range<usize>>,
    /// The scope of each open brace, and the offset just after the brace.
    braces: Vec<(Scope, usize)>,
    /// The number of outermost open braces that enclose code the parser must see.
    num_kept: usize,
    /// For each open `#if`, the offset just after its enclosing brace, or 0 at the top level.
    conditions: Vec<usize>,
    /// The first byte of the most recent token.
    last: u8,
    /// Set after `struct`, `union` or `enum`, while a member list may still follow. Holds the depth
    /// of attribute parentheses.
    of_type: Option<usize>,
    is_of_enum: bool,
    is_after_attribute: bool,
    /// The tokens of the current statement, while it may still be simple.
    tokens: Vec<Token>,
    may_be_plain: bool,
    num_parentheses: usize,
    /// The header of the current function up to its opening brace, if the header is simple.
    function: Option<Plain>,
}

/// The kind of content between a pair of braces.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    /// The top level, or the inside of an `extern "C"` block.
    File,
    Members,
    Enumerators,
    Body,
    Initialiser,
    Other,
}

impl Reader<'_> {
    fn read(&mut self) {
        while let Some(&byte) = self.text.get(self.at) {
            let start = self.at;
            if byte.is_ascii_whitespace() {
                self.at += 1;
            } else if byte == b'#' {
                self.directive();
            } else if !self.comment() {
                let is_word = is_of_word(byte);
                if is_word {
                    self.word_of_code();
                }
                let is_token = is_word || self.literal() || self.punctuation(byte);
                if is_token && self.may_be_plain {
                    self.tokens.push(start..self.at);
                }
                self.last = byte;
            }
        }
    }

    fn word_of_code(&mut self) {
        let token = self.word();
        let word = &self.text[token.clone()];
        if self.last == b')' && self.scope() == Scope::File {
            self.end_macro_call(&token);
        }
        self.is_after_attribute = matches!(word, b"__attribute__" | b"__attribute" | b"__declspec");
        match word {
            b"struct" | b"union" | b"enum" if self.of_type.is_none() => {
                (self.of_type, self.is_of_enum) = (Some(0), word == b"enum");
            }
            b"typedef" => self.num_kept = self.braces.len(),
            _ => {}
        }
    }

    /// Consumes a punctuation byte. Returns whether it is part of a statement.
    fn punctuation(&mut self, byte: u8) -> bool {
        self.at += 1;
        let ends = if self.scope() == Scope::Enumerators { b',' } else { b';' };
        let is_end = byte == ends && self.num_parentheses == 0;
        match byte {
            b'{' => self.open_brace(),
            b'}' => self.close_brace(),
            b'(' => self.num_parentheses += 1,
            b')' => {
                self.may_be_plain &= self.num_parentheses > 0;
                self.num_parentheses = self.num_parentheses.saturating_sub(1);
            }
            _ if is_end => self.end_statement(),
            _ => {}
        }
        self.of_type = match (self.of_type, byte) {
            (Some(open), b'(') if open > 0 || self.is_after_attribute => Some(open + 1),
            (Some(open @ 1..), b')') => Some(open - 1),
            (_, b'{' | b'}' | b';') => None,
            (Some(1..), _) | (_, b':' | b'[' | b']') => self.of_type,
            _ => None,
        };
        !is_end && !matches!(byte, b'{' | b'}')
    }

    fn open_brace(&mut self) {
        let scope = match self.last {
            _ if self.of_type.is_some() && self.is_of_enum => Scope::Enumerators,
            _ if self.of_type.is_some() => Scope::Members,
            b')' => Scope::Body,
            b'=' => Scope::Initialiser,
            b'"' if self.scope() == Scope::File => Scope::File,
            _ => Scope::Other,
        };
        if self.scope() == Scope::File {
            self.function = self.plain(Kind::Function, Statement::function);
        }
        self.braces.push((scope, self.at));
        if self.of_type.is_some() {
            self.num_kept = self.braces.len();
        }
        self.begin_statement();
    }

    fn close_brace(&mut self) {
        let (scope, start) = self.braces.pop().unwrap_or((Scope::Other, 0));
        // If an `#if` opened inside the braces is still open, this brace is in only one of its
        // branches.
        let is_whole = self.conditions.last().is_none_or(|within| *within < start);
        let is_cut = matches!(scope, Scope::Body | Scope::Initialiser)
            && is_whole
            && self.braces.len() >= self.num_kept;
        self.num_kept =
            if is_whole { self.num_kept.min(self.braces.len()) } else { self.braces.len() };
        let is_in_file = self.scope() == Scope::File;
        match self.function.take_if(|_| is_in_file) {
            Some(head) if is_cut => self.add(Plain { whole: head.whole.start..self.at, ..head }),
            _ if is_cut => self.cut(start..self.at - 1),
            _ => {}
        }
        self.begin_statement();
        self.may_be_plain &= is_in_file && matches!(scope, Scope::Body | Scope::File);
    }

    /// Removes the statement that ends here, if it is simple.
    fn end_statement(&mut self) {
        let scope = self.scope();
        let found = match scope {
            Scope::Members => self.plain(Kind::Field, Statement::field),
            Scope::Enumerators => self.plain(Kind::Variant, Statement::enumerator),
            _ => None,
        };
        if let Some(found) = found {
            let start = found.whole.start;
            // An enumerator ends before its comma.
            let end =
                self.tokens.last().filter(|_| scope != Scope::Members).map_or(self.at, |it| it.end);
            self.found.plain.push(Plain { whole: start..end, ..found });
            self.cut(start..self.at);
        } else if scope == Scope::File
            && let Some(statement) = self.statement().filter(|it| it.defines_nothing())
        {
            self.cut(statement.tokens[0].start..self.at);
        }
        self.begin_statement();
    }

    /// Removes a macro call that has no semicolon, if `next` starts a new statement. The parser
    /// would otherwise miss that statement.
    fn end_macro_call(&mut self, next: &Token) {
        if let Some(call) = self.statement().and_then(|it| it.macro_call_before(next)) {
            let behind = self.cuts.split_off(self.cuts.partition_point(|it| it.start < call.end));
            self.cut(call);
            self.cuts.extend(behind);
            self.begin_statement();
        }
    }

    fn begin_statement(&mut self) {
        self.tokens.clear();
        self.num_parentheses = 0;
        self.may_be_plain =
            matches!(self.scope(), Scope::File | Scope::Members | Scope::Enumerators);
    }

    fn statement(&self) -> Option<Statement<'_>> {
        let is_plain = self.may_be_plain && self.num_parentheses == 0 && !self.tokens.is_empty();
        is_plain.then_some(Statement { text: self.text, tokens: &self.tokens })
    }

    /// Converts the current statement to a definition, if `name_of` finds a name in it.
    fn plain<'s>(
        &'s self,
        kind: Kind,
        name_of: fn(Statement<'s>) -> Option<&'s Token>,
    ) -> Option<Plain> {
        let name = name_of(self.statement()?)?.clone();
        Some(Plain { kind, name, whole: self.tokens[0].start..self.at })
    }

    fn add(&mut self, plain: Plain) {
        self.cut(plain.whole.clone());
        self.found.plain.push(plain);
    }

    fn scope(&self) -> Scope {
        self.braces.last().map_or(Scope::File, |it| it.0)
    }

    /// Consumes a preprocessor directive. Only conditional directives are left for the parser.
    fn directive(&mut self) {
        let start = self.at;
        self.at += 1;
        let command = &self.text[self.next_word()];
        let name = (command == b"define").then(|| self.next_word());
        let is_include = command.starts_with(b"include");
        while let Some(&byte) = self.text.get(self.at).filter(|byte| **byte != b'\n') {
            if byte == b'<' && is_include {
                self.enclosed(b'>');
            } else if byte.is_ascii_whitespace() {
                self.at += 1;
            } else if is_of_word(byte) {
                self.word();
            } else if !self.comment() && !self.literal() {
                self.step();
            }
        }
        if let Some(name) = name.filter(|name| !name.is_empty()) {
            let whole = start..self.text.len().min(self.at + 1);
            self.found.plain.push(Plain { kind: Kind::Macro, name, whole });
        }
        if command.starts_with(b"if") || command.starts_with(b"el") || command == b"endif" {
            self.condition(command);
        } else {
            self.cut(start..self.at);
        }
    }

    /// Tracks a conditional directive. If a branch does not end inside the braces it started in,
    /// the enclosing braces are left for the parser.
    fn condition(&mut self, command: &[u8]) {
        let within = self.braces.last().map_or(0, |it| it.1);
        self.may_be_plain &= self.tokens.is_empty();
        if command.starts_with(b"if") {
            return self.conditions.push(within);
        }
        if self.conditions.last() != Some(&within) {
            self.num_kept = self.braces.len();
        }
        self.conditions.pop_if(|_| command == b"endif");
    }

    /// Consumes the next word in a directive. Returns an empty range if something else comes next.
    fn next_word(&mut self) -> Range<usize> {
        loop {
            match self.text[self.at..] {
                [b' ' | b'\t', ..] | [b'\\', b'\n' | b'\r', ..] => self.step(),
                _ if self.comment() => {}
                _ => return self.word(),
            }
        }
    }

    /// Consumes an identifier, or a number including its digit separators.
    fn word(&mut self) -> Range<usize> {
        let (start, rest) = (self.at, &self.text[self.at..]);
        let is_number = rest.first().is_some_and(u8::is_ascii_digit);
        self.at +=
            rest.iter().take_while(|it| is_of_word(**it) || is_number && **it == b'\'').count();
        start..self.at
    }

    /// Consumes a comment, if one starts here.
    fn comment(&mut self) -> bool {
        let start = self.at;
        match &self.text[start..] {
            [b'/', b'*', rest @ ..] => {
                let is_end = |at: &usize| rest[..*at].ends_with(b"*");
                self.at += 2 + memchr::memchr_iter(b'/', rest)
                    .find(is_end)
                    .map_or(rest.len(), |at| at + 1);
            }
            [b'/', b'/', ..] => {
                while self.text.get(self.at).is_some_and(|byte| *byte != b'\n') {
                    self.step();
                }
            }
            _ => return false,
        }
        self.found.marks.push(Mark { range: start..self.at, is_text: true });
        self.cut(start..self.at);
        true
    }

    /// Consumes a string or character literal, if one starts here.
    fn literal(&mut self) -> bool {
        let quote = self.text[self.at];
        matches!(quote, b'"' | b'\'').then(|| self.enclosed(quote)).is_some()
    }

    /// Consumes text up to `end`, or to the end of the line if that comes first (as in `#error`
    /// text).
    fn enclosed(&mut self, end: u8) {
        let start = self.at;
        let prefix =
            self.text[..start].iter().rev().take(3).take_while(|it| is_of_word(**it)).count();
        let is_wide = matches!(&self.text[start - prefix..start], b"L" | b"u" | b"U" | b"u8");
        self.at += 1;
        while let Some(&byte) = self.text.get(self.at).filter(|byte| **byte != b'\n') {
            self.step();
            if byte == end {
                break;
            }
        }
        let start = if is_wide { start - prefix } else { start };
        self.found.marks.push(Mark { range: start..self.at, is_text: true });
    }

    /// Consumes one byte, or a backslash and the character it escapes.
    fn step(&mut self) {
        self.at += match self.text[self.at..] {
            [b'\\', b'\r', b'\n', ..] => 3,
            [b'\\', _, ..] => 2,
            _ => 1,
        };
    }

    /// Marks `bytes` for removal, replacing any cuts inside that range.
    fn cut(&mut self, bytes: Range<usize>) {
        while self.cuts.pop_if(|inner| inner.start >= bytes.start).is_some() {}
        if !bytes.is_empty() {
            self.cuts.push(bytes);
        }
    }
}

fn is_of_word(byte: u8) -> bool {
    static TABLE: [bool; 256] = {
        let (mut table, mut byte) = ([false; 256], 0);
        while byte < 256 {
            table[byte] = matches!(byte as u8, b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z' | b'_' | b'$' | 0x80..);
            byte += 1;
        }
        table
    };
    TABLE[usize::from(byte)]
}
