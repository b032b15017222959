//! Tokens, and a view of them in which any index is safe to read.

use std::ops::Range;

use super::words::{self, Word};

/// An identifier or keyword. The kind of a single punctuation character is that character.
pub(super) const WORD: u8 = b'w';
pub(super) const NUMBER: u8 = b'0';
/// A string or character literal.
pub(super) const STRING: u8 = b'"';
/// `::`
pub(super) const SCOPE: u8 = b's';
/// `->`
pub(super) const ARROW: u8 = b'a';
/// An operator such as `<<` or `==`, which must not be mistaken for a bracket or an assignment.
pub(super) const OPERATOR: u8 = b'o';
/// The kind of every index outside the view.
pub(super) const END: u8 = b'e';

#[cfg(test)]
thread_local! {
    /// Counts token reads, so that tests can check the scanner's complexity without a clock.
    pub(super) static NUM_READS: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Token {
    pub kind: u8,
    pub start: u32,
    pub end: u32,
    /// For an opening bracket, the distance to its closing bracket. Otherwise 0.
    pub span: u32,
}

/// The tokens from the start of a file to the end of a scope.
#[derive(Clone, Copy)]
pub(super) struct Tokens<'a> {
    text: &'a [u8],
    list: &'a [Token],
}

impl<'a> Tokens<'a> {
    pub(super) fn new(text: &'a [u8], list: &'a [Token]) -> Self {
        Self { text, list }
    }

    /// Returns a view that ends at the bracket that closes the one at `open`. The view is empty
    /// from `open + 1` if the bracket is never closed.
    pub(super) fn inside(self, open: usize) -> Self {
        let end = (self.after(open) - 1).min(self.list.len());
        Self { list: &self.list[..end], ..self }
    }

    pub(super) fn kind(self, at: usize) -> u8 {
        #[cfg(test)]
        NUM_READS.set(NUM_READS.get() + 1);
        self.list.get(at).map_or(END, |token| token.kind)
    }

    pub(super) fn kind_before(self, at: usize) -> u8 {
        self.kind(at.wrapping_sub(1))
    }

    pub(super) fn range(self, at: usize) -> Range<usize> {
        self.list.get(at).map_or(0..0, |token| token.start as usize..token.end as usize)
    }

    pub(super) fn text(self, at: usize) -> &'a [u8] {
        &self.text[self.range(at)]
    }

    /// Returns the byte offset at which the last token before `at` ends.
    pub(super) fn end_before(self, at: usize) -> usize {
        self.range(at.min(self.list.len()).wrapping_sub(1)).end
    }

    /// Classifies the token, if it is a word.
    pub(super) fn word(self, at: usize) -> Option<Word> {
        (self.kind(at) == WORD).then(|| words::classify(self.text(at)))
    }

    pub(super) fn is_name(self, at: usize) -> bool {
        self.word(at) == Some(Word::Name)
    }

    /// Checks whether the token is the opening `bracket`, and is closed.
    pub(super) fn opens(self, at: usize, bracket: u8) -> bool {
        self.list.get(at).is_some_and(|token| token.kind == bracket && token.span > 0)
    }

    /// Returns the index after the token, or after the whole group if the token opens one.
    pub(super) fn after(self, at: usize) -> usize {
        at + 1 + self.list.get(at).map_or(0, |token| token.span as usize)
    }

    /// Returns the index after the group at `at`, or `at` if `bracket` does not open one there.
    pub(super) fn skip(self, at: usize, bracket: u8) -> usize {
        if self.opens(at, bracket) { self.after(at) } else { at }
    }

    /// Iterates over the indexes from `at`, without entering groups.
    pub(super) fn walk(self, at: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(at), move |at| Some(self.after(*at)))
            .take_while(move |at| *at < self.list.len())
    }

    /// Returns the index of the next token with one of `kinds` outside groups, or of the end.
    pub(super) fn find(self, at: usize, kinds: &[u8]) -> usize {
        let found = self.walk(at).find(|at| kinds.contains(&self.kind(*at)));
        found.unwrap_or(self.list.len().max(at))
    }

    /// Returns the token's column in bytes, if it is the first token on its line.
    pub(super) fn indent(self, at: usize) -> Option<usize> {
        let gap = self.text.get(self.end_before(at)..self.range(at).start)?;
        gap.iter().rev().position(|byte| *byte == b'\n').or((at == 0).then_some(0))
    }

    pub(super) fn starts_line(self, at: usize) -> bool {
        self.indent(at).is_some()
    }
}
