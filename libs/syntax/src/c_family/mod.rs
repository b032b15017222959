//! Finds the definitions, comments and strings in C, C++, CUDA and Objective-C.
//!
//! A grammar is a poor fit for these languages: without the preprocessor, much real code does not
//! parse, and parsing is the largest cost of an import. This scanner reads only declarations, and
//! tells macros from names by their position and spelling. It works in three linear passes:
//!
//! 1. [`lexer`] splits the text into tokens, and handles directives, comments and strings.
//! 2. [`brackets`] pairs the brackets, so that a group can be skipped in one step.
//! 3. [`Scanner`] reads the declarations in each scope.
//!
//! All four languages share the same rules, because the language of a header is often ambiguous.
//! Words such as `class` and `template` are keywords only where C could not use them as names.

mod brackets;
mod conditionals;
mod declaration;
mod declarator;
mod lexer;
mod objective_c;
mod scopes;
#[cfg(test)]
mod tests;
mod tokens;
mod types;
mod words;

use std::ops::Range;

use crate::comments_and_strings::comments_and_strings;
use crate::{Definition, Kind, Outline};
pub use lexer::for_each_c_token;
use tokens::Tokens;

/// The approximate cost of [`outline`].
pub(crate) const NANOS_PER_BYTE: u64 = 8;

/// Scopes that are nested deeper are skipped, which bounds the recursion.
const MAX_DEPTH: usize = 48;

/// Longer names are ignored, because each member holds a copy of its container's name.
pub(crate) const MAX_NAME_BYTES: usize = 512;

/// Returns the outline of `text`, whose length must fit in 32 bits.
pub(crate) fn outline(text: &[u8]) -> Outline {
    let lexed = lexer::lex(text);
    let list = brackets::pair(lexed.tokens, text);
    let mut scanner = Scanner { text, found: Vec::with_capacity(lexed.macros.len()) };
    for (name, whole_end) in lexed.macros {
        scanner.define(Kind::Macro, name, None, whole_end);
    }
    scanner.declarations(Tokens::new(text, &list), 0, Scope::default());
    let mut definitions = scanner.found;
    definitions.sort_by_key(|definition| definition.start);
    Outline { definitions, prose: comments_and_strings(lexed.marks, text) }
}

/// Collects definitions. Its methods take the tokens up to the end of the current scope and the
/// index at which to start, and return the index after the construct that they have read.
struct Scanner<'a> {
    text: &'a [u8],
    found: Vec<Definition>,
}

/// The surroundings of a declaration.
#[derive(Debug, Clone, Copy, Default)]
struct Scope<'a> {
    place: Place,
    /// The name of the innermost named scope.
    container: Option<&'a [u8]>,
    /// The name of the innermost named namespace, to which a friend function belongs.
    namespace: Option<&'a [u8]>,
    depth: usize,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Place {
    /// The top level of a file, or a namespace.
    #[default]
    Namespace,
    /// The body of a class, structure or union.
    Type,
    /// The body of a function, in which only types count as definitions.
    Function,
}

impl<'a> Scope<'a> {
    /// Returns a nested scope. If it has no name, its members belong to the current container.
    fn enter(self, place: Place, name: Option<&'a [u8]>) -> Self {
        let container = name.filter(|name| name.len() <= MAX_NAME_BYTES).or(self.container);
        let namespace = if place == Place::Namespace { container } else { self.namespace };
        Self { place, container, namespace, depth: self.depth + 1 }
    }
}

impl Scanner<'_> {
    fn define(&mut self, kind: Kind, name: Range<usize>, container: Option<&[u8]>, end: usize) {
        if name.is_empty() || name.len() > MAX_NAME_BYTES {
            return;
        }
        self.found.push(Definition {
            name: lossy(&self.text[name.clone()]),
            kind,
            start: name.start,
            end: name.end,
            whole_end: end.max(name.end),
            container: container.filter(|name| name.len() <= MAX_NAME_BYTES).map(lossy),
        });
    }
}

fn lossy(bytes: &[u8]) -> String {
    // `from_utf8` is several times faster than `from_utf8_lossy` on ASCII.
    str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes).into(), str::to_owned)
}
