//! Finds the objects that SQL statements create, and the columns of tables.

use std::ops::Range;

use super::TokenKind::{Name, Punctuation, Word};
use super::{Token, is_line_start, sql_tokens::tokenise};
use crate::Kind;
use crate::matches::Matches;
use crate::nest::Found;

/// The words that may follow `CREATE`, by the kind of symbol that they define.
const OBJECTS: &[(&str, Kind)] = &[
    ("table view", Kind::Struct),
    ("function procedure proc aggregate trigger event", Kind::Function),
    ("type domain synonym", Kind::Type),
    ("schema database package", Kind::Module),
    ("index sequence", Kind::Variable),
];
/// The words that begin a constraint or an option where a column could be.
const CONSTRAINTS: &str = "check constraint exclude foreign like partition primary unique";
/// Maximum number of tokens between `CREATE` and the type of object, as in `OR REPLACE TEMP`.
const MAX_MODIFIERS: usize = 16;

pub(crate) fn scan(text: &[u8]) -> Matches {
    let (tokens, marks) = tokenise(text);
    let mut scanner = Scanner { text, tokens: &tokens, found: Vec::new() };
    let mut starts: Vec<_> = (0..tokens.len()).filter(|at| scanner.is_statement(*at)).collect();
    starts.push(tokens.len());
    for pair in starts.windows(2) {
        // Each statement is read on its own, so an error in one cannot affect the next.
        scanner.tokens = &tokens[pair[0]..pair[1]];
        if scanner.is(0, "create") {
            scanner.create()
        } else {
            scanner.alter_table()
        };
    }
    Matches { found: scanner.found, marks }
}

struct Scanner<'a> {
    text: &'a [u8],
    tokens: &'a [Token],
    found: Vec<Found>,
}

impl Scanner<'_> {
    fn is_statement(&self, at: usize) -> bool {
        (self.is(at, "create") && !self.is(at.wrapping_sub(1), "show grant revoke"))
            || (self.is(at, "alter") && self.is(at + 1, "table"))
    }

    fn create(&mut self) -> Option<()> {
        let is_modifier = |at: &usize| !self.is(*at, "on as to for") && !self.is_byte(*at, b';');
        let kind = |at| OBJECTS.iter().find(|(words, _)| self.is(at, words)).map(|it| (at, it.1));
        let (object, kind) = (1..MAX_MODIFIERS).take_while(is_modifier).find_map(kind)?;
        let (at, qualifier) = self.name(object + 1)?;
        let is_package = self.is(object, "package");
        let end = self.end(at, kind == Kind::Function || is_package);
        let kind = if self.is(at + 2, "enum") { Kind::Enum } else { kind };
        self.add(kind, at, 0..end, qualifier);
        let is_before_list = |at: &usize| self.is(object, "type") && self.is(*at, "as is object");
        let list = at + 1 + (at + 1..end).take_while(is_before_list).count();
        if self.is(object, "table view type") && self.is_byte(list, b'(') {
            self.columns(list + 1..end);
        } else if is_package {
            self.package_members(at + 1..end);
        }
        Some(())
    }

    fn alter_table(&mut self) -> Option<()> {
        let (table, _) = self.name(2)?;
        for at in table + 1..self.end(table, false) {
            let is_column = self.is(at + 1, "column");
            if self.is(at, "add") && (is_column || !self.is_constraint(at + 1)) {
                let (name, _) = self.name(at + 1 + usize::from(is_column))?;
                self.add(Kind::Field, name, at..name + 1, Some(table));
            }
        }
        Some(())
    }

    /// Adds the columns in a list, whose opening parenthesis is before `range`.
    fn columns(&mut self, range: Range<usize>) {
        let (mut start, mut depth) = (range.start, 0usize);
        for at in range.clone() {
            let is_last = at + 1 == range.end || (depth == 0 && self.is_byte(at, b')'));
            if is_last || (depth == 0 && self.is_byte(at, b',')) {
                if start < at && self.is_name(start) && !self.is_constraint(start) {
                    self.add(Kind::Field, start, start..at, None);
                } else if start + 1 < at && self.is(start, "key index") && self.is_name(start + 1) {
                    self.add(Kind::Variable, start + 1, start..at, None);
                }
                start = at + 1;
            }
            match self.tokens[at].kind {
                _ if is_last => return,
                Punctuation(b'(') => depth += 1,
                Punctuation(b')') => depth -= 1,
                _ => {}
            }
        }
    }

    fn package_members(&mut self, range: Range<usize>) {
        let is_member = |at: &usize| self.is(*at, "function procedure") && self.is_name(at + 1);
        let mut starts: Vec<_> = (range.start..range.end - 1).filter(is_member).collect();
        starts.push(range.end);
        for pair in starts.windows(2) {
            self.add(Kind::Function, pair[0] + 1, pair[0]..pair[1], None);
        }
    }

    /// Checks for a constraint. Words such as `key` and `period` are also names of columns.
    fn is_constraint(&self, at: usize) -> bool {
        let has_columns = |open| self.is_byte(open, b'(') && self.is_name(open + 1);
        self.is(at, CONSTRAINTS)
            || (self.is(at, "key index fulltext spatial")
                && (has_columns(at + 1) || has_columns(at + 2)))
            || (self.is(at, "fulltext spatial period") && self.is(at + 1, "key index for"))
    }

    /// Returns the last part of the qualified name at `at`, and the part before it.
    fn name(&self, mut at: usize) -> Option<(usize, Option<usize>)> {
        while self.is(at, "if not exists concurrently only body") && self.is_name(at + 1) {
            at += 1;
        }
        let mut qualifier = None;
        while self.is_byte(at + 1, b'.') {
            (qualifier, at) = (Some(at), at + 2);
        }
        (self.is_name(at) && !self.is(at, "on")).then_some((at, qualifier))
    }

    /// Returns the number of tokens in the statement. The body of a routine has statements of its
    /// own; unless it is quoted, it extends to its last `END`.
    fn end(&self, name: usize, is_routine: bool) -> usize {
        let (mut from, mut is_quoted) = (name, false);
        let is_block = |at| self.is(at, "begin is declare");
        for at in name..self.tokens.len() {
            match self.tokens[at].kind {
                Punctuation(b'$') => is_quoted = !is_quoted,
                Punctuation(b';') if !is_quoted && at >= from => return at + 1,
                Word if is_quoted => {}
                Word if self.is(at, "go")
                    && is_line_start(self.text, self.tokens[at].range.start) =>
                {
                    return at.max(name + 1);
                }
                Word if is_routine
                    && from == name
                    && (is_block(at) || self.is(at, "function procedure")) =>
                {
                    let last = (at..self.tokens.len()).rfind(|at| self.is(*at, "end"));
                    from = last.unwrap_or(at + 1);
                }
                _ => {}
            }
        }
        self.tokens.len()
    }

    /// Adds a definition. The arguments are positions of tokens.
    fn add(&mut self, kind: Kind, name: usize, whole: Range<usize>, container: Option<usize>) {
        let range = |at: usize| self.tokens[at].range.clone();
        let found =
            Found::new(kind, range(name), range(whole.start).start..range(whole.end - 1).end);
        // A container would turn a function into a method.
        let container = container.filter(|_| kind != Kind::Function).map(range);
        self.found.push(Found { container, ..found });
    }

    /// Checks whether a token is one of the keywords in `words`, which are separated by spaces.
    fn is(&self, at: usize, words: &str) -> bool {
        let token = self.tokens.get(at).filter(|token| token.kind == Word);
        let text = token.map(|token| &self.text[token.range.clone()]);
        text.is_some_and(|text| {
            words.split(' ').any(|word| text.eq_ignore_ascii_case(word.as_bytes()))
        })
    }

    fn is_byte(&self, at: usize, byte: u8) -> bool {
        self.tokens.get(at).is_some_and(|token| token.kind == Punctuation(byte))
    }

    fn is_name(&self, at: usize) -> bool {
        self.tokens.get(at).is_some_and(|token| {
            token.kind == Name
                || (token.kind == Word && !self.text[token.range.start].is_ascii_digit())
        })
    }
}
