//! Queries with relevance judgements.
//!
//! Queries are split into two halves by a hash of their expected file. Parameters are tuned on one
//! half and rankings are evaluated on the other, so that tuning cannot overfit the evaluation
//! queries. All queries for a file are in the same half, even across sets.

use serde::{Deserialize, Serialize};
use std::fmt;
use xxhash_rust::xxh3::xxh3_64;

/// A file in search results.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FileId {
    /// Repository name.
    pub repo: String,
    /// Path within the repository.
    pub path: String,
}

/// A file that a query should find.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expected {
    /// The file.
    pub file: FileId,
    /// Relevance grade: 1 for helpful, 2 for good, 3 for exactly what was meant.
    pub grade: u8,
}

/// A query and its expected results.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Judged {
    /// The query, in the query language.
    pub query: String,
    /// The files that the query should find. Never empty.
    pub expected: Vec<Expected>,
    /// One-based line number in the set's file, or 0 for a generated query.
    pub line: usize,
}

/// A named set of judged queries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JudgedSet {
    /// Name shown in reports.
    pub name: String,
    /// The queries.
    pub queries: Vec<Judged>,
}

/// One of the two halves that all queries are split into.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Half {
    /// The half used to tune parameters.
    Tune,
    /// The held-out half used to evaluate rankings.
    Test,
}

impl FileId {
    /// Creates the ID of the file at `path` in `repo`.
    pub fn new(repo: impl Into<String>, path: impl Into<String>) -> Self {
        Self { repo: repo.into(), path: path.into() }
    }

    /// Returns the repository and path joined by a NUL byte, which neither can contain.
    pub(crate) fn bytes(&self) -> Vec<u8> {
        [self.repo.as_bytes(), self.path.as_bytes()].join(&0)
    }
}

impl fmt::Display for FileId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.repo, self.path)
    }
}

impl Half {
    /// Assigns a query to a half, based on its highest-graded expected file. Ties are broken by
    /// name.
    pub fn of(expected: &[Expected]) -> Self {
        if main_hash(expected) & 1 == 0 { Self::Tune } else { Self::Test }
    }
}

/// Hashes the highest-graded expected file. Queries with the same hash are grouped together.
pub(crate) fn main_hash(expected: &[Expected]) -> u64 {
    let better = |a: &&Expected, b: &&Expected| a.grade.cmp(&b.grade).then(b.file.cmp(&a.file));
    expected.iter().max_by(better).map_or(0, |best| xxh3_64(&best.file.bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expected(path: &str, grade: u8) -> Expected {
        Expected { file: FileId::new("r", path), grade }
    }

    #[test]
    fn the_best_file_decides_the_half() {
        let files: Vec<_> = (0..200).map(|i| format!("src/{i}.c")).collect();
        for pair in files.windows(2) {
            let alone = Half::of(&[expected(&pair[0], 3)]);
            assert_eq!(Half::of(&[expected(&pair[1], 2), expected(&pair[0], 3)]), alone);
            let either = [expected(&pair[0], 1), expected(&pair[1], 1)];
            let turned = [either[1].clone(), either[0].clone()];
            assert_eq!(Half::of(&either), Half::of(&turned), "whatever the order");
        }
    }

    #[test]
    fn halves_are_about_even() {
        let halves = (0..1000).map(|i| Half::of(&[expected(&format!("{i}"), 3)]));
        let num = halves.filter(|half| *half == Half::Tune).count();
        assert!((450..550).contains(&num), "{num}");
    }
}
