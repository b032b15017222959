//! The results of all judged queries, in the form that is saved for later comparison.

use crate::relevance::{
    Estimate, Expected, Half, Measure, Scores, bootstrap, judged::main_hash, scores,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The results of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Results {
    /// The version of `ax`.
    pub ax: String,
    /// A fingerprint of the corpus. It is equal only if the files are identical.
    pub corpus: String,
    /// Number of files searched, or 0 if unknown.
    pub num_files: u64,
    /// Ranking parameters. Empty when testing a server, which uses its own.
    pub parameters: BTreeMap<String, f32>,
    /// Per-query results, ordered by set.
    pub queries: Vec<QueryResult>,
}

/// The result of one query.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct QueryResult {
    /// Name of the query set.
    pub set: String,
    /// Query text.
    pub query: String,
    /// The files that the query should find.
    pub expected: Vec<Expected>,
    /// One-based rank of each expected file, if it was in the top 50.
    pub ranks: Vec<Option<u32>>,
    /// Whether part of the index could not be searched.
    #[serde(default)]
    pub partial: bool,
}

impl QueryResult {
    /// Returns the query's score for every metric.
    pub fn scores(&self) -> Scores {
        scores(&self.expected, &self.ranks)
    }

    /// Returns the query's score for one metric.
    pub fn score(&self, measure: Measure) -> f64 {
        let place = Measure::ALL.iter().position(|other| *other == measure);
        place.map_or(0.0, |place| self.scores()[place])
    }

    /// Returns the best rank of any expected file.
    pub fn first_rank(&self) -> Option<u32> {
        self.ranks.iter().flatten().min().copied()
    }

    /// Returns the half that the query belongs to.
    pub fn half(&self) -> Half {
        Half::of(&self.expected)
    }

    /// Returns the bootstrap group. Queries in the same group are resampled together.
    pub(crate) fn group(&self) -> u64 {
        main_hash(&self.expected)
    }
}

/// Estimates the mean change in a metric over `(before, after)` pairs of the same query.
pub fn paired<'a>(
    pairs: impl IntoIterator<Item = (&'a QueryResult, &'a QueryResult)>,
    measure: Measure,
) -> Estimate {
    let differences = pairs
        .into_iter()
        .map(|(before, after)| (before.group(), after.score(measure) - before.score(measure)));
    bootstrap::mean(differences)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::relevance::FileId;

    /// Creates a result for file `number`, found at `rank` or not at all.
    pub(crate) fn result(set: &str, number: usize, rank: Option<u32>) -> QueryResult {
        let file = FileId::new("r", format!("src/{number}.c"));
        QueryResult {
            set: set.to_owned(),
            query: format!("query {number}"),
            expected: vec![Expected { file, grade: 3 }],
            ranks: vec![rank],
            partial: false,
        }
    }

    #[test]
    fn a_steady_gain_is_seen_through_a_wide_spread() {
        // Ranks vary widely, but each improves by one, so the gain is clearly positive.
        let ranks = |by: u32| (0..80).map(move |i| 1 + by + (i as u32 * 7) % 30);
        let all = |by| ranks(by).enumerate().map(|(i, rank)| result("s", i, Some(rank)));
        let (before, after): (Vec<_>, Vec<_>) = (all(1).collect(), all(0).collect());
        let found = paired(before.iter().zip(&after), Measure::Mrr);
        assert!(found.is_positive(), "{found:?}");
        let same = paired(before.iter().zip(&before), Measure::Mrr);
        assert_eq!((same.low, same.high), (0.0, 0.0));
    }
}
