//! Selects the parts of a C file that a request needs.

use std::hash::BuildHasher;

use ax_syntax::Language;
use rustc_hash::FxBuildHasher;

use super::c;
use crate::model::Span;

/// The function bodies and global initializers of a C file that are parsed. Parsing is the main
/// cost of a request, and bodies are most of a file, but a request needs few of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Bodies {
    /// The bodies that overlap a span.
    Within(Span),
    /// The bodies that contain a name with this hash. A collision only selects more bodies.
    WithName(u64),
}

impl Bodies {
    pub(crate) const ALL: Self = Self::Within(Span { start: 0, end: u32::MAX });
    pub(crate) const NONE: Self = Self::Within(Span { start: 0, end: 0 });

    /// Selects the text around a line, between the closing braces that start a line.
    pub(crate) fn around(text: &[u8], line: u64) -> Self {
        let (mut start, mut at) = (0, 0);
        for (number, content) in (1..).zip(text.split_inclusive(|byte| *byte == b'\n')) {
            at += content.len();
            match content.first() {
                Some(b'}') if number < line => start = at,
                Some(b'}') => break,
                _ => {}
            }
        }
        Self::Within(Span::new(start..at))
    }

    /// Selects the bodies that contain a name.
    pub(crate) fn with_name(name: &str) -> Self {
        Self::WithName(FxBuildHasher.hash_one(name))
    }

    /// Checks whether the body at `span`, which consists of `words`, is selected.
    pub(super) fn selects<'w>(self, span: Span, mut words: impl Iterator<Item = &'w str>) -> bool {
        match self {
            Self::Within(kept) => kept.start < span.end && span.start <= kept.end,
            Self::WithName(_) => words.any(|word| Self::with_name(word) == self),
        }
    }

    /// Returns the selection that applies to a file. Other languages are always parsed in full.
    pub(crate) fn of(self, language: &Language, text: &[u8]) -> Self {
        let is_c =
            language.name == "C" && str::from_utf8(text).is_ok_and(|text| !c::has_cpp_syntax(text));
        if is_c { self } else { Self::ALL }
    }
}
