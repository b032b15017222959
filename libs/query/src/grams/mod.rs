//! Converts a regex to a trigram formula, without consulting an index.
//!
//! The index stores the set of byte trigrams in each document, with ASCII letters in lower case
//! ([`fold`]). Newlines are ordinary bytes. [`plan`] returns a [`GramQuery`] that accepts every
//! matching document (a property test checks this), and as few other documents as the limits allow.
//!
//! The method is the classic regex analysis for trigram indexes (Cox, 2012, after Cho and
//! Rajagopalan, 2002). A subexpression is described by the exact set of strings that it matches, as
//! long as that set is small. Otherwise it is described by the prefixes and suffixes of its
//! matches, and a formula that they satisfy.

mod analysis;
mod formula;
mod literal;
mod string_set;

pub use analysis::plan;
pub use formula::GramQuery;
pub use literal::plan_in_either_case;

/// A trigram: three bytes, with ASCII letters in lower case.
pub type Gram = [u8; 3];

/// Limits on the analysis. Higher limits give more selective plans that take longer to build and
/// run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GramLimits {
    /// Maximum number of strings that a class expands to. Larger classes are treated as "anything".
    pub max_class: usize,
    /// Maximum number of strings in an exact, prefix or suffix set.
    pub max_strings: usize,
    /// Maximum total size of the strings in an exact set, in bytes.
    pub max_string_bytes: usize,
    /// Maximum number of trigrams in a plan.
    pub max_grams: usize,
}

impl Default for GramLimits {
    fn default() -> Self {
        // [0-9a-f] is worth expanding. \s, \w and [a-z] are not: each becomes a large union of
        // trigrams that most documents contain.
        Self { max_class: 16, max_strings: 64, max_string_bytes: 4096, max_grams: 2048 }
    }
}

impl GramLimits {
    /// Divides the limits among `num_alternatives`, so that thousands of alternatives cost no more
    /// than a few. Up to 16 alternatives each get the full limits, since most need less.
    fn shared_by(&self, num_alternatives: usize) -> Self {
        let share = |limit: usize, least: usize| match num_alternatives {
            0..=16 => limit,
            many => (limit * 16 / many).max(least.min(limit)),
        };
        Self {
            max_class: share(self.max_class, 4),
            max_strings: share(self.max_strings, 8),
            max_string_bytes: share(self.max_string_bytes, 64),
            max_grams: share(self.max_grams, 8),
        }
    }
}

/// Converts an ASCII letter to lower case, and leaves other bytes unchanged. This applies to the
/// trigrams of both documents and plans.
pub fn fold(byte: u8) -> u8 {
    byte.to_ascii_lowercase()
}

/// Returns the case-folded trigrams of a text in order, including duplicates.
pub fn folded_trigrams(text: &[u8]) -> impl Iterator<Item = Gram> + '_ {
    text.windows(3).map(|bytes| [fold(bytes[0]), fold(bytes[1]), fold(bytes[2])])
}
