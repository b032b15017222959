//! Small sets of byte strings with ASCII letters in lower case.

use std::collections::BTreeSet;

use regex_syntax::hir::{Class, ClassBytes, ClassUnicode};

use super::{GramLimits, GramQuery, fold};

/// Number of bytes at either end of a string that can form a trigram with adjacent text.
const EDGE: usize = 2;

/// A set of possible matches, prefixes or suffixes. The empty string allows any match, and the
/// empty set allows none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct StringSet(BTreeSet<Vec<u8>>);

impl StringSet {
    pub(super) fn empty_string() -> Self {
        Self(BTreeSet::from([Vec::new()]))
    }

    pub(super) fn from_literal(bytes: &[u8]) -> Self {
        Self(BTreeSet::from([bytes.iter().copied().map(fold).collect()]))
    }

    /// Expands a class to its strings, or returns `None` if there are too many.
    pub(super) fn from_class(class: &Class, limits: &GramLimits) -> Option<Self> {
        let set = match class {
            Class::Unicode(class) => expand_unicode_class(class, limits)?,
            Class::Bytes(class) => expand_byte_class(class, limits)?,
        };
        (set.len() <= limits.max_class).then_some(Self(set))
    }

    pub(super) fn union<'a>(sets: impl Iterator<Item = &'a Self>) -> Self {
        Self(sets.flat_map(|set| set.0.iter().cloned()).collect())
    }

    /// Concatenates each string with each string in `other`. Returns `None` if that exceeds the
    /// limits.
    pub(super) fn times(&self, other: &Self, limits: &GramLimits) -> Option<Self> {
        let count = self.0.len() * other.0.len();
        let num_bytes = self.num_bytes() * other.0.len() + other.num_bytes() * self.0.len();
        if count > limits.max_strings || num_bytes > limits.max_string_bytes {
            return None;
        }
        let pairs = self.0.iter().flat_map(|left| other.0.iter().map(move |right| (left, right)));
        Some(Self(pairs.map(|(left, right)| [left.as_slice(), right].concat()).collect()))
    }

    pub(super) fn fits(&self, limits: &GramLimits) -> bool {
        self.0.len() <= limits.max_strings && self.num_bytes() <= limits.max_string_bytes
    }

    /// Returns the first bytes of each string, or just the empty string if there are too many.
    pub(super) fn prefixes(&self, limits: &GramLimits) -> Self {
        self.edges(limits, |string, len| &string[..len])
    }

    /// Returns the last bytes of each string, or just the empty string if there are too many.
    pub(super) fn suffixes(&self, limits: &GramLimits) -> Self {
        self.edges(limits, |string, len| &string[string.len() - len..])
    }

    fn edges(&self, limits: &GramLimits, cut: impl Fn(&[u8], usize) -> &[u8]) -> Self {
        for edge in (1..=EDGE).rev() {
            let cuts = self.0.iter().map(|string| cut(string, string.len().min(edge)).to_vec());
            let set: BTreeSet<_> = cuts.collect();
            if set.len() <= limits.max_strings {
                return Self(set);
            }
        }
        Self::empty_string()
    }

    /// Returns a formula that every text containing one of the strings satisfies.
    pub(super) fn formula(&self) -> GramQuery {
        if self.0.iter().any(|string| string.len() < 3) {
            return GramQuery::All;
        }
        GramQuery::or(self.0.iter().map(|string| GramQuery::from_string(string)).collect())
    }

    fn num_bytes(&self) -> usize {
        self.0.iter().map(Vec::len).sum()
    }
}

/// Returns the maximum class size before case folding, which can halve the number of letters.
fn max_unfolded(limits: &GramLimits) -> usize {
    limits.max_class * 2 + 8
}

fn expand_unicode_class(class: &ClassUnicode, limits: &GramLimits) -> Option<BTreeSet<Vec<u8>>> {
    let total: usize = class.iter().map(|range| range.len()).sum();
    if total > max_unfolded(limits) {
        return None;
    }
    let chars = class.iter().flat_map(|range| range.start()..=range.end());
    let folded = |c: char| c.encode_utf8(&mut [0; 4]).bytes().map(fold).collect();
    Some(chars.map(folded).collect())
}

fn expand_byte_class(class: &ClassBytes, limits: &GramLimits) -> Option<BTreeSet<Vec<u8>>> {
    let total: usize = class.iter().map(|range| range.len()).sum();
    if total > max_unfolded(limits) {
        return None;
    }
    let bytes = class.iter().flat_map(|range| range.start()..=range.end());
    Some(bytes.map(|byte| vec![fold(byte)]).collect())
}
