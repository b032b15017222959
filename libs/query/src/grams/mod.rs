//! Plans a regular expression as a formula over trigrams, without looking at an index.
//!
//! The index has the set of trigrams of each document's bytes, with ASCII letters in lower case ([`fold`]); a
//! newline is a byte like any other. [`plan`] returns a [`GramQuery`] that every document with a match satisfies
//! (a property test checks this), and as few others as its limits allow.
//!
//! The method is the classic analysis of regular expressions for trigram indexes (Cox, 2012, after
//! Cho and Rajagopalan, 2002). A sub-expression is described by the exact set of strings that it matches, as
//! long as that is small; otherwise by the prefixes and suffixes of its matches, and by a formula that they satisfy.

mod analysis;
mod formula;
mod literal;
mod string_set;

pub use analysis::plan;
pub use formula::GramQuery;
pub use literal::plan_in_either_case;

/// Three bytes, with ASCII letters in lower case.
pub type Gram = [u8; 3];

/// Limits of the analysis. Larger ones give sharper plans, which take longer to make and to run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GramLimits {
    /// Strings that a class may stand for; one with more counts as "anything".
    pub max_class: usize,
    /// Strings in an exact, prefix or suffix set.
    pub max_strings: usize,
    /// Bytes in all strings of an exact set.
    pub max_string_bytes: usize,
    /// Trigrams in the whole plan.
    pub max_grams: usize,
}

impl Default for GramLimits {
    fn default() -> Self {
        // [0-9a-f] is worth its alternatives. \s, \w and [a-z] are not: each is a long union of trigrams that
        // most documents have
        Self { max_class: 16, max_strings: 64, max_string_bytes: 4096, max_grams: 2048 }
    }
}

impl GramLimits {
    /// The limits for each of `num_alternatives`, so that thousands of them cost no more than a few. Each of a few
    /// alternatives may use the whole limits, since most need less.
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

/// Folds one byte: an ASCII letter to lower case; others stay. The trigrams of texts and of plans are both folded.
pub fn fold(byte: u8) -> u8 {
    byte.to_ascii_lowercase()
}

/// The folded trigrams of a text in order, with repetitions.
pub fn grams_of(text: &[u8]) -> impl Iterator<Item = Gram> + '_ {
    text.windows(3).map(|bytes| [fold(bytes[0]), fold(bytes[1]), fold(bytes[2])])
}
