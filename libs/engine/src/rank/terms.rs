//! The identifiers of a query, and their parts.

use crate::words::{Identifier, query_identifiers};
use ax_query::{Pattern, PatternSyntax};

/// A set of query identifiers, with one bit per identifier.
pub(crate) type Identifiers = u16;

/// Maximum number of query identifiers used for ranking.
const MAX_IDENTIFIERS: usize = Identifiers::BITS as usize;

const KEYWORDS: &[&str] = &[
    "class",
    "struct",
    "interface",
    "trait",
    "enum",
    "type",
    "typedef",
    "module",
    "object",
    "func",
    "function",
    "fun",
    "fn",
    "def",
    "define",
    "const",
    "pub",
    "public",
    "export",
];

/// The identifiers of a query.
#[derive(Debug, Default)]
pub(crate) struct Terms {
    /// In order of first appearance, without duplicates.
    pub(crate) identifiers: Vec<Term>,
}

/// An identifier in a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Term {
    pub(crate) identifier: Identifier,
    /// True if the identifier is only searched for in symbol names.
    pub(crate) is_symbol: bool,
}

impl Terms {
    /// Adds the identifiers of a text pattern.
    pub(crate) fn add_text(&mut self, pattern: &Pattern) {
        self.add(pattern, false);
    }

    /// Adds the identifiers of a symbol pattern.
    pub(crate) fn add_symbol(&mut self, pattern: &Pattern) {
        self.add(pattern, true);
    }

    #[cfg(test)]
    pub(super) fn of(text: &str) -> Self {
        let term = |identifier| Term { identifier, is_symbol: false };
        Self { identifiers: query_identifiers(text).into_iter().map(term).collect() }
    }

    /// Returns the definition keywords around a name, as in `class Foo` or `type Foo struct`.
    pub(super) fn keywords(&self) -> Identifiers {
        let is_in = |at: usize, words: &[&str]| {
            words.contains(&self.identifiers[at].identifier.typed.as_str())
        };
        let last = self.identifiers.len().saturating_sub(1);
        let num_before = (0..last).take_while(|at| is_in(*at, KEYWORDS)).count();
        let is_after = num_before > 0 && last > num_before && is_in(last, &["struct", "interface"]);
        ((1 << num_before) - 1) | Identifiers::from(is_after) << last
    }

    fn add(&mut self, pattern: &Pattern, is_symbol: bool) {
        let source = match pattern.syntax() {
            PatternSyntax::Literal => pattern.source().to_owned(),
            PatternSyntax::Regex => without_escapes(pattern.source()),
        };
        for identifier in query_identifiers(&source) {
            let term = Term { identifier, is_symbol };
            if self.identifiers.len() < MAX_IDENTIFIERS && !self.identifiers.contains(&term) {
                self.identifiers.push(term);
            }
        }
    }

    /// Returns the distinct parts of all identifiers. An identifier that cannot be split is one
    /// part.
    pub(crate) fn parts(&self) -> Vec<&str> {
        let mut parts: Vec<&str> = Vec::new();
        for part in self.identifiers.iter().flat_map(|term| term.identifier.parts()) {
            if !parts.contains(&part) {
                parts.push(part);
            }
        }
        parts
    }
}

/// Replaces regex escapes with spaces, so that `\bfoo` is not read as `bfoo`.
fn without_escapes(source: &str) -> String {
    let mut text = String::with_capacity(source.len());
    let mut chars = source.chars();
    while let Some(c) = chars.next() {
        if c == '\\' {
            chars.next();
            text.push(' ');
        } else {
            text.push(c);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keywords_stand_around_a_name() {
        let queries =
            ["class Foo", "type Foo struct", "pub fn new", "file type", "class", "type struct", ""];
        assert_eq!(queries.map(|it| Terms::of(it).keywords()), [0b1, 0b101, 0b11, 0, 0, 0b1, 0]);
    }

    #[test]
    fn escapes_are_no_words() {
        let found = query_identifiers(&without_escapes(r"\bkmalloc\s*\("));
        assert_eq!(found.iter().flat_map(Identifier::parts).collect::<Vec<_>>(), ["kmalloc"]);
    }
}
