//! Generates known-item query sets from a corpus. Each query has one file that it must find.
//!
//! | set | query | must find |
//! |---|---|---|
//! | `names` | a symbol that only one file defines, outside of tests | that file |
//! | `subwords` | the words in such a symbol, at least two | that file |
//! | `words` | the three most distinctive words in a file | that file |
//! | `filename` | the words in a file's name, plus its most distinctive word | that file |
//!
//! Files are sampled uniformly, with one symbol each. If symbols were sampled instead, most would
//! come from the few files that define thousands. Samples are ordered by a seeded hash, so they do
//! not depend on input order and change little when the corpus changes.

mod names;
mod words;

pub use names::NameSampler;
pub use words::{Frequencies, TextSets, text_sets};

use crate::relevance::{Expected, FileId, Judged, JudgedSet};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Names of the generated sets, in report order.
pub const SETS: [&str; 4] = ["names", "subwords", "words", "filename"];

/// Settings for sampling queries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Draw {
    /// The seed. A different seed gives different queries.
    pub seed: u64,
    /// Maximum number of queries per set.
    pub per_set: usize,
}

impl Draw {
    /// Returns the file indexes in sampling order.
    pub fn order(&self, files: &[FileId]) -> Vec<usize> {
        let mut order: Vec<(u64, usize)> =
            (0..).zip(files).map(|(place, file)| (self.draw_key(&file.bytes()), place)).collect();
        order.sort_unstable();
        order.into_iter().map(|(_, place)| place).collect()
    }

    /// Returns the sort key of a file or symbol. Lower keys are sampled first.
    fn draw_key(&self, bytes: &[u8]) -> u64 {
        xxh3_64_with_seed(bytes, self.seed)
    }
}

/// A set that is being generated.
struct Drawn {
    set: JudgedSet,
    wanted: usize,
}

impl Drawn {
    fn new(name: &str, draw: &Draw) -> Self {
        let set = JudgedSet { name: name.to_owned(), queries: Vec::new() };
        Self { set, wanted: draw.per_set }
    }

    fn is_full(&self) -> bool {
        self.set.queries.len() >= self.wanted
    }

    /// Adds a query, unless another file already uses it: both files could not rank first.
    fn add(&mut self, query: String, file: &FileId) {
        if !self.is_full() && self.set.queries.iter().all(|other| other.query != query) {
            let expected = vec![Expected { file: file.clone(), grade: 3 }];
            self.set.queries.push(Judged { query, expected, line: 0 });
        }
    }
}

/// Joins words into a query, quoting any that are operators.
fn join_query_words<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    let format_micros = words.into_iter().map(|word| match word {
        "and" | "or" | "not" => format!("\"{word}\""),
        _ => word.to_owned(),
    });
    format_micros.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_is_of_the_seed_and_the_files_alone() {
        let files: Vec<_> = (0..50).map(|i| FileId::new("r", format!("{i}"))).collect();
        let draw = Draw { seed: 1, per_set: 9 };
        let named = |files: &[FileId], draw: Draw| -> Vec<String> {
            draw.order(files).into_iter().map(|place| files[place].path.clone()).collect()
        };
        let turned: Vec<_> = files.iter().rev().cloned().collect();
        assert_eq!(named(&files, draw), named(&turned, draw));
        assert_ne!(named(&files, draw), named(&files, Draw { seed: 2, ..draw }));
    }

    #[test]
    fn operators_are_quoted() {
        assert_eq!(join_query_words(["is", "not", "null"]), "is \"not\" null");
    }
}
