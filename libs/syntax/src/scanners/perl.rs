//! Finds Perl's packages, subroutines, constants, attributes and file-level variables.

use std::ops::Range;

use super::TokenKind::{Name, Punctuation, String, Word};
use super::{Token, TokenKind, is_line_start, is_word_byte, perl_tokens::tokenise};
use crate::Kind;
use crate::matches::Matches;
use crate::nest::{Found, Placement};

pub(crate) fn scan(text: &[u8]) -> Matches {
    let (tokens, marks) = tokenise(text);
    let (found, blocks) = (Vec::new(), Vec::new());
    let mut scanner = Scanner { text, tokens: &tokens, found, blocks, pending: None };
    (0..tokens.len()).for_each(|at| scanner.step(at));
    Matches { found: scanner.found, marks }
}

struct Scanner<'a> {
    text: &'a [u8],
    tokens: &'a [Token],
    found: Vec<Found>,
    /// For each open brace, the position in `found` of the definition whose body it begins.
    blocks: Vec<Option<usize>>,
    /// The definition whose body begins at the next brace.
    pending: Option<usize>,
}

impl<'a> Scanner<'a> {
    fn step(&mut self, at: usize) {
        match self.tokens[at].kind {
            Punctuation(b'{') => self.blocks.push(self.pending.take()),
            Punctuation(b'}') => {
                if let Some(owner) = self.blocks.pop().flatten() {
                    self.found[owner].whole.end = self.tokens[at].range.end;
                }
            }
            Punctuation(b';') => self.pending = None,
            // `*name = sub { … }` and `*name = \&other`
            Punctuation(b'*')
                if self.is(at + 1, Word)
                    && self.is(at + 2, Punctuation(b'='))
                    && (self.word(at + 3) == b"sub" || self.is(at + 4, Punctuation(b'&'))) =>
            {
                self.add_qualified(Kind::Function, at + 1);
            }
            Word if !self.is(at.wrapping_sub(1), Punctuation(b'>')) => self.keyword(at),
            _ => {}
        }
    }

    fn keyword(&mut self, at: usize) {
        let is_named = self.is(at + 1, Word);
        match self.word(at) {
            b"sub" | b"method" if is_named && !self.is(at + 2, Punctuation(b';')) => {
                if is_line_start(self.text, self.tokens[at].range.start) {
                    self.close_subroutine();
                }
                self.pending = Some(self.found.len());
                self.add_qualified(Kind::Function, at + 1);
            }
            b"package" if is_named => self.package(Kind::Module, at + 1),
            b"class" if is_named && self.blocks.is_empty() => self.package(Kind::Class, at + 1),
            b"format" if is_named && self.is(at + 2, Punctuation(b'=')) => {
                self.add_qualified(Kind::Constant, at + 1);
            }
            b"use" if self.word(at + 1) == b"constant" => self.constants(at + 2),
            b"use" if self.word(at + 1) == b"vars" => self.names(Kind::Variable, at + 2),
            b"our" => self.names(Kind::Variable, at + 1),
            b"my" if self.blocks.is_empty() && self.begins_statement(at) => {
                self.names(Kind::Variable, at + 1)
            }
            b"has" | b"field" if self.begins_statement(at) => self.names(Kind::Field, at + 1),
            _ => {}
        }
    }

    /// Ends a subroutine whose closing brace is missing.
    fn close_subroutine(&mut self) {
        let is_function = |owner: usize| self.found[owner].kind == Some(Kind::Function);
        // Real code nests few blocks around a subroutine, and the limit keeps the scan linear.
        let open = self.blocks.iter().take(16).position(|owner| owner.is_some_and(is_function));
        self.blocks.truncate(open.unwrap_or(usize::MAX));
    }

    fn package(&mut self, kind: Kind, name: usize) {
        let range = self.tokens[name].range.clone();
        let is_end = |at: &usize| matches!(self.kind(*at), Some(Punctuation(b'{' | b';')));
        let mut found = Found::new(kind, range.clone(), range);
        // A version or attributes may follow the name.
        match (name..name + 16).find(is_end) {
            Some(end) if self.is(end, Punctuation(b'{')) => self.pending = Some(self.found.len()),
            Some(_) if self.blocks.is_empty() => found.placement = Placement::Header,
            Some(_) => {
                self.blocks.pop();
                self.blocks.push(Some(self.found.len()));
            }
            None => return,
        }
        self.found.push(found);
    }

    /// Reads `NAME => 1` or `{ A => 1, B => 2 }`.
    fn constants(&mut self, start: usize) {
        if !self.is(start, Punctuation(b'{')) {
            return self.names(Kind::Constant, start);
        }
        let mut depth = 0;
        for at in start..self.tokens.len() {
            match self.tokens[at].kind {
                Punctuation(b'{' | b'(' | b'[') => depth += 1,
                Punctuation(b'}' | b')' | b']') => depth -= 1,
                Word if self.word(at) == b"use" => return,
                Word | String if depth == 1 && self.is(at + 1, Punctuation(b'=')) => {
                    self.add_words(Kind::Constant, at);
                }
                _ => {}
            }
            if depth == 0 {
                return;
            }
        }
    }

    /// Reads one name, or a list such as `($a, @b)` or `[qw(a b)]`.
    fn names(&mut self, kind: Kind, start: usize) {
        let is_list = matches!(self.kind(start), Some(Punctuation(b'(' | b'[')));
        for at in start + usize::from(is_list)..self.tokens.len() {
            match self.tokens[at].kind {
                Word if self.word(at) == b"qw" => continue,
                Word if kind == Kind::Variable
                    || is_list && !self.is(at + 1, Punctuation(b'=')) =>
                {
                    return;
                }
                Word | String | Name => self.add_words(kind, at),
                Punctuation(b',') => {}
                Punctuation(_) => return,
            }
            if !is_list {
                return;
            }
        }
    }

    /// Adds each word of a token, without its sigil.
    fn add_words(&mut self, kind: Kind, at: usize) {
        let Range { mut start, end } = self.tokens[at].range;
        for word in self.text[start..end].split(u8::is_ascii_whitespace) {
            let sigil = word.iter().take_while(|byte| b"$@%+".contains(byte)).count();
            if sigil < word.len() && word[sigil..].iter().all(|byte| is_word_byte(*byte)) {
                let name = start + sigil..start + word.len();
                self.found.push(Found::new(kind, name.clone(), name));
            }
            start += word.len() + 1;
        }
    }

    /// Adds a name, whose container is the package that qualifies it.
    fn add_qualified(&mut self, kind: Kind, at: usize) {
        let whole = self.tokens[at].range.clone();
        let separator = memchr::memmem::rfind(&self.text[whole.clone()], b"::");
        let container = separator.map(|len| whole.start..whole.start + len);
        let name = container.as_ref().map_or(whole.start, |container| container.end + 2)..whole.end;
        self.found.push(Found { container, ..Found::new(kind, name, whole) });
    }

    fn begins_statement(&self, at: usize) -> bool {
        at == 0 || matches!(self.kind(at - 1), Some(Punctuation(b';' | b'{' | b'}')))
    }

    fn kind(&self, at: usize) -> Option<TokenKind> {
        self.tokens.get(at).map(|token| token.kind)
    }

    fn is(&self, at: usize, kind: TokenKind) -> bool {
        self.kind(at) == Some(kind)
    }

    /// Returns the text of a word, or nothing for another token.
    fn word(&self, at: usize) -> &'a [u8] {
        let token = self.tokens.get(at).filter(|token| token.kind == Word);
        token.map_or(&[], |token| &self.text[token.range.clone()])
    }
}
